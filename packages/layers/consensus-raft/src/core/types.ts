import type {
  Configuration,
  Generation,
  HardState,
  LogBase,
  LogEntry,
  LogIndex,
  NodeId,
  ReplicaId,
  StoreId,
  Term,
} from "@revoada/fabric";

/** Upper bounds of a core's memory and messages. */
export interface CoreLimits {
  /** Largest payload of one command. */
  readonly maxCommandBytes: number;
  /** Appended by this leader and not yet committed; more is refused as backpressure. */
  readonly maxUncommittedBytes: number;
  /** Payload of one append message; a single larger entry travels alone. */
  readonly maxMessageBytes: number;
  /** Sent to one follower and not yet acknowledged. */
  readonly maxInFlightBytes: number;
  readonly maxInFlightMessages: number;
  /** Cache of applied entries, for followers. Unapplied entries are cached up to `maxBacklogBytes`. */
  readonly cacheBytes: number;
  /** Handed to the machine in one step. */
  readonly maxApplyBytes: number;
  readonly maxApplyEntries: number;
  /** Reads that wait for a round. */
  readonly maxPendingReads: number;
  /** Bytes being written to disk. Beyond it a leader rejects proposals and a follower drops appends. */
  readonly maxBacklogBytes: number;
  /** Writes in flight beyond which a non-leader drops messages. */
  readonly maxBacklogWrites: number;
  /** A leader hands over if a write takes this long, and a majority without it has synced the entries three times as fast. */
  readonly storageStallMs: number;
  /**
   * Once a write has taken this long, committed entries are applied without waiting for the local disk, so that reads go on; default: never. A majority
   * has them on disk. Only with a durable machine, which may then be ahead of its log after a crash.
   */
  readonly applyUnsyncedAfterMs?: number;
  /**
   * After this long without a write, a commit index that no write has carried gets one of its own, unless the disk is slow; default: never. A replica
   * that crashes then still knows that its last entries were committed, and notices a leader that lacks them.
   */
  readonly commitRecordDelayMs?: number;
  /** A snapshot transfer without progress for this long is aborted. */
  readonly snapshotStallMs: number;
}

/** What the log held when it was opened. */
export interface CoreLogState {
  readonly hardState: HardState;
  readonly base: LogBase;
  readonly lastIndex: number;
  readonly integrity: "ok" | "corrupt";
  /** Every configuration entry after the base, in order. */
  readonly configurations: readonly IndexedConfiguration[];
  /** The term of a stored entry or of the base. Only asked about entries that are durable. */
  readonly term: (index: number) => number | undefined;
}

export interface IndexedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/** The first known entry of a term in the committed log. */
export interface TermStart {
  readonly index: number;
  readonly term: number;
}

export interface CoreOptions {
  readonly id: NodeId;
  readonly storeId: StoreId;
  readonly electionTimeoutMs: number;
  /** How long a peer with an open connection may be silent. Default and minimum: the election timeout. */
  readonly stallToleranceMs?: number;
  /** How long this voter lets the others campaign first. Default: 0. */
  readonly campaignDelayMs?: number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly log: CoreLogState;
  /** The last index that the machine has applied. */
  readonly appliedIndex: number;
  /** Applied entries between two snapshots. */
  readonly snapshotIntervalEntries: number;
  readonly limits?: Partial<CoreLimits>;
  /** Host-level liveness, which lets idle groups quiesce. */
  readonly presence?: Presence;
  /** Enables lease reads. All replicas of a group need this or `honorsLeases`. */
  readonly leaseReads?: {
    /** Subtracted from the election timeout to allow for clock drift. */
    readonly marginMs: number;
  };
  /** Grants no vote within an election timeout of a restart even without `leaseReads`, because the leader may use them. */
  readonly honorsLeases?: boolean;
}

/** What every message carries. `term` is the sender's, except in a pre-vote, where it is the one that it would campaign in. */
export interface MessageHeader {
  readonly from: NodeId;
  readonly fromStore: StoreId;
  readonly to: NodeId;
  readonly toStore: StoreId;
  readonly term: number;
}

