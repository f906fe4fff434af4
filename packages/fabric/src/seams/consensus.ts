import type { Generation, LogIndex, NodeId, StoreId, Term } from "../ids.ts";
import type { WaitOptions } from "./clock.ts";

/** A member of the replicated log: the node and the store that it votes from. */
export interface ReplicaId {
  readonly id: NodeId;
  readonly storeId: StoreId;
}

/** The replicas and which of them vote. `outgoing` is present during a joint change. */
export interface Configuration {
  readonly voters: readonly ReplicaId[];
  readonly outgoing?: readonly ReplicaId[];
  readonly learners: readonly ReplicaId[];
  /** The caller's generation that this configuration equals; opaque to consensus. */
  readonly generation: Generation;
}

/** One committed entry, as the machine gets it. Machines store `index`, `term` and `configuration` with their data, atomically. */
export type AppliedEntry<Command> =
  | { readonly kind: "command"; readonly index: LogIndex; readonly term: Term; readonly command: Command }
  | { readonly kind: "noop"; readonly index: LogIndex; readonly term: Term }
  | {
      readonly kind: "configuration";
      readonly index: LogIndex;
      readonly term: Term;
      readonly configuration: Configuration;
    };

/**
 * What the callers on this replica need of the results of a batch: nothing, as on most followers, only the required parts, or all. It differs between
 * replicas, so the state must not depend on it.
 */
export type ResultDetail = "none" | "brief" | "full";

/** Options of a write. */
export interface ProposeOptions extends WaitOptions {
  /** Lets the state machine leave out the optional parts of the result, such as the value that a put replaced. */
  readonly brief?: boolean;
}

/** The last entry that a machine has applied; index 0 for a new machine. */
export interface MachinePosition {
  readonly index: LogIndex;
  readonly term: Term;
  /** The last configuration applied; undefined if there was none. */
  readonly configuration?: Configuration;
}

/**
 * A consistent view of a machine at `position`. `chunks` may be read once; `dispose` frees its resources.
 *
 * It is read while the machine continues. Creating it should be almost free, and a chunk should take no more than a few milliseconds, because it
 * blocks other work. The reader pauses between chunks.
 */
export interface MachineSnapshot {
  readonly position: MachinePosition;
  chunks(): AsyncIterable<Uint8Array>;
  dispose(): void;
}

/**
 * The deterministic machine that consensus drives.
 *
 * `apply` gets entries in log order, each once per life of the state, from `position().index + 1`. One call is one atomic step:
 * after a crash either all of its entries are applied or none. A throw stops the replica.
 */
