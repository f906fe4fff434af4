import { FabricError, type ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";

/** A verb was called before `start` or after `shutdown`. */
export class FaceNotRunningError extends FabricError {
  constructor(face: string) {
    super("FACE_NOT_RUNNING", `face ${JSON.stringify(face)} is not running`, { retryable: true });
  }
}

/** The resource does not exist. */
export class FaceResourceNotFoundError extends FabricError {
  readonly ref: ResourceRef;

  constructor(ref: ResourceRef) {
    super("FACE_RESOURCE_NOT_FOUND", `${formatResourceRef(ref)} not found`);
    this.ref = ref;
  }
}

/** The resource has another revision than `ifRevision`, or others kept changing it while it was applied. */
export class FaceConflictError extends FabricError {
  readonly ref: ResourceRef;

  constructor(ref: ResourceRef, reason: string, options: { readonly retryable?: boolean } = {}) {
    super("FACE_CONFLICT", `${formatResourceRef(ref)}: ${reason}`, options);
    this.ref = ref;
  }
}

/** One body names one resource twice. */
export class FaceDuplicateResourceError extends FabricError {
  readonly ref: ResourceRef;

  constructor(ref: ResourceRef, source: string) {
    super("FACE_DUPLICATE_RESOURCE", `${source}: ${formatResourceRef(ref)} is given twice`);
    this.ref = ref;
  }
}

/** A page token is malformed, or belongs to another selector. */
export class FaceInvalidPageTokenError extends FabricError {
  constructor(reason: string) {
    super("FACE_INVALID_PAGE_TOKEN", `the page token ${reason}`);
  }
}

/** No node with a replica could be reached; nothing was written. */
export class FaceNoReplicaError extends FabricError {
  constructor(tried: number, options: { readonly cause?: unknown } = {}) {
    const what =
      tried === 0 ? "no node with a replica is known" : `none of ${tried} nodes with a replica could be reached`;
    const why = options.cause instanceof FabricError ? `: ${options.cause.message}` : "";
    super("FACE_NO_REPLICA", what + why, { ...options, retryable: true });
  }
}

/** This peer has as many streams open as the serving node allows. */
export class FaceBusyError extends FabricError {
  constructor(limit: number) {
    super("FACE_BUSY", `at most ${limit} streams of one peer at a time`, { retryable: true });
  }
}

/** The other node broke the face protocol. */
export class FaceProtocolError extends FabricError {
  constructor(reason: string, options: { readonly cause?: unknown } = {}) {
    super("FACE_PROTOCOL", `the other node broke the face protocol: ${reason}`, options);
  }
}

/** A verb failed for a reason that peers must not see. The log of the serving node has it. */
export class FaceInternalError extends FabricError {
  constructor() {
    super("FACE_INTERNAL", "the request failed; see the log of the node that served it");
  }
}

/** The answer to a write was lost: it may have taken effect, so it must not be repeated blindly. */
export class OutcomeUnknownError extends FabricError {
  constructor(what: string, options: { readonly cause?: unknown } = {}) {
    super("RAFT_OUTCOME_UNKNOWN", `the answer was lost, so the ${what} may or may not have taken effect`, options);
  }
}

/** An error of another process, with its code and message. */
export class CarriedError extends FabricError {}