export type MessageBody =
  | {
      readonly type: "vote-request";
      readonly pre: boolean;
      /** A leadership transfer, which overrides the old leader's lease. */
      readonly transfer: boolean;
      readonly lastIndex: number;
      readonly lastTerm: number;
    }
  | { readonly type: "vote-response"; readonly pre: boolean; readonly granted: boolean }
  | {
      readonly type: "append";
      readonly prevIndex: number;
      readonly prevTerm: number;
      readonly commit: number;
      readonly entries: readonly LogEntry[];
    }
  | {
      readonly type: "append-response";
      readonly success: boolean;
      /** Where it succeeded, the last index that is durable and equal to the leader's; else the index that did not match. */
      readonly index: number;
      /** On a refusal: the largest (index, term) at which the logs may agree. */
      readonly hintIndex: number;
      readonly hintTerm: number;
      readonly repair: RepairState;
    }
  | {
      readonly type: "heartbeat";
      readonly round: number;
      readonly commit: number;
      /** To a follower with a corrupt log: from this commit index on it may vote again. 0 if that is not known yet. */
      readonly repairIndex: number;
    }
  | { readonly type: "heartbeat-response"; readonly round: number; readonly repair: RepairState }
  | { readonly type: "timeout-now" };

/** The state of a follower's log: sound, corrupt, or refilled by the current leader. */
export type RepairState = "sound" | "corrupt" | "refilled";

export type Message = MessageHeader & MessageBody;

export type Event =
  /** The log is open, and committed entries can be applied. */
  | { readonly type: "start" }
  | { readonly type: "tick" }
  /** The process was paused. Restarts timers and invalidates leases. */
  | { readonly type: "stalled"; readonly pausedMs?: number }
  /** The wall clock jumped relative to the monotonic clock. Invalidates leases. */
  | { readonly type: "clock-jumped" }
  /** A peer's connection closed, so the stall tolerance no longer applies to it. */
  | { readonly type: "link-lost"; readonly peer: NodeId }
  /** Forgets the leader without waiting for the election timeout. */
  | { readonly type: "forget-leader" }
  | { readonly type: "message"; readonly message: Message }
  /** Committed entries of the leader, which is about to replace this log with a snapshot. */
  | { readonly type: "leader-terms"; readonly from: NodeId; readonly starts: readonly TermStart[] }
  | { readonly type: "campaign" }
  /** Host beats replace the heartbeats of `leader` in `term`, and the election timer stops. */
  | { readonly type: "quiesce"; readonly leader: NodeId; readonly term: number }
  /** Resumes heartbeats and timers. */
  | { readonly type: "wake" }
  | { readonly type: "propose"; readonly id: number; readonly payloads: readonly Uint8Array[] }
  /** Sends the commit index to followers that lack it. */
  | { readonly type: "announce" }
  /** The leader has answered a forwarded proposal with this entry. */
  | { readonly type: "forward-committed"; readonly index: number; readonly term: number }
  | { readonly type: "read"; readonly id: number }
  | {
      readonly type: "change";
      readonly id: number;
      readonly voters: readonly ReplicaId[];
      readonly learners: readonly ReplicaId[];
      readonly generation: Generation;
    }
  | { readonly type: "transfer"; readonly id: number; readonly to: NodeId }
  | { readonly type: "persisted"; readonly seq: number }
  | { readonly type: "applied"; readonly index: number }
  | {
      readonly type: "log-read";
      readonly to: NodeId;
      readonly term: number;
      readonly from: number;
      /** Empty if they could not be read. */
      readonly entries: readonly LogEntry[];
    }
  | { readonly type: "snapshot-progress"; readonly to: NodeId }
  | { readonly type: "snapshot-sent"; readonly to: NodeId; readonly index: number; readonly success: boolean }
  | {
      readonly type: "snapshot-received";
      readonly from: NodeId;
      readonly fromStore: StoreId;
      readonly term: number;
      readonly base: LogBase;
    }
  | { readonly type: "snapshot-installed"; readonly base: LogBase; readonly success: boolean }
  | { readonly type: "snapshot-saved"; readonly base?: LogBase }
  | { readonly type: "log-trimmed"; readonly base: LogBase }
  | { readonly type: "storage-failed" }
  /** The log was restored from an old copy. It is treated as corrupt. */
  | { readonly type: "log-outdated" }
  /** Another process has this identity. The core stops sending. */
  | { readonly type: "retire" };

/** Why a request was refused. All but `lost-leadership` are definite: nothing was appended. */
export type RejectReason =
  | "not-leader"
  | "transferring"
  | "backpressure"
  | "too-large"
  | "change-in-progress"
  | "not-a-voter"
  | "lost-leadership";

