import type { AuditSink } from "@revoada/audit";
import { InvalidValueError } from "@revoada/fabric";
import { refuseUnknown } from "@revoada/utils";

/** A node's audit log. */
export interface AuditOptions {
  /** `file`, the default, writes to `audit` in the data directory; `ring` keeps the newest records in memory. */
  readonly sink?: "none" | "ring" | "file" | AuditSink | undefined;
  /** How much a built-in sink keeps, at least 1 MiB. Default: 64 MiB of files, or a ring of 1 MiB. */
  readonly maxBytes?: number | undefined;
}

export function checkAuditOptions(options: AuditOptions): void {
  if (typeof options !== "object") throw new InvalidValueError("audit", options, "an object such as { sink }");
  refuseUnknown("audit", options, ["sink", "maxBytes"]);
  const { sink = "file", maxBytes } = options;
  const hasSize = sink === "file" || sink === "ring";
  if (!hasSize && sink !== "none" && typeof (sink as AuditSink | null)?.append !== "function")
    throw new InvalidValueError("audit.sink", sink, "none, ring, file, or an object with the method append");
  if (maxBytes === undefined) return;
  if (!hasSize) throw new InvalidValueError("audit.maxBytes", maxBytes, "no size unless the sink is file or ring");
  if (!Number.isSafeInteger(maxBytes) || maxBytes < 2 ** 20)
    throw new InvalidValueError("audit.maxBytes", maxBytes, "at least 1 MiB");
}
