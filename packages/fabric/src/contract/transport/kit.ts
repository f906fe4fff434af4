import type { PeerContext, Protocol, Transport } from "../../seams/transport.ts";
import type { ContractTime } from "../case.ts";

/** Three transports that have started. Disposing of the fixture shuts all of them down. */
export interface TransportFixture extends AsyncDisposable {
  readonly time: ContractTime;
  /** Knows the addresses of `right`. All three transports admit every peer on every channel. */
  readonly left: Transport;
  /** Knows the addresses of `left`. */
  readonly right: Transport;
  /** Has no addresses configured, and no peer has its address. */
  readonly stranger: Transport;
}

/** A test protocol. */
export function kitProtocol(channel: Protocol["channel"] = "consensus", name = `/contract/${channel}/1`): Protocol {
  return { name, channel };
}

/** Resolves when its signal aborts: a handler that never answers by itself. */
export function untilAborted({ signal }: PeerContext): Promise<Uint8Array> {
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(new Uint8Array()), { once: true });
  });
}
