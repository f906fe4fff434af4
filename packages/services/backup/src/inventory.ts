/** What the backups of a repository hold. */
import { isFabricError } from "@revoada/fabric";
import { setBounded, unlessCode } from "@revoada/utils";
import { listAppData } from "./app-data.ts";
import {
  copiesIn,
  coversPathsTag,
  snapshotOf,
  type StoredBackup,
  type StoredCopy,
  withCopies,
} from "./core/listing.ts";
import { entriesOf, type Manifest, manifestFile } from "./core/manifest.ts";
import { listed } from "./core/retention.ts";
import type { ListedBackup } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { earlierGaps, isUnchosenGap } from "./migrations/earlier-gaps.ts";
import type { Restic } from "./restic.ts";
import { readBackupState } from "./store.ts";

const maxRemembered = 10_000;
/** By the id of the manifest's snapshot, which is a hash of its content. */
const remembered = new Map<string, readonly StoredCopy[]>();
const rememberedGaps = new Map<string, readonly string[]>();

export async function readManifest(restic: Restic, { summary: { id }, snapshots }: StoredBackup): Promise<Manifest> {
  const snapshot = snapshotOf(snapshots, manifestFile);
  if (snapshot === undefined)
    throw new BackupError("BACKUP_DAMAGED", `backup ${id} is incomplete: it lacks ${manifestFile}`);
  await using program = restic.reader(snapshot);
  const text = await program.finish();
  // The parser's own error would quote the keys.
  if (!/^\{"version":\d+,[^]*\}$/.test(text))
    throw new BackupError("BACKUP_DAMAGED", `backup ${id} has no readable manifest`);
  const manifest = JSON.parse(text) as Manifest;
  if (manifest.version === 1) return manifest;
  throw new BackupError("BACKUP_REFUSED", `backup ${id} is from a newer release; upgrade this node`);
}

async function completed(restic: Restic, backup: StoredBackup): Promise<StoredBackup> {
  const snapshot = snapshotOf(backup.snapshots, manifestFile);
  if (backup.copies !== undefined || snapshot === undefined) return backup;
  try {
    const copies = remembered.get(snapshot.id) ?? copiesIn(await readManifest(restic, backup));
    setBounded(remembered, snapshot.id, copies, maxRemembered);
    return withCopies(backup, copies);
  } catch (error) {
    if (isFabricError(error, "BACKUP_DAMAGED") || isFabricError(error, "BACKUP_REFUSED")) return backup;
    throw error;
  }
}

/** Like `Restic.list`, but with the copies of backups of earlier releases too, which only their manifests name. */
export async function inventory(
  restic: Restic,
  options?: Parameters<Restic["list"]>[0],
): Promise<readonly StoredBackup[]> {
  const all: StoredBackup[] = [];
  for (const backup of await restic.list(options)) all.push(await completed(restic, backup));
  return all;
}

async function gapsUnderWhole(restic: Restic, backup: StoredBackup): Promise<readonly string[]> {
  const snapshot = snapshotOf(backup.snapshots, manifestFile);
  if (snapshot === undefined || backup.summary.state !== "whole" || snapshot.tags?.includes(coversPathsTag)) return [];
  const read = () => readManifest(restic, backup).then(earlierGaps, unlessCode("BACKUP_DAMAGED", "BACKUP_REFUSED"));
  const gaps = rememberedGaps.get(snapshot.id) ?? (await read()) ?? [];
  setBounded(rememberedGaps, snapshot.id, gaps, maxRemembered);
  return gaps;
}

/** Makes a test of whether a backup of an earlier release, which calls itself whole, lacks what apps write. */
export function gapFinder({ host, restic }: Job): (backup: StoredBackup) => Promise<boolean> {
  const readPresent = async () => entriesOf(await listAppData(host, await readBackupState(host.catalog)));
  let present: ReturnType<typeof readPresent> | undefined;
  return async (backup) => {
    const gaps = await gapsUnderWhole(restic, backup);
    const isOwn = gaps.length > 0 && backup.summary.cluster === host.clusterId;
    const own = isOwn ? await (present ??= readPresent()) : undefined;
    return gaps.some((gap) => own === undefined || isUnchosenGap(gap, own));
  };
}

/** For `backup list`, in which a backup with such a gap is `partial`. For retention and `latest` it stays whole. */
export async function listBackups(job: Job): Promise<readonly ListedBackup[]> {
  const hasGap = gapFinder(job);
  const all: StoredBackup[] = [];
  for (const backup of await inventory(job.restic))
    all.push((await hasGap(backup)) ? { ...backup, summary: { ...backup.summary, state: "partial" } } : backup);
  return listed(all);
}
