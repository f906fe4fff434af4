import type { PeerContext, Protocol, Transport } from "../../seams/transport.ts";
import { bytesOf, type ContractTime, textOf } from "../case.ts";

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

/** A test body over a fixture. */
export type Body = (fixture: TransportFixture) => Promise<void>;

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

/** Offers a protocol without ever answering. The returned function counts the requests. */
export function neverAnswer(transport: Transport, protocol: Protocol): () => number {
  let requests = 0;
  transport.handle(protocol, {
    onRequest: (_payload, context) => {
      requests += 1;
      return untilAborted(context);
    },
  });
  return () => requests;
}

/** A handler that answers with the request. */
export const echo = async (payload: Uint8Array): Promise<Uint8Array> => payload;

/** Sends a text as a request, and resolves with the text of the answer. */
export async function ask(from: Transport, to: Transport, protocol: Protocol, text = ""): Promise<string> {
  return textOf(await from.request(to.localId, protocol, bytesOf(text)));
}
