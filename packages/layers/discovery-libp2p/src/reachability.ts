import type { Startable } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";

/** The parts of libp2p that know its own addresses. */
export interface AddressComponents {
  readonly events: Pick<EventTarget, "addEventListener" | "removeEventListener">;
  readonly transportManager: { getAddrs(): Multiaddr[] };
  readonly addressManager: {
    confirmObservedAddr(address: Multiaddr, options: { readonly type: "transport"; readonly ttl: number }): void;
  };
}

const listeningEvent = "transport:listening";

/**
 * Tells other peers the public addresses that libp2p listens on.
 *
 * libp2p keeps a public address to itself until a peer has confirmed it by dialling back, and nothing in this private network does. Without an address a node
 * is in no routing table, and the DHT drops its provider records.
 */
export class Reachability implements Startable {
  readonly #components: AddressComponents;

  constructor(components: AddressComponents) {
    this.#components = components;
  }

  start(): void {
    this.#components.events.addEventListener(listeningEvent, this.#confirm);
  }

  stop(): void {
    this.#components.events.removeEventListener(listeningEvent, this.#confirm);
  }

  readonly #confirm = (): void => {
    const { transportManager, addressManager } = this.#components;
    for (const address of transportManager.getAddrs())
      addressManager.confirmObservedAddr(address, { type: "transport", ttl: Number.MAX_SAFE_INTEGER });
  };
}
