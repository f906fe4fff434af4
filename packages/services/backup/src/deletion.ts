/** Deletes backups, by retention or by name. */
import { messageOf } from "@revoada/utils";
import { listAppData } from "./app-data.ts";
import { hadLaterSettings, snapshotOf, type StoredBackup } from "./core/listing.ts";
import { entriesOf, manifestFile } from "./core/manifest.ts";
import { expiredBackups, newestCopies, ofCluster, recordedCopies, recordedSuccess } from "./core/retention.ts";
import type { BackupState, BackupSummary, DeleteOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import { inventory } from "./inventory.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { reclaim } from "./reclaim.ts";
import { maxErrorLength, readBackupState, updateState } from "./store.ts";

const olderSettings =
  "a restored snapshot has brought back older settings; check them, and set any with revoada backup configure";

interface RetentionOrder {
  /** Otherwise only backups that were never finished are deleted. */
  readonly isConfigured: boolean;
  /** The id of the backup that has just ended. The next attempt reuses the data of a failed one, so it stays unless `isFull`. */
  readonly made: string;
  readonly isFull?: boolean;
}

/** Returns the ids that were deleted, and the error, which does not undo a backup. */
export async function retain(
  job: Job,
  lock: Lock,
  { isConfigured, made, isFull = false }: RetentionOrder,
): Promise<{ readonly deleted: readonly string[]; readonly error?: string | undefined }> {
  const { host, restic } = job;
  try {
    const own = ofCluster(await inventory(restic, { isStrict: true }), host.clusterId);
    // They may have changed during the backup.
    const state = isConfigured ? await readBackupState(host.catalog) : {};
    const { settings, verification } = state;
    const volumes = entriesOf(await listAppData(host, state)).filter(({ excluded }) => excluded === undefined);
    const nowMs = host.clock.wallMs();
    const isOutdated = settings !== undefined && hadLaterSettings(own, settings.changedMs ?? 0, nowMs);
    const unneeded =
      settings === undefined || isOutdated
        ? own.filter(({ snapshots }) => snapshotOf(snapshots, manifestFile) === undefined)
        : expiredBackups(own, { keep: settings.keep, included: new Set(volumes.map(({ uid }) => uid)), nowMs });
    const expired = unneeded
      .filter(({ summary }) => isFull || summary.id !== made)
      .filter(
        ({ summary }) => summary.state === "incomplete" || summary.startedMs > (verification?.failingSinceMs ?? 0),
      );
    if (expired.length > 0 || isFull) {
      // Otherwise an incomplete backup in the list could be that of a successor.
      await lock.confirm();
      job.begin("deleting old backups");
      await reclaim(restic, expired, isFull);
    }
    return { deleted: expired.map(({ summary }) => summary.id), error: isOutdated ? olderSettings : undefined };
  } catch (error) {
    return { deleted: [], error: job.signal.aborted ? undefined : messageOf(error).slice(0, maxErrorLength) };
  }
}

const lastWhole = (own: readonly StoredBackup[]) => own.findLast(({ summary }) => summary.state === "whole");

function whyNeeded(backup: StoredBackup, own: readonly StoredBackup[]): string | undefined {
  if (!own.includes(backup)) return "is of another cluster";
  const names = newestCopies(own).flatMap((copy) => (copy.backup === backup ? copy.name : []));
  if (names.length > 0) return `has the newest copy of ${names.join(", ")}`;
  return backup === lastWhole(own) ? "is the last whole one" : undefined;
}

export async function deleteBackups(job: Job, lock: Lock, order: DeleteOrder): Promise<readonly BackupSummary[]> {
  const { host, restic } = job;
  job.begin("opening the repository");
  const all = await inventory(restic);
  const doomed = [...new Set(order.ids)].map((id) => {
    const backup = all.find(({ summary }) => summary.id === id);
    if (backup === undefined)
      throw new BackupError("BACKUP_NOT_FOUND", `the repository has no backup ${id}; see revoada backup list`);
    const need = order.force === true ? undefined : whyNeeded(backup, ofCluster(all, host.clusterId));
    if (need !== undefined) throw new BackupError("BACKUP_REFUSED", `backup ${id} ${need}; confirm with --force`);
    return backup;
  });
  await restic.unlock();
  const left = all.filter((one) => !doomed.includes(one));
  const isDoomed = (one?: { readonly id: string }): boolean => one !== undefined && order.ids.includes(one.id);
  const change = (state: BackupState): BackupState => ({
    ...state,
    success: isDoomed(state.success) ? recordedSuccess(left, host.clusterId, state.restoredFrom) : state.success,
    copies: Object.values(state.copies ?? {}).some(isDoomed) ? recordedCopies(left) : state.copies,
  });
  // First, so that the state never names a backup that is gone.
  await updateState(host.catalog, change, { fence: lock.fence });
  job.begin("deleting");
  await reclaim(restic, doomed);
  host.logger.info("deleted backups", { ids: order.ids.join(" ") });
  return doomed.map(({ summary }) => summary);
}
