import { FabricError } from "@revoada/fabric";

/** A step of the demonstration failed or timed out. */
export class DemonstrationError extends FabricError {
  constructor(message: string, options: { readonly cause?: unknown } = {}) {
    super("DEMONSTRATION_FAILED", message, options);
  }
}
