/** Deletes backups and frees their space. restic needs room for that: for a lock, a new index, and the used parts of the packs that it deletes. */
import { isFabricError } from "@revoada/fabric";
import { snapshotOf, type StoredBackup } from "./core/listing.ts";
import { manifestFile } from "./core/manifest.ts";
import { BackupError, roomAdvice } from "./errors.ts";
import { forgetDirectly, isDirectory } from "./repository-directory.ts";
import type { Restic } from "./restic.ts";

/** Each step makes room for a larger one. A pack has about 16 MiB. */
const repackLimits = Array.from({ length: 14 }, (_, step) => 24 * 2 ** (20 + step));

/** False if the repository is too full for the work. */
async function fits(work: Promise<void>): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (isFabricError(error, "BACKUP_FULL")) return false;
    throw error;
  }
}

/** False if a directory is still too full for its index, which the next backup then repairs. */
async function deleteUnusedPacks(restic: Restic): Promise<boolean> {
  if (!isDirectory(restic.location)) return restic.prune(0).then(() => true);
  if (await fits(restic.prune(0))) return true;
  if (!(await fits(restic.pruneFromOutside({ sharesLocks: true })))) {
    // No other restic can write a lock either.
    await restic.pruneFromOutside({ sharesLocks: false });
  }
  return fits(restic.repairIndex());
}

async function reclaimWithoutRoom(restic: Restic, ids: readonly string[]): Promise<void> {
  if (isDirectory(restic.location)) await forgetDirectly(restic.location, ids);
  else await restic.forget(ids, { prunes: false });
  if (!(await deleteUnusedPacks(restic))) return;
  if (await fits(restic.prune())) return;
  // A prune that has run out of room leaves its new packs behind.
  await deleteUnusedPacks(restic);
  for (const limit of repackLimits) if (!(await fits(restic.prune(limit)))) break;
  await deleteUnusedPacks(restic);
}

/** Also frees what failed backups have left. `isFull` skips the attempt that needs room. */
export async function reclaim(restic: Restic, backups: readonly StoredBackup[], isFull = false): Promise<void> {
  const manifests = backups.flatMap(({ snapshots }) => snapshotOf(snapshots, manifestFile) ?? []);
  const ids = [...new Set([...manifests, ...backups.flatMap(({ snapshots }) => snapshots)])].map(({ id }) => id);
  if (!isFull && (await fits(restic.forget(ids, { prunes: true })))) return;
  if (await fits(reclaimWithoutRoom(restic, ids))) return;
  const advice = isDirectory(restic.location) ? roomAdvice : "free a few megabytes on its server";
  throw new BackupError("BACKUP_FULL", `the repository has no room for restic's lock and index; ${advice}`);
}
