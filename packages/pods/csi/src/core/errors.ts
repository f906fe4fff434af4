import { FabricError } from "@revoada/fabric";

/** A driver or volume cannot be used. The README lists the codes. */
export class CsiError extends FabricError {
  constructor(
    code: "CSI_DIRECTORY_UNUSABLE" | "CSI_FAILED" | "CSI_INVALID" | "CSI_NOT_FOUND" | "CSI_UNAVAILABLE",
    message: string,
  ) {
    super(code, message, { retryable: code === "CSI_UNAVAILABLE" });
  }
}
