import { FabricError, type ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";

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

/** A verb failed for a reason that peers must not see. The log of the serving node has it. */
export class FaceInternalError extends FabricError {
  constructor() {
    super("FACE_INTERNAL", "the request failed; see the log of the node that served it");
  }
}
