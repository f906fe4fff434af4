/** Lists and fetches the files of one volume or path of a backup. It takes no lock. */
import type { Call } from "./calls.ts";
import { isPathName, normalName, onNode } from "./core/data-names.ts";
import { isUnsound, type Manifest, unsoundNote, type VolumeEntry, volumePart } from "./core/manifest.ts";
import { namedPath } from "./core/paths/restore-plan.ts";
import type { BackupFileOrder, FileSource } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { openBackup } from "./opened-backup.ts";

function namedClaim({ volumes }: Manifest, id: string, claim: string): VolumeEntry {
  const volume = volumes.find(({ name }) => name === claim);
  if (volume?.copy !== undefined) return volume;
  const held = volumes.flatMap(({ name, copy }) => (copy === undefined ? [] : name)).join(", ");
  const why = volume?.excluded ?? volume?.error ?? `it has ${held || "no volumes"}`;
  throw new BackupError("BACKUP_NOT_FOUND", `backup ${id} lacks the claim ${claim}: ${why}`);
}

/** Emits the {@link FileSource}, and then bytes. */
export async function readFiles(job: Job, order: BackupFileOrder, { emit }: Call): Promise<void> {
  const { readArchiveFiles, clusterId, nodeName } = job.host;
  if (readArchiveFiles === undefined) throw new BackupError("BACKUP_REFUSED", `node ${nodeName} runs no workloads`);
  const { id, path, action } = order;
  const claim = normalName(order.claim);
  const backup = await openBackup(job, id, clusterId, (name) => name === onNode(claim, name.split(":")[0]));
  const { summary, manifest } = backup;
  const volume = (isPathName(claim) ? namedPath : namedClaim)(manifest, summary.id, claim);
  const notes = [...backup.notes, ...(isUnsound(volume) ? [unsoundNote(volume)] : [])];
  await emit?.({ source: { id: summary.id, startedMs: summary.startedMs, notes } satisfies FileSource });
  for await (const bytes of readArchiveFiles(() => backup.read(volumePart(volume)), { path, action }))
    await emit?.(bytes);
}
