import { FabricError } from "@revoada/fabric";

/** The codes of a {@link VolumeError}. */
export type VolumeErrorCode =
  | "VOLUME_NOT_FOUND"
  | "VOLUME_BUSY"
  | "VOLUME_REFUSED"
  | "VOLUME_COPY_FAILED"
  | "VOLUME_DAMAGED"
  | "VOLUME_INTERRUPTED";

/** A volume cannot be mounted, moved or replaced. */
export class VolumeError extends FabricError {
  constructor(code: VolumeErrorCode, message: string) {
    super(code, message, { retryable: code === "VOLUME_BUSY" || code === "VOLUME_INTERRUPTED" });
  }
}
