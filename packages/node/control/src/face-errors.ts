import { FabricError, type ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";

/** A verb was called before `start` or after `shutdown`. */
export class FaceNotRunningError extends FabricError {
  constructor(face: string) {
    super("FACE_NOT_RUNNING", `face ${JSON.stringify(face)} is not running`, { retryable: true });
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

/** The other node broke the face protocol. */
export class FaceProtocolError extends FabricError {
  constructor(reason: string, options: { readonly cause?: unknown } = {}) {
    super("FACE_PROTOCOL", `the other node broke the face protocol: ${reason}`, options);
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
