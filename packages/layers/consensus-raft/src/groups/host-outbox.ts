import type { Messenger, Metrics, NodeId } from "@revoada/fabric";
import {
  encodeHostFrame,
  groupsProtocol,
  hostFrameBytes,
  maxFramesPerHostFrame,
  type HostFrame,
  type HostMessage,
} from "./host-frame.ts";

/** The source of host-level messages. */
export interface HostMessageSource {
  /** Peers that are due a host message. */
  due(): readonly NodeId[];
  messageFor(to: NodeId): HostMessage | undefined;
}

/** Batches the frames of all groups per turn and peer. */
export class HostOutbox {
  readonly #transport: Messenger;
  readonly #metrics: Metrics;
  readonly #frames = new Map<NodeId, Uint8Array[]>();

  constructor(transport: Messenger, metrics: Metrics) {
    this.#transport = transport;
    this.#metrics = metrics;
  }

  add(to: NodeId, frame: Uint8Array): void {
    const waiting = this.#frames.get(to);
    if (waiting === undefined) this.#frames.set(to, [frame]);
    else waiting.push(frame);
  }

  flush(words: HostMessageSource): void {
    for (const to of words.due()) if (!this.#frames.has(to)) this.#frames.set(to, []);
    if (this.#frames.size === 0) return;
    for (const [to, frames] of this.#frames) this.#sendAll(to, frames, words.messageFor(to));
    this.#frames.clear();
  }

  #sendAll(to: NodeId, frames: readonly Uint8Array[], word: HostMessage | undefined): void {
    if (frames.length === 0 && word === undefined) return;
    let start = 0;
    let bytes = 0;
    for (let at = 0; at < frames.length; at += 1) {
      const { length } = frames[at] as Uint8Array;
      if (at > start && (bytes + length > hostFrameBytes || at - start >= maxFramesPerHostFrame)) {
        this.#send(to, { frames: frames.slice(start, at), word: undefined });
        start = at;
        bytes = 0;
      }
      bytes += length;
    }
    // After the groups' frames, so that the receiver knows the leaders when it checks the claims.
    this.#send(to, { frames: start === 0 ? frames : frames.slice(start), word });
  }

  #send(to: NodeId, frame: HostFrame): void {
    const sent = this.#transport.send(to, groupsProtocol, encodeHostFrame(frame));
    this.#metrics.count(sent ? "revoada_raft_host_frames_total" : "revoada_raft_frames_unsent_total");
  }
}
