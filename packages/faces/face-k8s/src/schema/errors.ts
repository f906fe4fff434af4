import { FabricError } from "@revoada/fabric";

/** A body cannot be decoded as its kind; sent as a 400. */
export class BodyInvalidError extends FabricError {
  constructor(message: string, options: { readonly cause?: unknown } = {}) {
    super("K8S_BODY_INVALID", message, options);
  }
}
