import { FabricError, isFabricError } from "@revoada/fabric";

/** The gRPC status codes in use, with the HTTP status that the JSON gateway gives them. */
export const statusCodes = {
  Canceled: { grpc: 1, http: 408 },
  Unknown: { grpc: 2, http: 500 },
  InvalidArgument: { grpc: 3, http: 400 },
  DeadlineExceeded: { grpc: 4, http: 504 },
  NotFound: { grpc: 5, http: 404 },
  PermissionDenied: { grpc: 7, http: 403 },
  ResourceExhausted: { grpc: 8, http: 429 },
  FailedPrecondition: { grpc: 9, http: 400 },
  OutOfRange: { grpc: 11, http: 400 },
  Unimplemented: { grpc: 12, http: 501 },
  Internal: { grpc: 13, http: 500 },
  Unavailable: { grpc: 14, http: 503 },
  Unauthenticated: { grpc: 16, http: 401 },
} as const;

type Status = keyof typeof statusCodes;

/** The failure of a call, as its client sees it. */
export class StatusError extends FabricError {
  readonly status: Status;

  constructor(status: Status, message: string) {
    super("ETCD_CALL_FAILED", message);
    this.status = status;
  }
}

/** Clients recognize these by their exact text. */
const known = {
  emptyKey: ["InvalidArgument", "key is not provided"],
  keyNotFound: ["InvalidArgument", "key not found"],
  valueProvided: ["InvalidArgument", "value is provided"],
  leaseProvided: ["InvalidArgument", "lease is provided"],
  tooManyOperations: ["InvalidArgument", "too many operations in txn request"],
  duplicateKey: ["InvalidArgument", "duplicate key given in txn request"],
  invalidSort: ["InvalidArgument", "invalid sort option"],
  tooLarge: ["InvalidArgument", "request is too large"],
  compacted: ["OutOfRange", "mvcc: required revision has been compacted"],
  futureRevision: ["OutOfRange", "mvcc: required revision is a future revision"],
  noSpace: ["ResourceExhausted", "mvcc: database space exceeded"],
  tooManyRequests: ["ResourceExhausted", "too many requests"],
  leaseNotFound: ["NotFound", "requested lease not found"],
  leaseExists: ["FailedPrecondition", "lease already exists"],
  leaseTooLong: ["OutOfRange", "too large lease TTL"],
  noCredential: ["InvalidArgument", "user name is empty"],
  wrongPassword: ["InvalidArgument", "authentication failed, invalid user ID or password"],
  invalidCredential: ["Unauthenticated", "invalid auth token"],
  authDisabled: ["FailedPrecondition", "authentication is not enabled"],
  denied: ["PermissionDenied", "permission denied"],
  canceled: ["Canceled", "request canceled"],
  noLeader: ["Unavailable", "no leader"],
  stopped: ["Unavailable", "server stopped"],
  timeout: ["Unavailable", "request timed out"],
} as const;

type Known = keyof typeof known;

/** etcd's own errors. Each is one object, so they can be compared by identity. */
export const errors = Object.fromEntries(
  Object.entries(known).map(([name, [status, text]]) => [name, new StatusError(status, `etcdserver: ${text}`)]),
) as Readonly<Record<Known, StatusError>>;

const byCode: Readonly<Record<string, Known>> = {
  CATALOG_COMPACTED: "compacted",
  CATALOG_FUTURE_REVISION: "futureRevision",
  CATALOG_LEASE_NOT_FOUND: "leaseNotFound",
  CATALOG_LEASE_EXISTS: "leaseExists",
  CATALOG_KEY_NOT_FOUND: "keyNotFound",
  CATALOG_QUOTA_EXCEEDED: "noSpace",
  CATALOG_NO_SPACE: "noSpace",
  CATALOG_SPACE_BUSY: "tooManyRequests",
  CATALOG_READ_ONLY: "noLeader",
  CATALOG_NO_REPLICA: "noLeader",
  CATALOG_STORE_BACKPRESSURE: "tooManyRequests",
  RAFT_BACKPRESSURE: "tooManyRequests",
  RAFT_LAGGING: "timeout",
  RAFT_NO_QUORUM: "noLeader",
  RAFT_NOT_LEADER: "noLeader",
  RAFT_STOPPED: "stopped",
  RAFT_TOO_LARGE: "tooLarge",
  // Clients take "no leader" to mean that nothing was written. A timeout is etcd's word for a write that may still happen.
  RAFT_OUTCOME_UNKNOWN: "timeout",
};

/** Translates an error of the cluster. One that etcd does not have keeps its own message. */
export function statusOf(error: unknown): StatusError {
  if (error instanceof StatusError) return error;
  if (!isFabricError(error)) return new StatusError("Unknown", "revoada: internal error; see the node's log");
  // The connection to the replica is open, but slow.
  if (error.code === "CATALOG_NO_REPLICA" && isFabricError(error.cause, "TRANSPORT_TIMEOUT", "TRANSPORT_BACKPRESSURE"))
    return errors.timeout;
  const name = byCode[error.code];
  if (name !== undefined) return errors[name];
  const message = `revoada: ${error.message} (${error.code})`;
  if (error.code === "CATALOG_LEASE_LIMIT") return new StatusError("ResourceExhausted", message);
  if (error.code === "CATALOG_TOO_LARGE" || error.code === "CATALOG_INVALID_TRANSACTION")
    return new StatusError("InvalidArgument", message);
  return new StatusError(error.retryable ? "Unavailable" : "Unknown", message);
}
