/** Makes a backup, records its outcome in the catalog, and deletes the backups that it replaces. */
import { isFabricError } from "@revoada/fabric";
import { messageOf, toHex } from "@revoada/fabric/util";
import { copiesIn } from "./core/listing.ts";
import { gapsOf, reportOf } from "./core/manifest.ts";
import type { BackupReport, BackupState } from "./core/types.ts";
import { writeBackup } from "./create.ts";
import { retain } from "./deletion.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { maxErrorLength, readBackupState, updateState } from "./store.ts";

type Attempt = NonNullable<BackupState["attempt"]>;

export function nextAttempt({ nodeName, clock }: BackupHost, { attempt }: BackupState): Attempt {
  return { node: nodeName, count: (attempt?.count ?? 0) + 1, startedMs: clock.wallMs(), error: attempt?.error };
}

export function failed({ clock }: BackupHost, attempt: Attempt, error: unknown): Attempt {
  return { ...attempt, failedMs: clock.wallMs(), error: messageOf(error).slice(0, maxErrorLength) };
}

/** Retention also follows a failure, or a full repository would stay full. If that has made room, the backup starts over once. */
async function writeOrMakeRoom(
  job: Job,
  lock: Lock,
  isConfigured: boolean,
  mayRepeat = true,
): ReturnType<typeof writeBackup> {
  const { host, restic } = job;
  const id = toHex(host.random.bytes(5));
  try {
    await restic.repairIndex();
    return await writeBackup(job, id, await readBackupState(host.catalog));
  } catch (error) {
    const isFull = isFabricError(error, "BACKUP_FULL");
    if (job.signal.aborted || !(isConfigured || isFull)) throw error;
    const { deleted, error: obstacle } = await retain(job, lock, { isConfigured, isFull, made: id });
    if (!isFull) throw error;
    // Otherwise the pods would be frozen again for the same room.
    const hasFreedOnlyItself = deleted.length === 1 && deleted[0] === id;
    if (mayRepeat && !hasFreedOnlyItself && obstacle === undefined)
      return writeOrMakeRoom(job, lock, isConfigured, false);
    const why =
      obstacle === undefined || obstacle === error.message ? "" : `; old backups were not deleted: ${obstacle}`;
    const advice = "add space, lower the retention, or run: revoada backup delete ID";
    throw new BackupError("BACKUP_FULL", `${error.message}${why}; ${advice}`);
  }
}

/** `cancelled` is true if the caller has given up or the backup was cancelled, which is no failure. */
export async function attemptBackup(
  job: Job,
  lock: Lock,
  { isConfigured, cancelled }: { readonly isConfigured: boolean; readonly cancelled: () => boolean },
): Promise<BackupReport> {
  const { host, restic } = job;
  const before = await readBackupState(host.catalog);
  const { settings } = before;
  // A backup to another repository must not hide that the configured one fails.
  const record = async (change: BackupState): Promise<void> => {
    if (isConfigured || settings === undefined)
      await updateState(host.catalog, (state) => ({ ...state, ...change }), { fence: lock.fence });
  };
  job.begin("opening the repository");
  if (!isConfigured) await restic.openOrCreate();
  const attempt = nextAttempt(host, before);
  await record({ attempt });
  try {
    // Never created here: its disk may not be mounted.
    if (isConfigured) await restic.unlock();
    const { summary, manifest } = await writeOrMakeRoom(job, lock, isConfigured);
    const { id, state, startedMs, bytes } = summary;
    const success = { id, startedMs, bytes, finishedMs: host.clock.wallMs() };
    const made = Object.fromEntries(copiesIn(manifest).map(({ uid }) => [uid, { id, startedMs }]));
    const copies = { ...(await readBackupState(host.catalog)).copies, ...made };
    await record(state === "whole" ? { copies, success, attempt: undefined, obstacle: undefined } : { copies });
    const { error: retentionError } = isConfigured ? await retain(job, lock, { isConfigured, made: id }) : {};
    if (retentionError !== before.retentionError) await record({ retentionError });
    if (state !== "whole")
      throw new BackupError("BACKUP_PARTIAL", `backup ${id} is partial; it lacks ${gapsOf(manifest).join("; ")}`);
    host.logger.info("made a backup", { id, bytes });
    return reportOf(summary, manifest, retentionError ? [`old backups were not deleted: ${retentionError}`] : []);
  } catch (error) {
    if (!cancelled()) host.logger.warn("the backup failed", { error: messageOf(error) });
    // If this is not recorded, the attempt counts as interrupted.
    if (cancelled() || !job.signal.aborted)
      await record({ attempt: cancelled() ? before.attempt : failed(host, attempt, error) }).catch(() => undefined);
    throw job.signal.reason ?? error;
  }
}
