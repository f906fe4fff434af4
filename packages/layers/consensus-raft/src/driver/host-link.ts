import type { NodeId, ReplicaId, StoreId } from "@revoada/fabric";
import type { Presence } from "../core/types.ts";
import type { TickerTarget } from "./ticker.ts";

/** A replica's timer. */
export interface Ticks {
  /** Schedules the next tick. */
  arm(): void;
  /** Schedules the next check of callers whose deadlines may have passed. */
  armSweep(): void;
  stop(): void;
}

/** A replica as its host sees it. */
export interface HostedReplica {
  /** True if this store follows `leader` in `term`, and could go on doing so. */
  follows(leader: NodeId, term: number, ownStore: StoreId): boolean;
  /** True if this replica leads in `term`, and that store of `peer` is among those that it replicates to. */
  leadsTo(peer: NodeId, term: number, peerStore: StoreId): boolean;
  /** Beats of the leader's host stand in for its heartbeats from now on. */
  quiesce(leader: NodeId, term: number): void;
  /** Resumes the group's own heartbeats and timers. */
  wake(): void;
}

/** A host as its replicas see it. */
export interface HostLink {
  /** Where on the host's disk this group's identity is kept. */
  readonly identityFile: string;
  /** Ticks from the host's shared timer. */
  ticks(target: TickerTarget): Ticks;
  /** What is known of the hosts of this group's other replicas. */
  readonly presence: Presence;
  /** Registers the replica until the returned function is called. */
  attach(replica: HostedReplica): () => void;
  /** Role, term, leader, configuration or storage changed. */
  changed(): void;
  /** Asks the host to replace this idle leader's heartbeats with beats. */
  offer(term: number, peers: readonly ReplicaId[]): void;
  /** The replica was shut down, and the group may be created again. Called once. */
  released(): void;
}
