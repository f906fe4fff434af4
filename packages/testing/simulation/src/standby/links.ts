/** Carries the messages of standby volumes over the simulated network. */
import {
  type Duplex,
  FabricError,
  type NodeId,
  type Protocol,
  type ProtocolHandler,
  type ServiceHost,
} from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";
import { loadBuilder } from "@revoada/service-kit/internal";
import { peerCall, type StandbyHost, type StandbyNode } from "@revoada/standby/internal/testing";
import { Notifier } from "@revoada/utils";
import type { Network } from "../workloads/network.ts";

// Requests are validated, and a module that loaded during a run would make its seed unrepeatable.
await loadBuilder();

/** A stream ends after this long without a message, as the transport's keepalive would end it. */
const silenceMs = 12_000;

/** One daemon. */
export interface Endpoint {
  readonly name: string;
  readonly id: NodeId;
  readonly host: VirtualHost;
  readonly node: Promise<StandbyNode>;
}

const closed = (): FabricError => new FabricError("TRANSPORT_CLOSED", "the connection has ended");

/** Answers a request as the service does, with its checks of rights and input. */
function answerOn({ holders }: StandbyNode, payload: Uint8Array, origin: { peer: NodeId; protocol: Protocol }) {
  // A handler uses no part of a service's host that the holders lack.
  const host = holders.context as unknown as ServiceHost;
  const { onRequest } = peerCall.handle((request) => holders.answer(request)).bind(host) as Required<ProtocolHandler>;
  return onRequest(payload, { ...origin, signal: host.signal });
}

/** The messages that have arrived at one end of a stream, by their number. */
class Inbox {
  readonly #messages = new Map<number, Uint8Array>();
  readonly #changed = new Notifier();
  #isBroken = false;

  put(number: number, message: Uint8Array): void {
    this.#messages.set(number, message);
    this.#changed.notify();
  }

  break(): void {
    this.#isBroken = true;
    this.#changed.notify();
  }

  async *read(host: VirtualHost): AsyncGenerator<Uint8Array, void> {
    for (let number = 0; ; number += 1) {
      const cancel = host.schedule(silenceMs, () => this.break());
      await this.#changed.until(() => this.#isBroken || this.#messages.has(number));
      cancel();
      const message = this.#messages.get(number);
      if (this.#isBroken || message === undefined) throw closed();
      yield message;
    }
  }
}

export class Links {
  /** While true, no copy gets through, and all else does. */
  blocksCopies = false;
  readonly #network: Network;
  readonly #endpoints = new Map<NodeId, Endpoint>();

  constructor(network: Network) {
    this.#network = network;
  }

  /** Replaces the former daemon of the machine. */
  connect(self: Endpoint): StandbyHost["transport"] {
    this.#endpoints.set(self.id, self);
    const reach = (peer: NodeId, act: (node: StandbyNode, other: Endpoint) => unknown): void => {
      const other = this.#endpoints.get(peer);
      if (other === undefined) return;
      this.#deliver(self, other, () => void other.node.then((node) => act(node, other)).catch(() => undefined));
    };
    return {
      send(peer, _protocol, payload) {
        reach(peer, (node) => node.hear(payload));
        return true;
      },
      // The caller has a deadline of its own.
      request: (peer, protocol, payload) =>
        new Promise((resolve) => {
          reach(peer, async (node, other) => {
            const answer = await answerOn(node, payload, { peer: self.id, protocol });
            this.#deliver(other, self, () => resolve(answer));
          });
        }),
      open: async (peer) => {
        const other = this.#endpoints.get(peer);
        if (other === undefined || this.blocksCopies) throw closed();
        const here = new Inbox();
        const there = new Inbox();
        reach(peer, (node) => node.holders.serve(this.#streamEnd(other, self, there, here)));
        return this.#streamEnd(self, other, here, there);
      },
    };
  }

  #deliver(from: Endpoint, to: Endpoint, act: () => void): void {
    if (this.#network.isOpen(from.name, to.name)) to.host.input(this.#network.delayMs(from.name, to.name), act);
  }

  #streamEnd(self: Endpoint, other: Endpoint, own: Inbox, others: Inbox): Duplex {
    let sent = 0;
    return {
      peer: other.id,
      channelBinding: new Uint8Array(32),
      send: async (message) => {
        const number = sent;
        sent += 1;
        this.#deliver(self, other, () => others.put(number, message));
      },
      receive: () => own.read(self.host),
      close: async () => undefined,
      abort: () => own.break(),
    };
  }
}
