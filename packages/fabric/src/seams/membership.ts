import type { NodeId } from "../ids.ts";
import type { Address } from "./transport.ts";

/**
 * `alive`; `suspect`: silent beyond the phi threshold; `dead`: closed evidence, or a suspect past `suspicionMs`; `left`: it announced that it leaves.
 */
export type MemberStatus = "alive" | "suspect" | "dead" | "left";

/**
 * The evidence for a death. `closed`: the peer's kernel closed its connections and refused redials; `silent`: missed
 * heartbeats.
 */
export type DeathEvidence = "closed" | "silent";

/** One node, as this node sees it now. A hint, never a decision. */
export interface Member {
  readonly id: NodeId;
  readonly status: MemberStatus;
  /** Present if `status` is `dead`. */
  readonly evidence?: DeathEvidence;
  readonly generation: number;
  readonly incarnation: number;
  readonly addresses: readonly Address[];
  /** Small typed facts that the node publishes (zone, version, storeId, …). */
  readonly keys: ReadonlyMap<string, string>;
  /** Monotonic milliseconds since this status began, on this node's clock. */
  readonly statusSinceMs: number;
}

/** An immutable view of all known members, this node included. */
export interface MembershipView {
  readonly self: NodeId;
  readonly members: ReadonlyMap<NodeId, Member>;
}

export type MembershipChange =
  /** First in every stream, and again when the consumer fell behind: replaces all that was known. */
  | { readonly type: "snapshot"; readonly view: MembershipView }
  | { readonly type: "changed"; readonly member: Member }
  | { readonly type: "forgotten"; readonly id: NodeId };

/** How reliable this node is as an observer of others, by its own judgement. */
export interface LocalHealth {
  /** Lifeguard's local health multiplier, from 0 (healthy) to 7 (unreliable). */
  readonly score: number;
  readonly lastStallMs: number;
  /** True while verdicts are withheld after a stall. */
  readonly frozen: boolean;
}

/** Which nodes are members and which are alive, eventually consistent. */
export interface Membership extends AsyncDisposable {
  start(): Promise<void>;
  view(): MembershipView;
  /** Starts with a snapshot; bounded: a slow consumer gets a new snapshot instead of a backlog. */
  changes(options: { readonly signal: AbortSignal }): AsyncIterable<MembershipChange>;
  /** Sets a local gossip key. Key: 1–64 of [a-z0-9.-]; value ≤ 512 bytes; else `MEMBERSHIP_QUOTA`. */
  set(key: string, value: string): void;
  /** The suspicion of a member, in phi; 0 where it was heard just now or is unknown. */
  phi(id: NodeId): number;
  /** How long ago this node got a member's last heartbeat, if it gets them at all, and the nodes that have missed them. */
  silence?(id: NodeId): { readonly silentMs: number | undefined; readonly observers: readonly NodeId[] };
  health(): LocalHealth;
  /** Raises this node's incarnation, which invalidates older gossip about it. */
  raiseIncarnation(): void;
  /** Announces to reachable members that this node leaves, for at most `timeoutMs`. A member that left does not count as failed. */
  leave(options: { readonly timeoutMs: number }): Promise<void>;
  /** Drops a dead or departed member from views and keeps a tombstone, so that stale gossip cannot revive it. */
  forget(id: NodeId): void;
  shutdown(): Promise<void>;
}
