import type { Messenger, Metrics, NodeId, Protocol, ReplicaId, StoreId } from "@revoada/fabric";
import type { Message } from "../core/types.ts";
import { EntriesEncoder } from "../wire/entries.ts";
import type { Stamp } from "../wire/identity.ts";
import { encodeMessages, maxMessagesPerFrame } from "../wire/messages.ts";

/** Raft messages: one-way, ordered, lossy. */
export const raftProtocol: Protocol = { name: "/revoada/raft/1", channel: "consensus" };

/** Copies of heartbeats and their responses, which overtake queued entries. */
export const heartbeatProtocol: Protocol = { name: "/revoada/raft-heartbeat/1", channel: "gossip" };

/** A heartbeat is copied if more than this may be queued before it: a quarter of a second at 1 Mbit/s. */
const maxBytesAhead = 32 * 1024;

/** A frame is closed once it carries this much; a heartbeat behind it need not wait for more. */
const frameBytes = 1024 * 1024;

/** Leaves room for the stamp. */
const maxMessages = maxMessagesPerFrame - 1;

/** Collects the messages of one turn and sends each peer as few frames as possible. */
export class Outbox {
  readonly #transport: Messenger;
  readonly #groupId: Uint8Array;
  readonly #storeId: StoreId;
  readonly #metrics: Metrics;
  readonly #bytesAhead: (to: NodeId) => number;
  readonly #stamp: () => Stamp | undefined;
  readonly #encoder = new EntriesEncoder();
  #messages: Message[] = [];

  constructor(
    transport: Messenger,
    groupId: Uint8Array,
    storeId: StoreId,
    metrics: Metrics,
    bytesAhead: (to: NodeId) => number,
    stamp: () => Stamp | undefined,
  ) {
    this.#stamp = stamp;
    this.#transport = transport;
    this.#groupId = groupId;
    this.#storeId = storeId;
    this.#metrics = metrics;
    this.#bytesAhead = bytesAhead;
  }

  add(message: Message): void {
    this.#messages.push(message);
  }

  /** Sends a frame without messages: it makes a connection between this process and the peer. */
  greet(to: ReplicaId): void {
    this.#transport.send(
      to.id,
      raftProtocol,
      encodeMessages(this.#groupId, this.#storeId, to.storeId, [], this.#encoder),
    );
  }

  /** Tells a leader of another group that this replica will not follow it. */
  refuse(leader: ReplicaId): void {
    this.#transport.send(leader.id, raftProtocol, this.#encode(leader.storeId, []));
  }

  #encode(toStore: StoreId, messages: readonly Message[]): Uint8Array {
    return encodeMessages(this.#groupId, this.#storeId, toStore, messages, this.#encoder, this.#stamp());
  }

  flush(): void {
    for (const message of this.#messages) this.#copyHeartbeat(message);
    while (this.#messages.length > 0) {
      const all = this.#messages;
      const { to } = all[0] as Message;
      this.#messages = all.filter((message) => message.to !== to);
      this.#sendAll(to, this.#messages.length === 0 ? all : all.filter((message) => message.to === to));
    }
  }

  /** Raft tolerates messages that are duplicated and reordered. */
  #copyHeartbeat(message: Message): void {
    if (message.type !== "heartbeat" && message.type !== "heartbeat-response") return;
    if (this.#bytesAhead(message.to) <= maxBytesAhead) return;
    this.#transport.send(message.to, heartbeatProtocol, this.#encode(message.toStore, [message]));
  }

  #sendAll(to: NodeId, messages: readonly Message[]): void {
    let start = 0;
    let bytes = 0;
    for (let at = 0; at < messages.length; at += 1) {
      const message = messages[at] as Message;
      const otherStore = message.toStore !== (messages[start] as Message).toStore;
      if (at > start && (otherStore || bytes >= frameBytes || at - start >= maxMessages)) {
        this.#send(to, messages.slice(start, at));
        start = at;
        bytes = 0;
      }
      if (message.type === "append") for (const entry of message.entries) bytes += entry.payload.length;
    }
    this.#send(to, start === 0 ? messages : messages.slice(start));
  }

  #send(to: NodeId, messages: readonly Message[]): void {
    const { toStore } = messages[0] as Message;
    const frame = this.#encode(toStore, messages);
    if (!this.#transport.send(to, raftProtocol, frame)) this.#metrics.count("revoada_raft_frames_unsent_total");
  }
}
