import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { loadIdentity } from "@revoada/attest-blake3/internal";
import { systemClock } from "@revoada/fabric/node";
import { messageOf } from "@revoada/utils";
import { readFormerIds, readNodeFile } from "../data-directory/data-directory.ts";
import type { DataPaths } from "../data-directory/paths.ts";

/** Adds a command to the audit files of a stopped node, if it has any. The caller holds the directory's lock. A failure is only a process warning. */
export async function auditOffline(paths: DataPaths, verb: string, resource?: string): Promise<void> {
  if (!existsSync(paths.audit)) return;
  try {
    // The log of a node that has left and deleted its key ends with the leave.
    if (!existsSync(paths.key) && (await readNodeFile(paths))?.left === true) return;
    const { uid } = await stat(paths.audit);
    // The node could not read the files that another user writes.
    if (uid !== (process.geteuid?.() ?? uid)) throw new Error(`${paths.audit} belongs to user ${uid}`);
    const { identity: key } = await loadIdentity(paths.key);
    const formerKeys = await readFormerIds(paths);
    if (key.id !== (await readNodeFile(paths))?.node) throw new Error(`${paths.key} is not the node's key`);
    const { openFileLog } = await import("./file-log.ts");
    // The configured size is unknown here, so nothing is deleted.
    const log = openFileLog(paths.audit, { key, formerKeys, clock: systemClock(), maxBytes: Number.MAX_SAFE_INTEGER });
    log.auditor("control").record({ caller: "local", verb, resource, outcome: "ok" });
    const isStored = await log.flush(5000);
    await log[Symbol.asyncDispose]();
    if (!isStored) throw new Error(log.status().error ?? "the disk is too slow");
  } catch (error) {
    process.emitWarning(`${verb} is missing from the audit log: ${messageOf(error)}`);
  }
}
