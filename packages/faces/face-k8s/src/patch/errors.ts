import { FabricError } from "@revoada/fabric";

/** A patch is malformed or cannot be applied. */
export class PatchInvalidError extends FabricError {
  /** 400 for a malformed patch, 422 for an inapplicable one, and 500 where Kubernetes returns that. */
  readonly httpStatus: 400 | 422 | 500;

  constructor(message: string, httpStatus: 400 | 422 | 500) {
    super("K8S_PATCH_INVALID", message);
    this.httpStatus = httpStatus;
  }
}
