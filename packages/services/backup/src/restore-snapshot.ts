import type { Catalog, RestoreOptions, Revision } from "@revoada/fabric";
import { defineRecord } from "@revoada/service-kit";
import { bareFormat, encodeRecord, recordKey } from "@revoada/service-kit/internal";
import { compareBytes } from "@revoada/utils";
import { uuidOf } from "@revoada/workload/internal/controller";
import { adaptedKinds } from "./core/adaptation.ts";
import { adaptSnapshot } from "./core/snapshot-adaptation.ts";
import type { BackupState } from "./core/types.ts";
import type { BackupHost } from "./host.ts";
import { presentObjects, restoreTransform, survey } from "./restored-entries.ts";
import { scratchFile } from "./scratch.ts";
import { readBackupState } from "./store.ts";

/** A restore answers with its revision only, and may run on another node than its command. */
const notesRecord = defineRecord<readonly string[]>({
  service: "restore",
  key: "notes",
  format: bareFormat(),
  schema: (v) => v.array(v.string()),
});
const notesKey = recordKey(notesRecord);
const maxNotes = 200;

function scheduleOf({ settings }: BackupState): string {
  if (settings === undefined) return "not configured";
  return `${settings.schedule === undefined ? "unscheduled" : `"${settings.schedule}"`} to ${settings.location}`;
}

/** Without settings no health check fails, so nothing else would tell the operator that backups have stopped. */
function settingsNotes(present: BackupState, saved: BackupState): readonly string[] {
  const before = scheduleOf(present);
  const after = scheduleOf(saved);
  if (before === after) return [];
  return [`backups were ${before}, and are now ${after}, as in the snapshot: see revoada backup configure`];
}

/** Like `Catalog.restore`, but keeps what describes this cluster's machines, its network and the places of its volumes. Needs a replica. */
export async function restoreSnapshot(
  host: Pick<BackupHost, "catalog" | "directory" | "random" | "isOnLink">,
  chunks: AsyncIterable<Uint8Array>,
  options: Pick<RestoreOptions, "signal"> = {},
): Promise<Revision> {
  const { catalog, random, isOnLink = () => true } = host;
  await using file = await scratchFile(host);
  const surveyed = await survey(catalog, chunks, { file, kinds: adaptedKinds, signal: options.signal });
  const newUid = (): string => uuidOf(random.bytes(16));
  const adaptation = adaptSnapshot(surveyed.saved, await presentObjects(catalog), { isOnLink, newUid });
  const { kept, change } = adaptation;
  const notes = [...settingsNotes(await readBackupState(catalog), surveyed.backupState), ...adaptation.notes];
  const shown = notes.length > maxNotes ? [...notes.slice(0, maxNotes), `and ${notes.length - maxNotes} more`] : notes;
  const transform = await restoreTransform(catalog, surveyed, {
    kept,
    change,
    keptEntries: notes.length === 0 ? [] : [encodeRecord(notesRecord, shown)],
    drops: (key) => compareBytes(key, notesKey) === 0,
  });
  return await catalog.restore(surveyed.chunks, { ...options, transform });
}

/** What the last {@link restoreSnapshot} has left out or changed, and what the operator should do about it. */
export async function readSnapshotNotes(catalog: Catalog): Promise<readonly string[]> {
  return (await notesRecord.get({ catalog })) ?? [];
}
