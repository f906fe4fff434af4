import type { Duplex, Messenger, NodeId, Protocol, ProtocolHandler, TransportEvent } from "@revoada/fabric";
import { raftProtocol } from "../driver/outbox.ts";
import { hostProtocol } from "./host-frame.ts";

/** The host's side of a {@link GroupTransport}. */
export interface SharedTransport {
  readonly transport: Messenger;
  /** Sends a frame of a group with those of the others. */
  post(to: NodeId, frame: Uint8Array): void;
  handle(protocol: Protocol, handler: ProtocolHandler): () => void;
}

/** One group's view of its host's transport, which multiplexes all groups. */
export class GroupTransport implements Messenger {
  readonly localId: NodeId;
  readonly #shared: SharedTransport;

  constructor(shared: SharedTransport) {
    this.#shared = shared;
    this.localId = shared.transport.localId;
  }

  send(peer: NodeId, protocol: Protocol, payload: Uint8Array): boolean {
    if (protocol.name !== raftProtocol.name) return this.#shared.transport.send(peer, hostProtocol(protocol), payload);
    this.#shared.post(peer, payload);
    return true;
  }

  request(
    peer: NodeId,
    protocol: Protocol,
    payload: Uint8Array,
    options?: { readonly signal?: AbortSignal; readonly timeoutMs?: number },
  ): Promise<Uint8Array> {
    return this.#shared.transport.request(peer, hostProtocol(protocol), payload, options);
  }

  handle(protocol: Protocol, handler: ProtocolHandler): () => void {
    return this.#shared.handle(protocol, handler);
  }

  open(peer: NodeId, protocol: Protocol, options?: { readonly signal?: AbortSignal }): Promise<Duplex> {
    return this.#shared.transport.open(peer, hostProtocol(protocol), options);
  }

  onEvent(listener: (event: TransportEvent) => void): () => void {
    return this.#shared.transport.onEvent(listener);
  }
}
