/** Brings pushed images and files back from a backup. */
import type { ContentHash, RestoredEntry } from "@revoada/fabric";
import { ByteReader } from "@revoada/utils/node";
import type { WorkloadImages } from "@revoada/workload/internal/images";
import { contentPart, resourcesPart } from "./core/manifest.ts";
import { BackupError } from "./errors.ts";
import type { LostImage } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import type { OpenedBackup } from "./opened-backup.ts";
import { contentKeyOf, contentRange, isWithin } from "./restored-entries.ts";
import { scanSnapshot } from "./snapshot-scan.ts";

/** Stores all blobs of a backup, or `only` some. They are held for as long as the lock. */
export async function stageContent(
  { host }: Job,
  backup: OpenedBackup,
  { id: lease }: Lock,
  only?: ReadonlySet<ContentHash>,
): Promise<void> {
  const { blobs } = backup.manifest;
  if (blobs.length === 0) return;
  const content = await host.content?.();
  if (content === undefined)
    throw new BackupError("BACKUP_REFUSED", "the backup has images or files, and this node runs without content()");
  const truncated = (): Error => new BackupError("BACKUP_DAMAGED", "the images and files are truncated");
  const reader = new ByteReader(backup.read(contentPart(blobs)), truncated);
  try {
    for (const { hash, bytes } of blobs) {
      if (only?.has(hash) === false) for await (const _ of reader.stream(bytes));
      else await content.put(hash, reader.stream(bytes), lease);
    }
    await reader.peek(1);
  } finally {
    reader.close();
  }
}

/** The pushed images of these workloads that the cluster's registry has deleted since, and that the backup has whole. */
export async function findLostImages(
  { host, signal }: Job,
  backup: OpenedBackup,
  workloads: readonly WorkloadImages[],
): Promise<readonly LostImage[]> {
  const { blobs, resourceBytes } = backup.manifest;
  const named = workloads.flatMap(({ containers, pins }) => [...containers, ...pins]);
  const digests = new Set(named.flatMap(({ digest }) => (digest?.startsWith("@") ? digest.slice(1) : [])));
  const content = blobs.length === 0 || digests.size === 0 ? undefined : await host.content?.();
  if (content?.lostImages === undefined) return [];
  const records = new Map<string, string>();
  const visit = ({ key, value }: RestoredEntry): void => {
    if (isWithin(contentRange, key) && contentKeyOf(key).startsWith("image/"))
      records.set(contentKeyOf(key), Buffer.from(value).toString());
  };
  await scanSnapshot(host.catalog, backup.read(resourcesPart(resourceBytes)), visit, signal);
  const stored = new Set(blobs.map(({ hash }) => hash));
  return (await content.lostImages(digests, records)).filter(({ hashes }) => hashes.every((hash) => stored.has(hash)));
}

export async function restoreLostImages(
  job: Job,
  backup: OpenedBackup,
  lock: Lock,
  lost: readonly LostImage[],
): Promise<void> {
  if (lost.length === 0) return;
  await stageContent(job, backup, lock, new Set(lost.flatMap(({ hashes }) => hashes)));
  for (const image of lost) await image.link();
}
