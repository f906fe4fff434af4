/** The method behind `revoada backup`, for the daemon and the command line. */
import { defineStreamCommand, type StreamCommand } from "@revoada/service-kit";
import { auditFields, auditVerb, fieldOf } from "@revoada/utils";
import type { Backups } from "../backups.ts";
import type { FileAnswer } from "../core/types.ts";

/** A method of `Backups`, or `files`, with its argument. That method checks the order. */
export interface BackupCall {
  readonly verb: keyof Backups | "files";
  readonly order?: unknown;
}

/** Any number of `{ progress }` come first. Then follows one `{ result }`, or for `files` the source and the bytes. */
export type BackupAnswer = FileAnswer | { readonly result: unknown };

const verbs = [
  "status",
  "configure",
  "unconfigure",
  "create",
  "list",
  "verify",
  "restore",
  "delete",
  "cancel",
  "files",
] as const;
const auditOrder = auditFields("id", "ids", "namespace", "as", "historyOf", "claim", "action", "path");

export const backupCommand: StreamCommand<BackupCall, BackupAnswer> = defineStreamCommand<BackupCall, BackupAnswer>({
  name: "backup",
  input: (v) => v.strictObject({ verb: v.picklist(verbs), order: v.optional(v.unknown()) }),
  audit: {
    input: auditVerb("backup", (call) => auditOrder(fieldOf(call, "order"))),
    result: (last) => auditFields("id")(fieldOf(last, "result")),
  },
});
