import { FabricError } from "@revoada/fabric";

type Code = "HTTPS_INVALID" | "HTTPS_OFF" | "HTTPS_NO_MASTER" | "HTTPS_NO_LEGO" | "HTTPS_FAILED";

export class HttpsError extends FabricError {
  constructor(code: Code, message: string) {
    super(code, message, { retryable: code === "HTTPS_NO_MASTER" });
  }
}
