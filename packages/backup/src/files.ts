/** Lists and fetches the files of one volume of a backup. It takes no lock. */
import type { Call } from "./calls.ts";
import { isUnsound, volumePart } from "./core/manifest.ts";
import type { BackupFileOrder, FileSource } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { openBackup } from "./opened-backup.ts";

/** Emits the {@link FileSource}, and then bytes. */
export async function readFiles(job: Job, order: BackupFileOrder, { emit }: Call): Promise<void> {
  const { readArchiveFiles, clusterId, nodeName } = job.host;
  if (readArchiveFiles === undefined) throw new BackupError("BACKUP_REFUSED", `node ${nodeName} runs no workloads`);
  const { id, claim, path, action } = order;
  const backup = await openBackup(job, id, clusterId, (name) => name === claim);
  const { summary, manifest } = backup;
  const volume = manifest.volumes.find(({ name }) => name === claim);
  if (volume?.copy === undefined) {
    const held = manifest.volumes.flatMap(({ name, copy }) => (copy === undefined ? [] : name)).join(", ");
    const why = volume?.excluded ?? volume?.error ?? `it has ${held || "no volumes"}`;
    throw new BackupError("BACKUP_NOT_FOUND", `backup ${summary.id} lacks the claim ${claim}: ${why}`);
  }
  const unsound = `warning: volume ${claim} was not frozen; only files at rest, such as a dump, are sound`;
  const notes = [...backup.notes, ...(isUnsound(volume) ? [unsound] : [])];
  await emit?.({ source: { id: summary.id, startedMs: summary.startedMs, notes } satisfies FileSource });
  for await (const bytes of readArchiveFiles(() => backup.read(volumePart(volume)), { path, action }))
    await emit?.(bytes);
}
