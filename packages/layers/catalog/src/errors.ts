import { FabricError } from "@revoada/fabric";

/** The cluster is still forming and rejects writes. Retryable. */
export class CatalogReadOnlyError extends FabricError {
  constructor() {
    super("CATALOG_READ_ONLY", "the cluster is still forming: start the other nodes", { retryable: true });
  }
}

/** A value, a key, a transaction or its results are beyond the limits. */
export class CatalogTooLargeError extends FabricError {
  constructor(message: string) {
    super("CATALOG_TOO_LARGE", message);
  }
}

/** A transaction writes a key twice or has an empty key. */
export class CatalogInvalidTransactionError extends FabricError {
  constructor(message: string) {
    super("CATALOG_INVALID_TRANSACTION", message);
  }
}

/** The requested revision was compacted. */
export class CatalogCompactedError extends FabricError {
  readonly revision: number;
  readonly compactedRevision: number;

  constructor(revision: number, compactedRevision: number) {
    super("CATALOG_COMPACTED", `revision ${revision} was compacted, the oldest kept is ${compactedRevision}`);
    this.revision = revision;
    this.compactedRevision = compactedRevision;
  }
}

/** This replica has not reached the requested revision. Retryable. */
export class CatalogFutureRevisionError extends FabricError {
  readonly revision: number;
  readonly newest: number;

  constructor(revision: number, newest: number) {
    super("CATALOG_FUTURE_REVISION", `revision ${revision} is ahead of the newest one, ${newest}`, { retryable: true });
    this.revision = revision;
    this.newest = newest;
  }
}

/** The lease has ended or never existed. */
export class CatalogLeaseNotFoundError extends FabricError {
  constructor(message: string) {
    super("CATALOG_LEASE_NOT_FOUND", message);
  }
}

/** The number of leases, the keys of a lease or its TTL exceed the limits. */
export class CatalogLeaseLimitError extends FabricError {
  constructor(message: string) {
    super("CATALOG_LEASE_LIMIT", message);
  }
}

/** Another lease holds the duty. Retryable. */
export class CatalogDutyHeldError extends FabricError {
  constructor(message: string) {
    super("CATALOG_DUTY_HELD", message, { retryable: true });
  }
}

/** The write's fencing token is stale. Nothing was written. */
export class CatalogFencedError extends FabricError {
  constructor(message: string) {
    super("CATALOG_FENCED", message);
  }
}

/** The lease has expired, but its expiry is not committed yet. Retryable. */
export class LeaseUndecidedError extends FabricError {
  constructor(id: number | string) {
    super("RAFT_NO_QUORUM", `the expiry of lease ${id} is being committed`, { retryable: true });
  }
}

/** A lease request reached a node that is not the leader. Retryable. */
export class LeaseNotLeaderError extends FabricError {
  constructor(message = "only the leader renews leases") {
    super("RAFT_NOT_LEADER", message, { retryable: true });
  }
}

/** A command is malformed or out of sequence. */
export class CatalogInvalidCommandError extends FabricError {
  constructor(message: string) {
    super("CATALOG_INVALID_COMMAND", message);
  }
}

/** The result of a command is malformed or of the wrong type. */
export class CatalogInvalidResultError extends FabricError {
  constructor(message: string) {
    super("CATALOG_INVALID_RESULT", message);
  }
}

/** Another restore has begun since; this one changed nothing. */
export class CatalogRestoreSupersededError extends FabricError {
  constructor() {
    super("CATALOG_RESTORE_SUPERSEDED", "superseded by another restore");
  }
}

/** The reason given for a file that is not a snapshot. */
export const noSnapshot = "this is not a snapshot";

/** A snapshot is truncated, corrupt or of another format. Nothing was restored. */
export class CatalogSnapshotInvalidError extends FabricError {
  constructor(reason: string, options: { readonly cause?: unknown } = {}) {
    super("CATALOG_SNAPSHOT_INVALID", reason === noSnapshot ? reason : `the snapshot is damaged: ${reason}`, options);
  }
}

/** A store or snapshot that a newer release wrote. */
export class CatalogNewerFormatError extends FabricError {
  readonly found: number;
  readonly known: number;

  constructor(what: string, found: number, known: number) {
    super("CATALOG_NEWER_FORMAT", `${what} has format ${found}, this release knows formats up to ${known}`);
    this.found = found;
    this.known = known;
  }
}

/** The store fails a checksum, or the file is not a store. */
export class CatalogStoreCorruptError extends FabricError {
  constructor(message: string, options: { readonly cause?: unknown } = {}) {
    super("CATALOG_STORE_CORRUPT", message, options);
  }
}

/**
 * A flush failed. If retryable, the previous state is intact and the next flush writes everything. Otherwise the writer
 * thread has exited and the store must be reopened.
 */
export class CatalogStoreFailedError extends FabricError {
  constructor(message: string, options: { readonly cause?: unknown; readonly retryable?: boolean } = {}) {
    super("CATALOG_STORE_FAILED", message, options);
  }
}

/** Too much data is waiting to be flushed. Retryable. */
export class CatalogStoreBackpressureError extends FabricError {
  constructor(waitingBytes: number, limitBytes: number) {
    super("CATALOG_STORE_BACKPRESSURE", `${waitingBytes} bytes wait to be flushed, more than ${limitBytes}`, {
      retryable: true,
    });
  }
}

/** The store or the view was closed. */
export class CatalogStoreClosedError extends FabricError {
  constructor(what: "store" | "view" | "transaction" | "replacement") {
    super("CATALOG_STORE_CLOSED", `the ${what} is closed`);
  }
}

/** No replica could be reached. The request had no effect. Retryable. */
export class CatalogNoReplicaError extends FabricError {
  constructor(message: string, options: { readonly cause?: unknown } = {}) {
    super("CATALOG_NO_REPLICA", message, { ...options, retryable: true });
  }
}

/** A peer violated the catalog protocol. */
export class CatalogProtocolError extends FabricError {
  constructor(reason: string) {
    super("CATALOG_PROTOCOL", `invalid message of the catalog protocol: ${reason}`);
  }
}

/** The answer to a write was lost. It may have taken effect, so it must not be repeated blindly. */
export class CatalogOutcomeUnknownError extends FabricError {
  constructor(what: string, options: { readonly cause?: unknown } = {}) {
    super("RAFT_OUTCOME_UNKNOWN", `the response was lost, so the ${what} may or may not have taken effect`, options);
  }
}

/** A peer's request failed; the serving node logs the cause. Retryable. */
export class CatalogInternalError extends FabricError {
  constructor() {
    super("CATALOG_INTERNAL", "the request failed; see the log of the node that served it", { retryable: true });
  }
}

/** A member may run a release that would stop at a command for a key space. Retryable. */
export class SpacesUnsupportedError extends FabricError {
  constructor(options: { readonly cause?: unknown } = {}) {
    const message =
      "not every member is known to run a release with these key spaces: upgrade all nodes, and start or remove those that are down";
    super("CATALOG_SPACES_UNSUPPORTED", message, { ...options, retryable: true });
  }
}

/** A write to a key space waited too long for earlier work, and has changed nothing. Retryable. */
export class SpaceBusyError extends FabricError {
  constructor() {
    super("CATALOG_SPACE_BUSY", "the key space is busy with earlier deletions or an upgrade: try again", {
      retryable: true,
    });
  }
}

/** A write was refused to keep room for deletions and compactions. */
export class CatalogNoSpaceError extends FabricError {
  constructor() {
    super("CATALOG_NO_SPACE", "no space is left for the cluster's data; delete some, or see: revoada health", {
      retryable: true,
    });
  }
}
