import { FabricError } from "@revoada/fabric";

type Code = "REBOOT_BUSY" | "REBOOT_REFUSED" | "REBOOT_NEEDS_CONSENT" | "REBOOT_NO_RUN";

export class RebootError extends FabricError {
  constructor(code: Code, message: string) {
    super(code, message, { retryable: code === "REBOOT_BUSY" });
  }
}
