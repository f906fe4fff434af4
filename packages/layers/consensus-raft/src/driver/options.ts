import {
  type Clock,
  type Configuration,
  type Disk,
  InvalidValueError,
  type Logger,
  type LogStore,
  type Messenger,
  type Metrics,
  type NodeId,
  type Random,
  type ReplicaId,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { refuseUnknown } from "@revoada/utils";
import type { SessionLimits } from "../sessions/core/limits.ts";
import { defaultCoreLimits, type CoreLimits } from "../core/types.ts";
import { walLogStore } from "../wal/wal-log-store.ts";
import type { HostLink } from "./host-link.ts";
import { maxChunkBytes } from "./snapshot-files.ts";
import { maxGroupBytes } from "../wire/cbor.ts";

/**
 * Encodes commands and results. Decoders must validate their input, which comes from other replicas.
 *
 * The bytes from `encodeCommand` must not be modified afterwards. If `decodeCommand` throws, a forwarded command is
 * rejected with `RAFT_BAD_COMMAND`, and one that is already in the log stops the replica.
 */
export interface RaftCodec<Command, Result> {
  encodeCommand(command: Command): Uint8Array;
  decodeCommand(bytes: Uint8Array): Command;
  encodeResult(result: Result): Uint8Array;
  decodeResult(bytes: Uint8Array): Result;
}

/** Bounds of a replica beyond those of its core. */
export interface RaftLimits extends CoreLimits {
  /** Proposals that wait for a leader or for their turn. */
  readonly maxWaitingProposals: number;
  readonly maxWaitingBytes: number;
  /** Proposals whose callers wait, appended and forwarded ones included. */
  readonly maxPendingProposals: number;
  /** Payload of one forwarded request, and how many of them may be out at once. */
  readonly maxForwardBytes: number;
  readonly maxForwardsInFlight: number;
  /** Default timeout of a proposal. */
  readonly proposalTimeoutMs: number;
  /** Applied entries that stay in the log after a compaction, for followers that are a little behind. */
  readonly trailingEntries: number;
  /**
   * Minimum time between two snapshots; default 0. Under a load that reaches `snapshotIntervalEntries` faster, snapshots are delayed and the log keeps
   * all entries since the previous one.
   */
  readonly minSnapshotIntervalMs?: number;
  /**
   * How long a leader waits for further entries to carry its commit index before it sends an empty append; default 0. A few milliseconds halve the
   * messages of sequential writes, and followers apply that much later. A follower learns of its own proposals from their answers.
   */
  readonly commitNoticeDelayMs?: number;
  /**
   * How long a follower that has caught up waits before it applies further entries; default 0. Under sequential writes, a few milliseconds let one
   * transaction of the machine cover several entries, and the follower's `appliedIndex` lags by that time. Local proposals and reads end the wait.
   */
  readonly followerApplyIntervalMs?: number;
  /**
   * A leader appends proposals only while fewer bytes than this are uncommitted or unsynced; default: no limit. Others wait until their deadline. Without
   * it, a burst of large commands becomes one write, which may outlast `storageStallMs` and make the leader step down.
   */
  readonly appendWindowBytes?: number;
  readonly snapshotChunkBytes: number;
  readonly maxSnapshotBytes: number;
  readonly snapshotRequestTimeoutMs: number;
  /** Snapshot chunks in flight per follower. */
  readonly snapshotWindow: number;
  /** Snapshots that may be sent at once, all of the same file. */
  readonly maxSnapshotTransfers: number;
  /** How long an interrupted transfer can be resumed. */
  readonly snapshotKeepMs: number;
  /** How long writing a snapshot may hold the machine's view, which prevents the store from reusing space. */
  readonly snapshotViewMs: number;
  /** Entries that a compaction leaves in the log, beyond `trailingEntries`, for the sake of a snapshot that is being sent. */
  readonly maxHeldEntries: number;
  /** How long a shutdown waits for writes and for the machine. */
  readonly shutdownMs: number;
}

/** Options of {@link raft}. */
export interface RaftOptions<Command, Result> {
  /** This node's id, as authenticated by the transport. */
  readonly id: NodeId;
  readonly transport: Messenger;
  readonly clock: Clock;
  readonly random: Random;
  /** Holds the log, unless `logStore` does, and snapshots. */
  readonly disk: Disk;
  readonly codec: RaftCodec<Command, Result>;
  /** T: elections begin after [T, 2T) of silence, heartbeats are sent every T/5. 150 by default. */
  readonly electionTimeoutMs?: number;
  /** How long this replica lets the other voters campaign first, so that it leads only if they cannot. It grants votes as usual. Default: 0. */
  readonly campaignDelayMs?: number;
  /**
   * How long a peer with an open connection may be silent, so that a busy host causes no election. A dead process
   * closes its connections and is noticed sooner; a partitioned or stopped one is replaced after this time. Default:
   * 1,000.
   */
  readonly stallToleranceMs?: number;
  /** A directory on `disk` for this group's snapshots alone. Default: `snapshots`. */
  readonly snapshotDirectory?: string;
  /**
   * The file on `disk` that records the starts of this replica and its peers. Keep it with the log, so that backups
   * include both. The group's identity is in the same path with `-identity` appended. Default: `wal/runs`.
   */
  readonly runFile?: string;
  /**
   * While this replica leads, serves reads from a lease instead of a heartbeat round. All replicas need the same
   * `electionTimeoutMs`, and monotonic clocks that run at nearly the same rate. Default: false.
   */
  readonly leaseReads?: boolean;
  /** How much shorter than the election timeout a lease is, to allow for clock drift. Default: a tenth of it. */
  readonly leaseMarginMs?: number;
  /** Applied entries between two compactions. 10,000 by default. */
  readonly snapshotIntervalEntries?: number;
  /**
   * The first configuration of a new group, used only with an empty store. All founders must give the same one;
   * replicas that join later give none, or they found a group of their own and cannot be added.
   */
  readonly bootstrap?: Configuration | ((self: ReplicaId) => Configuration);
  /** Replaces the WAL on `disk`. Called again to reopen the log after a failure. */
  readonly logStore?: () => LogStore;
  /** Binds frames and files to one cluster or group: those of others are dropped. At most 32 bytes. */
  readonly groupId?: Uint8Array;
  /**
   * Declares that every founding gets a `groupId` of its own, with at least 16 random bytes, as a Revoada cluster's does. It then is the group's
   * identity, and `changeVoters` does not ask new members. Default: false, and the group makes an identity.
   */
  readonly uniqueGroupId?: boolean;
  /**
   * If false, local proposals on a follower reject with `RAFT_NOT_LEADER` instead of being forwarded. Default: true.
   */
  readonly forward?: boolean;
  /**
   * Holds proposals on the leader while its log is syncing, for at most a heartbeat interval, and then until the previous append has committed, for at
   * most 5 ms. All replicas get fewer, larger appends. Default: false.
   */
  readonly coalesceProposals?: boolean;
  /**
   * Returns false for nodes that may never vote or lead. Their candidate and leader messages, and those of a later
   * term, are dropped. Default: always true.
   */
  readonly mayLead?: (peer: NodeId) => boolean;
  /** False for a command that this node may not hand to the leader: it is refused with `RAFT_BAD_COMMAND`. All nodes may propose everything by default. */
  readonly mayPropose?: (peer: NodeId, command: Command) => boolean;
  /** The node to forward to if no leader is known, for nodes outside the group. */
  readonly hintLeader?: () => NodeId | undefined;
  /**
   * Enables client sessions with exactly-once commands; `{}` selects default limits. It changes the log's format, so
   * all replicas must have it from the group's start.
   */
  readonly sessions?: Partial<SessionLimits>;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
  readonly limits?: Partial<RaftLimits>;
}

/** Options with every default filled in. */
export interface ResolvedOptions<Command, Result> extends RaftOptions<Command, Result> {
  readonly electionTimeoutMs: number;
  readonly stallToleranceMs: number;
  readonly campaignDelayMs: number;
  /** How long reads and proposals wait for a leader: longer than it takes to replace one. */
  readonly leaderWaitMs: number;
  readonly snapshotDirectory: string;
  readonly runFile: string;
  readonly identityFile: string;
  readonly leaseReads: boolean;
  readonly leaseMarginMs: number;
  readonly snapshotIntervalEntries: number;
  readonly logStore: () => LogStore;
  readonly groupId: Uint8Array;
  readonly forward: boolean;
  /** The host that runs this replica beside others; absent if it is alone on its transport. */
  readonly host?: HostLink | undefined;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly limits: RaftLimits;
}

const defaultStallToleranceMs = 1_000;

const minUniqueBytes = 16;

const maxFramedBytes = 15 * 1024 * 1024;

/** Timeouts are capped at this, because system timers overflow after some weeks. */
const longestWaitMs = 24 * 60 * 60 * 1000;

/** Validates a caller's timeout. Throws `FABRIC_INVALID_VALUE`. */
export function checkTimeout(timeoutMs: number | undefined): number | undefined {
  if (timeoutMs === undefined) return undefined;
  if (typeof timeoutMs !== "number" || !(timeoutMs > 0) || timeoutMs === Infinity)
    throw new InvalidValueError("timeoutMs", timeoutMs, "a finite number of milliseconds above 0");
  return Math.min(timeoutMs, longestWaitMs);
}

function checkPositive(path: string, value: number): void {
  if (!Number.isFinite(value) || value <= 0) throw new InvalidValueError(path, value, "a number above 0");
}

const mayBeZero = ["trailingEntries", "minSnapshotIntervalMs", "commitNoticeDelayMs", "followerApplyIntervalMs"];

const withoutDefault: readonly (keyof RaftLimits)[] = [
  "minSnapshotIntervalMs",
  "commitNoticeDelayMs",
  "followerApplyIntervalMs",
  "appendWindowBytes",
  "applyUnsyncedAfterMs",
  "commitRecordDelayMs",
];

function limitsFor(electionTimeoutMs: number, snapshotIntervalEntries: number, given: Partial<RaftLimits>): RaftLimits {
  const defaults: RaftLimits = {
    ...defaultCoreLimits,
    storageStallMs: Math.max(2000, 4 * electionTimeoutMs),
    snapshotStallMs: Math.max(10_000, 10 * electionTimeoutMs),
    maxWaitingProposals: 100_000,
    maxWaitingBytes: 64 * 1024 * 1024,
    maxPendingProposals: 500_000,
    maxForwardBytes: 1024 * 1024,
    maxForwardsInFlight: 64,
    proposalTimeoutMs: Math.max(10_000, 10 * electionTimeoutMs),
    trailingEntries: snapshotIntervalEntries,
    snapshotChunkBytes: 256 * 1024,
    maxSnapshotBytes: 64 * 1024 * 1024 * 1024,
    snapshotRequestTimeoutMs: Math.max(5000, 5 * electionTimeoutMs),
    snapshotWindow: 4,
    maxSnapshotTransfers: 2,
    snapshotKeepMs: Math.max(60_000, 60 * electionTimeoutMs),
    snapshotViewMs: 10 * 60_000,
    maxHeldEntries: 1_000_000,
    shutdownMs: 5000,
  };
  refuseUnknown("limits", given, [...Object.keys(defaults), ...withoutDefault] as (keyof RaftLimits)[]);
  const limits = { ...defaults, ...given };
  for (const [name, value] of Object.entries(limits)) {
    if (!mayBeZero.includes(name)) checkPositive(`limits.${name}`, value);
  }
  for (const name of ["maxCommandBytes", "maxForwardBytes"] as const) {
    const bytes = limits[name];
    // A transport carries at most 16 MiB at once, and there is more in a frame than one command.
    if (bytes > maxFramedBytes) throw new InvalidValueError(`limits.${name}`, bytes, `at most ${maxFramedBytes} bytes`);
  }
  const { snapshotChunkBytes } = limits;
  if (snapshotChunkBytes > maxChunkBytes)
    throw new InvalidValueError("limits.snapshotChunkBytes", snapshotChunkBytes, `at most ${maxChunkBytes} bytes`);
  return limits;
}

/** Validates the options and fills in defaults. Throws `FABRIC_INVALID_VALUE`. */
export function resolveOptions<Command, Result>(
  options: RaftOptions<Command, Result>,
  host?: HostLink,
): ResolvedOptions<Command, Result> {
  const electionTimeoutMs = options.electionTimeoutMs ?? 150;
  const snapshotIntervalEntries = options.snapshotIntervalEntries ?? 10_000;
  const stallToleranceMs = options.stallToleranceMs ?? defaultStallToleranceMs;
  checkPositive("electionTimeoutMs", electionTimeoutMs);
  const { campaignDelayMs = 0 } = options;
  if (campaignDelayMs !== 0) checkPositive("campaignDelayMs", campaignDelayMs);
  if (!(stallToleranceMs >= 0 && stallToleranceMs < Infinity))
    throw new InvalidValueError("stallToleranceMs", stallToleranceMs, "a number from 0");
  checkPositive("snapshotIntervalEntries", snapshotIntervalEntries);
  const leaseMarginMs = options.leaseMarginMs ?? electionTimeoutMs / 10;
  if (!(leaseMarginMs > 0 && leaseMarginMs < electionTimeoutMs))
    throw new InvalidValueError("leaseMarginMs", leaseMarginMs, `above 0 and below ${electionTimeoutMs}`);
  const groupId = options.groupId ?? new Uint8Array(0);
  if (groupId.length > maxGroupBytes) throw new InvalidValueError("groupId", groupId, `at most ${maxGroupBytes} bytes`);
  if (options.uniqueGroupId === true && groupId.length < minUniqueBytes)
    throw new InvalidValueError("groupId", groupId, `at least ${minUniqueBytes} bytes with uniqueGroupId`);
  const { disk, random, clock, runFile = "wal/runs" } = options;
  const logger = options.logger ?? silentLogger;
  const metrics = options.metrics ?? silentMetrics;
  return {
    ...options,
    electionTimeoutMs,
    stallToleranceMs,
    campaignDelayMs,
    leaderWaitMs: Math.max(4 * electionTimeoutMs, stallToleranceMs + 3 * electionTimeoutMs) + campaignDelayMs,
    snapshotDirectory: options.snapshotDirectory ?? "snapshots",
    runFile,
    identityFile: host?.identityFile ?? `${runFile}-identity`,
    host,
    leaseReads: options.leaseReads ?? false,
    leaseMarginMs,
    snapshotIntervalEntries,
    groupId,
    forward: options.forward ?? true,
    logger,
    metrics,
    logStore: options.logStore ?? ((): LogStore => walLogStore({ disk, random, clock, groupId, logger, metrics })),
    limits: limitsFor(electionTimeoutMs, snapshotIntervalEntries, options.limits ?? {}),
  };
}
