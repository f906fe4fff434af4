import { snapshotOf, type StoredBackup } from "./core/listing.ts";
import { gapsOf, type Manifest, manifestFile, type Part, partsOf, reportOf } from "./core/manifest.ts";
import type { BackupOrder, BackupReport, BackupSummary } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import type { Program } from "./program.ts";
import { readBackupState } from "./store.ts";

export interface OpenedBackup {
  readonly summary: BackupSummary;
  readonly manifest: Manifest;
  /** The later backups that `latest` has passed over. */
  readonly notes: readonly string[];
  /** Throws `BACKUP_DAMAGED` instead of ending early. */
  read(part: Part): AsyncIterable<Uint8Array>;
}

function choose(all: readonly StoredBackup[], id: string, preferredCluster: string | undefined): StoredBackup {
  const matches = all.filter(({ summary }) => (id === "latest" ? summary.state === "whole" : summary.id === id));
  const own = matches.findLast(({ summary }) => summary.cluster === preferredCluster);
  const chosen = own ?? matches.at(-1);
  if (chosen === undefined) {
    const what = id === "latest" ? "whole backup" : `backup ${id}`;
    throw new BackupError("BACKUP_NOT_FOUND", `the repository has no ${what}; see revoada backup list`);
  }
  if (own === undefined && matches.some(({ summary }) => summary.cluster !== chosen.summary.cluster))
    throw new BackupError("BACKUP_REFUSED", "the repository has backups of several clusters; name one by its id");
  return chosen;
}

/** Finds a backup and reads its manifest. */
export async function openBackup(
  job: Job,
  id: string,
  preferredCluster?: string,
  _wants?: (name: string) => boolean,
): Promise<OpenedBackup> {
  job.begin("opening the repository");
  const all = await job.restic.list();
  const { summary, snapshots } = choose(all, id, preferredCluster);
  const later = all
    .map((one) => one.summary)
    .filter((one) => id === "latest" && one.cluster === summary.cluster && one.startedMs > summary.startedMs);
  const notes = later.map((one) => `the later backup ${one.id} is ${one.state}`);
  const damaged = (why: string): Error => new BackupError("BACKUP_DAMAGED", `backup ${summary.id} ${why}`);
  const reader = (file: string): Program => {
    const snapshot = snapshotOf(snapshots, file);
    if (snapshot === undefined) throw damaged(`is incomplete: it lacks ${file}`);
    return job.restic.reader(snapshot);
  };
  await using program = reader(manifestFile);
  const text = await program.finish();
  // The parser's own error would quote the keys.
  if (!/^\{"version":\d+,[^]*\}$/.test(text)) throw damaged("has no readable manifest");
  const manifest = JSON.parse(text) as Manifest;
  if (manifest.version !== 1)
    throw new BackupError("BACKUP_REFUSED", `backup ${summary.id} is from a newer release; upgrade this node`);
  async function* read({ file, step, bytes }: Part): AsyncGenerator<Uint8Array> {
    if (bytes === 0) return;
    const count = job.begin(step, bytes);
    await using dump = reader(file);
    let seen = 0;
    for await (const chunk of dump.output()) {
      seen += chunk.length;
      count(chunk.length);
      yield chunk;
    }
    if (seen !== bytes) throw damaged(`is damaged: ${file} has ${seen} of ${bytes} bytes`);
  }
  return { summary, manifest, notes, read };
}

/** Reads every byte that a restore would. */
export async function verifyBackup(job: Job, { id, repository }: BackupOrder): Promise<BackupReport> {
  // If files of the last backup are gone, an earlier one must not pass in its place.
  const { success } = id === "latest" && repository === undefined ? await readBackupState(job.host.catalog) : {};
  const backup = await openBackup(job, success?.id ?? id, job.host.clusterId);
  const { summary, manifest } = backup;
  for (const part of partsOf(manifest)) for await (const _ of backup.read(part));
  if (summary.state === "whole") return reportOf(summary, manifest, backup.notes);
  throw new BackupError("BACKUP_PARTIAL", `backup ${summary.id} is readable, but lacks ${gapsOf(manifest).join("; ")}`);
}
