import { FabricError } from "@revoada/fabric";

type Code = "NOTIFY_INVALID" | "NOTIFY_NOT_FOUND" | "NOTIFY_BUSY" | "NOTIFY_UNDELIVERED" | "NOTIFY_REJECTED";

/** It never has a cause: those of the network and of parsers may quote a URL. */
export class NotifyError extends FabricError {
  /** Present if a target asked for fewer requests. Zero if it named no time. */
  readonly retryAfterMs: number | undefined;

  constructor(code: Code, message: string, retryAfterMs?: number) {
    super(code, message, { retryable: code === "NOTIFY_BUSY" || code === "NOTIFY_UNDELIVERED" });
    this.retryAfterMs = retryAfterMs;
  }
}

export function retryAfterOf(error: unknown): number | undefined {
  return error instanceof NotifyError ? error.retryAfterMs : undefined;
}