export type Effect =
  /** Persist a batch in `seq` order, then send `release` and report `persisted`. The batch may be empty. */
  | {
      readonly type: "persist";
      readonly seq: number;
      readonly hardState?: HardState;
      readonly truncateFrom?: LogIndex;
      readonly entries: readonly LogEntry[];
      readonly release: readonly Message[];
    }
  | { readonly type: "send"; readonly message: Message }
  /** Hands committed entries to the machine; without `entries` the driver reads them. One at a time. */
  | { readonly type: "apply"; readonly from: number; readonly to: number; readonly entries?: readonly LogEntry[] }
  | {
      readonly type: "read-log";
      readonly to: NodeId;
      readonly term: number;
      readonly from: number;
      readonly upTo: number;
      readonly maxBytes: number;
    }
  /** `count` payloads of proposal `id` were appended at `firstIndex`. */
  | {
      readonly type: "proposed";
      readonly id: number;
      readonly firstIndex: number;
      readonly term: number;
      readonly count: number;
    }
  /** Payloads from `from` on, or the whole request, were refused. */
  | { readonly type: "reject"; readonly id: number; readonly from: number; readonly reason: RejectReason }
  | { readonly type: "committed"; readonly index: number }
  | { readonly type: "read-ready"; readonly ids: readonly number[]; readonly index: number }
  | { readonly type: "change-done"; readonly id: number }
  | { readonly type: "transfer-done"; readonly id: number; readonly success: boolean }
  | { readonly type: "snapshot-save"; readonly index: number }
  | { readonly type: "snapshot-send"; readonly to: ReplicaId; readonly term: number }
  | { readonly type: "snapshot-cancel"; readonly to: NodeId }
  | { readonly type: "snapshot-install"; readonly base: LogBase }
  | { readonly type: "role-changed" }
  /** The leader's log has another entry at `index`, which is committed here. The core has stopped, and has changed no entry. */
  | { readonly type: "forked"; readonly leader: NodeId; readonly index: number }
  /** The group is idle, and host beats could replace its heartbeats to these peers. */
  | { readonly type: "quiesce-asked"; readonly term: number; readonly peers: readonly ReplicaId[] };

export type CoreRole = "leader" | "candidate" | "pre-candidate" | "follower";

/** Bounds that suit commands of some kilobytes on a local network. */
export const defaultCoreLimits: CoreLimits = {
  maxCommandBytes: 4 * 1024 * 1024,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxMessageBytes: 1024 * 1024,
  maxInFlightBytes: 8 * 1024 * 1024,
  maxInFlightMessages: 256,
  cacheBytes: 16 * 1024 * 1024,
  maxApplyBytes: 8 * 1024 * 1024,
  maxApplyEntries: 4096,
  maxPendingReads: 100_000,
  maxBacklogBytes: 64 * 1024 * 1024,
  maxBacklogWrites: 16_384,
  storageStallMs: 5_000,
  snapshotStallMs: 10_000,
};

/** What an entry costs beyond its payload, in memory and on the wire. */
export const entryOverheadBytes = 32;

/** Plain number to branded: the core counts in plain numbers, checked where they enter. */
export function asTerm(term: number): Term {
  return term as Term;
}

export function asIndex(index: number): LogIndex {
  return index as LogIndex;
}

/*
 * An idle group is quiescent: its leader sends no heartbeats and its followers run no election timers. Their hosts exchange one beat for all
 * quiescent groups instead. See docs/groups.md.
 *
 * A beat only updates the time at which a leader or a follower was last heard, as a heartbeat or its answer would. Terms, votes, commits and
 * configurations change by messages of the group alone.
 */

/** Liveness of other replicas, derived from their hosts' beats. */
export interface Presence {
  /** When the host of `peer` last confirmed this group's leader and term, or -Infinity. */
  heardMs(peer: NodeId): number;
  /** True if the host of `peer` is alive and accepts beats in place of this group's heartbeats. */
  covers(peer: NodeId): boolean;
  /** True if the host of `peer` has been silent for so long that waiting for its replica is of no use. */
  isGone(peer: NodeId): boolean;
}

/** The leader and term under which a group became quiescent. A change of either ends that. */
export interface Quiescence {
  readonly leader: NodeId;
  readonly term: number;
}

/** The heartbeat round that all followers must answer first: it proves that they have the whole log and know the commit index. */
export interface QuiesceRound {
  readonly term: number;
  readonly lastIndex: number;
  readonly round: number;
}
