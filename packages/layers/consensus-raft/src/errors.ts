import { FabricError, type NodeId, type StoreId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { messageOf } from "@revoada/utils";

/** This replica does not lead. Nothing was appended. */
export class RaftNotLeaderError extends FabricError {
  /** The leader, if known. */
  readonly leader: NodeId | undefined;

  constructor(leader: NodeId | undefined) {
    super(
      "RAFT_NOT_LEADER",
      `this replica is not the leader, ${leader === undefined ? "and none is known" : `${shortId(leader)} is`}`,
      {
        retryable: true,
      },
    );
    this.leader = leader;
  }
}

/** The part of an error message that names a slow disk. Empty if the disk is not slow. */
export function slowDiskNote(slowSyncMs: number | undefined): string {
  return slowSyncMs === undefined ? "" : ` (the disk is slow: a sync of the log has taken ${slowSyncMs} ms)`;
}

/** No leader with a quorum was found in time. Nothing was appended. */
export class RaftNoQuorumError extends FabricError {
  /** `awaitedIndex` is the index that the leader gave for a read, if this replica has not applied it. */
  constructor(what: string, waitedMs: number | undefined, awaitedIndex?: number, slowSyncMs?: number) {
    const within = waitedMs === undefined ? "in time" : `within ${Math.round(waitedMs)} ms`;
    const cause =
      awaitedIndex === undefined
        ? `no leader took the ${what}`
        : `this replica did not catch up to index ${awaitedIndex}`;
    super("RAFT_NO_QUORUM", `${cause} ${within}${slowDiskNote(slowSyncMs)}`, { retryable: true });
  }
}

/** A queue is full. Nothing was appended. */
export class RaftBackpressureError extends FabricError {
  constructor(what: string) {
    super("RAFT_BACKPRESSURE", `busy, try again: ${what} are waiting`, { retryable: true });
  }
}

/** The encoded command is larger than one entry may be. Nothing was appended. */
export class RaftTooLargeError extends FabricError {
  readonly bytes: number;
  /** Undefined if it is another replica's. */
  readonly limit: number | undefined;

  constructor(bytes: number, limit: number | undefined) {
    super(
      "RAFT_TOO_LARGE",
      `a command of ${bytes} bytes, ${limit === undefined ? "more than the leader takes" : `at most ${limit}`}`,
    );
    this.bytes = bytes;
    this.limit = limit;
  }
}

/** The command could not be encoded, or the leader could not decode it. Nothing was appended. */
export class RaftBadCommandError extends FabricError {
  constructor(why: string, cause?: unknown) {
    super("RAFT_BAD_COMMAND", `invalid command: ${why}`, { cause });
  }
}

/** The replica is not running: not started, shut down, or stopped by what `cause` says. Nothing was appended. */
export class RaftStoppedError extends FabricError {
  constructor(cause?: unknown) {
    const why = cause instanceof Error ? `: ${cause.message}` : "";
    super("RAFT_STOPPED", `the replica is not running${why}`, { cause });
  }
}

/** The command was appended, or may have been, and may still commit. */
export class RaftOutcomeUnknownError extends FabricError {
  constructor(why: string, cause?: unknown) {
    super("RAFT_OUTCOME_UNKNOWN", `the command may or may not have taken effect: ${why}`, { cause });
  }
}

/** Leadership was not transferred; the leader stays. */
export class RaftTransferFailedError extends FabricError {
  constructor(to: NodeId, why: string) {
    super("RAFT_TRANSFER_FAILED", `failed to transfer leadership to ${shortId(to)}: ${why}`, { retryable: true });
  }
}

/** Another change of voters is in progress, or the leader has not settled yet. */
export class RaftChangeInProgressError extends FabricError {
  constructor() {
    super("RAFT_CHANGE_IN_PROGRESS", "another change of the configuration is under way", { retryable: true });
  }
}

/** The log of the only voter is corrupt, so that no peer can repair it. */
export class RaftLogCorruptError extends FabricError {
  constructor() {
    super(
      "RAFT_LOG_CORRUPT",
      "the log is corrupt, and no other voter can repair it: `revoada wal repair` shows what can be kept",
    );
  }
}

/** The leader lacks an entry that this replica has committed. The replica has stopped and keeps its log. */
export class RaftLogForkedError extends FabricError {
  constructor(leader: NodeId, index: number) {
    super(
      "RAFT_LOG_FORKED",
      `the logs have forked: entry ${index} is committed here, and the leader ${shortId(leader)} has another. Was a voter restored from a copy?`,
    );
  }
}

/** A replica has founded or joined another group. Nothing was appended. */
export class RaftOtherGroupError extends FabricError {
  readonly replica: NodeId;

  /** `addedBy` is the leader that has added it all the same. */
  constructor(replica: NodeId, addedBy?: NodeId) {
    const expected = addedBy === undefined ? "" : ` than ${shortId(addedBy)}, which has added it`;
    super(
      "RAFT_OTHER_GROUP",
      `replica ${shortId(replica)} belongs to another group${expected}. To join, it needs an empty log, an empty state and no \`bootstrap\``,
    );
    this.replica = replica;
  }
}

/** The voters of a change would have no majority without new ones that do not answer. Nothing was appended. */
export class RaftVotersUnreachableError extends FabricError {
  constructor(silent: readonly NodeId[]) {
    super(
      "RAFT_VOTERS_UNREACHABLE",
      `the new voters would have no majority, because ${silent.map((id) => shortId(id)).join(", ")} did not answer from the given store`,
      { retryable: true },
    );
  }
}

/** After a failure, the reopened log belongs to another store: the disk was replaced or unmounted. */
export class RaftOtherStoreError extends FabricError {
  constructor(own: StoreId, found: StoreId) {
    super(
      "RAFT_OTHER_STORE",
      `the reopened log belongs to store ${found}, expected ${own}: is the right disk mounted?`,
      {
        retryable: true,
      },
    );
  }
}

/** Entries between the machine's state and the start of the log are missing, and no other voter can send them. */
export class RaftMachineBehindError extends FabricError {
  constructor(machineIndex: number, baseIndex: number) {
    super(
      "RAFT_MACHINE_BEHIND",
      `the state machine is at index ${machineIndex}, but the log begins after ${baseIndex}, and no other voter has the entries between`,
    );
  }
}

/** The newest snapshot is corrupt, and the log does not continue from an older one. */
export class RaftSnapshotDamagedError extends FabricError {
  constructor(path: string, fallbackIndex: number, baseIndex: number) {
    super(
      "RAFT_SNAPSHOT_DAMAGED",
      `${path} is corrupt, and the log begins after ${baseIndex}, so the state at ${fallbackIndex} cannot be continued: ` +
        "restore the file from a copy, or let the replica join again with an empty store",
    );
  }
}

/** The log has a command of a newer release. The replica stops instead of skipping it. */
export class RaftNewerCommandError extends FabricError {
  constructor(what: string) {
    super("RAFT_NEWER_COMMAND", `${what} was written by a later release`);
  }
}

/** The session was closed or has expired. The command was not applied. */
export class RaftSessionExpiredError extends FabricError {
  readonly session: number;

  constructor(session: number) {
    super("RAFT_SESSION_EXPIRED", `session ${session} has expired or was closed`);
    this.session = session;
  }
}

/** A sequence number below what its client has acknowledged, or too far above: this command was not applied now. */
export class RaftSessionSequenceError extends FabricError {
  constructor(session: number, sequence: number, why: string) {
    super("RAFT_SESSION_SEQUENCE", `sequence ${sequence} of session ${session} ${why}`);
  }
}

/** The command was applied, once; its result was too large to be kept for this repeat, or could not be encoded. */
export class RaftResultNotKeptError extends FabricError {
  constructor(session: number, sequence: number) {
    super("RAFT_RESULT_NOT_KEPT", `sequence ${sequence} of session ${session} was applied and its result is not kept`);
  }
}

/** The state machine threw, so that its state may differ from the log: the replica stops. */
export class RaftMachineFailedError extends FabricError {
  constructor(what: string, cause: unknown) {
    super("RAFT_MACHINE_FAILED", `the machine failed to ${what}: ${messageOf(cause)}`, { cause });
  }
}

/** A peer addressed a group that is not running on this host. The request had no effect. */
export class RaftUnknownGroupError extends FabricError {
  constructor(groupId: string) {
    super("RAFT_UNKNOWN_GROUP", `this host has no replica of group ${groupId}`, { retryable: true });
  }
}

/** The host runs a replica of this group already. */
export class RaftDuplicateGroupError extends FabricError {
  constructor(groupId: string) {
    super("RAFT_DUPLICATE_GROUP", `this host already runs group ${groupId}: shut it down first`);
  }
}

/** A frame is malformed. */
export class RaftBadFrameError extends FabricError {
  constructor(what: string) {
    super("RAFT_BAD_FRAME", what);
  }
}

/** A snapshot file or stream fails its check. */
export class RaftBadSnapshotError extends FabricError {
  constructor(what: string) {
    super("RAFT_BAD_SNAPSHOT", what);
  }
}