export interface StateMachine<Command, Result> {
  /** True if the state survives a restart; the log can then be compacted without a snapshot file. */
  readonly durable: boolean;
  /** True for an {@link AnnexStateMachine}; false by default. */
  readonly keepsAnnex?: boolean;
  position(): MachinePosition;
  /** The index below which the log is no longer needed by this machine after a crash; `durable` machines only, else 0. */
  flushedIndex(): LogIndex;
  /** Makes all that was applied before the call survive a crash. `apply` may be called meanwhile. */
  flush(): Promise<void>;
  /**
   * One result per entry, in order; those of no-ops and configurations are ignored. `detail` defaults to `full`.
   *
   * Batches are sized by their bytes. If a short command can take long, call `isOverdue` after it. Once that returns true, the machine may end the
   * batch there and return fewer results. It gets the other entries in a later turn.
   */
  apply(
    entries: readonly AppliedEntry<Command>[],
    detail?: ResultDetail,
    isOverdue?: () => boolean,
  ): readonly (Result | undefined)[] | Promise<readonly (Result | undefined)[]>;
  snapshot(): Promise<MachineSnapshot>;
  /**
   * Replaces everything, atomically: after a crash or a rejection the old state remains. The bytes are those of `snapshot`, in chunks of other sizes.
   * A chunk can end at any byte, so do not decode text chunk by chunk.
   */
  restore(position: MachinePosition, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** One record of an annex, with a key of at most 64 bytes. Omitting `value` deletes the record. */
export interface AnnexRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/**
 * A machine that also stores records for consensus, in the same atomic step as its own data.
 *
 * A durable machine needs this for client sessions, because a crash must not separate what was applied from the memory of it. The records are part of
 * the state: a snapshot contains them and `restore` replaces them. Their keys are separate from the machine's own.
 */
export interface AnnexStateMachine<Command, Result> extends StateMachine<Command, Result> {
  readonly keepsAnnex: true;
  /** All records, in any order, as of `position()`. */
  annex(): Iterable<AnnexRecord & { readonly value: Uint8Array }>;
  /**
   * Like `apply`, with records: `annexOf` is called once within the step, with the results, and the records that it returns are stored in that step.
   * If it throws, the step fails.
   */
  applyWithAnnex(
    entries: readonly AppliedEntry<Command>[],
    annexOf: (results: readonly (Result | undefined)[]) => readonly AnnexRecord[],
  ): readonly (Result | undefined)[] | Promise<readonly (Result | undefined)[]>;
}

/** The result of a committed proposal. */
export interface Committed<Result> {
  readonly index: LogIndex;
  readonly term: Term;
  readonly result: Result;
}

export type ConsensusRole = "leader" | "candidate" | "pre-candidate" | "follower" | "learner" | "outsider" | "stopped";

/** The leader's view of one replica. */
export interface ReplicaProgress {
  readonly matchIndex: LogIndex;
  readonly state: "probe" | "replicate" | "snapshot";
  /** Monotonic milliseconds since its last message. */
  readonly silentMs: number;
  /** Present if it belongs to another group and refuses this leader. */
  readonly foreign?: true;
}

export interface ConsensusStatus {
  readonly id: NodeId;
  readonly storeId: StoreId;
  /** The same on all replicas of a group, and on no others. Absent until this replica has founded a group or learned it from one. */
  readonly groupIdentity?: string;
  readonly role: ConsensusRole;
  readonly term: Term;
  readonly leader?: NodeId;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly durableIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  readonly configuration: Configuration;
  /** The index of the entry that brought `configuration`; committed where ≤ `commitIndex`. */
  readonly configurationIndex: LogIndex;
  /** On the leader: a majority answered within an election timeout. Elsewhere: a leader was heard within one. */
  readonly quorum: boolean;
  /** Monotonic milliseconds that `quorum` has had its value. */
  readonly quorumSinceMs: number;
  /** On the leader only. */
  readonly progress: ReadonlyMap<NodeId, ReplicaProgress>;
  /** `ok`; `corrupt`: the log failed its check, no votes until refilled; `failed`: the disk does not take writes. */
  readonly storage: "ok" | "corrupt" | "failed";
  /**
   * Why this replica does not vote although its disk works. `starting`: it waits for the other voters' consent. `outdated`: its directory is an old
   * copy and is being refilled. `duplicate`: another process uses its identity; this one does not vote until it is restarted. `forked`: the leader lacks
   * an entry that is committed here; the replica has stopped and keeps its log.
   */
  readonly withheld?: "starting" | "outdated" | "duplicate" | "forked";
  /** How long the current or a recent sync of the log has taken. Present only if the disk is slow. */
  readonly slowSyncMs?: number;
}

/**
 * A replicated log that drives a {@link StateMachine}.
 *
 * `propose` resolves only when the command is committed and applied. Definite refusals (the command was never appended and
 * never will be): `RAFT_NOT_LEADER`, `RAFT_NO_QUORUM`, `RAFT_BACKPRESSURE`, `RAFT_TOO_LARGE`, `RAFT_STOPPED`. Anything else is
 * `RAFT_OUTCOME_UNKNOWN`: it may have happened, may still happen, and must not be repeated blindly.
 */
export interface Consensus<Command, Result> extends AsyncDisposable {
  /** Recovers the log and joins the group. Consensus owns the machine from then on. */
  start(machine: StateMachine<Command, Result>): Promise<void>;
  propose(command: Command, options?: ProposeOptions): Promise<Committed<Result>>;
  /** Resolves once the local machine holds all that was committed when this was called (read index). */
  readBarrier(options?: WaitOptions): Promise<LogIndex>;
  status(): ConsensusStatus;
  /** A cheaper `status().role`, for callers on the request path. */
  role?(): ConsensusStatus["role"];
  /** Calls `listener` after role, term, leader, configuration or storage changed, until the returned function is called. */
  onChange(listener: (status: ConsensusStatus) => void): () => void;
  /**
   * Leader only. Makes one joint change to this configuration; resolves once the new one is committed alone. Resolves at once where it applies
   * already with the same generation.
   */
  changeVoters(
    change: {
      readonly voters: readonly ReplicaId[];
      readonly learners: readonly ReplicaId[];
      readonly generation: Generation;
    },
    options?: { readonly signal?: AbortSignal },
  ): Promise<void>;
  /**
   * Leader only. Transfers leadership to a voter that has caught up; rejects with `RAFT_TRANSFER_FAILED`, and continues to lead, where that fails.
   */
  transferLeadership(to: NodeId, options?: WaitOptions): Promise<void>;
  /**
   * Frees the disk space of applied entries, except the newest `keepBytes`. Works on a full disk, and costs nothing if the log is short. Entries after
   * a snapshot that is being sent stay, unless `keepBytes` is 0. Does nothing unless the machine is durable.
   */
  trimLog?(keepBytes: number): Promise<void>;
  shutdown(): Promise<void>;
}
