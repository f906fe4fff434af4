/** Makes a backup, records its outcome in the catalog, and deletes the backups that it replaces. */
import { messageOf } from "@revoada/fabric/util";
import { expiredBackups, hadLaterSettings } from "./core/listing.ts";
import { gapsOf, reportOf } from "./core/manifest.ts";
import type { BackupReport, BackupSettings, BackupState, BackupSummary } from "./core/types.ts";
import { writeBackup } from "./create.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { readBackupState, updateState } from "./store.ts";

const maxErrorLength = 1_000;

type Attempt = NonNullable<BackupState["attempt"]>;

export function nextAttempt({ nodeName, clock }: BackupHost, { attempt }: BackupState): Attempt {
  return { node: nodeName, count: (attempt?.count ?? 0) + 1, startedMs: clock.wallMs(), error: attempt?.error };
}

export function failed({ clock }: BackupHost, attempt: Attempt, error: unknown): Attempt {
  return { ...attempt, failedMs: clock.wallMs(), error: messageOf(error).slice(0, maxErrorLength) };
}

/** Returns the error, which does not undo the backup. */
export async function retain(
  job: Job,
  lock: Lock,
  made: BackupSummary,
  settings: BackupSettings,
): Promise<string | undefined> {
  try {
    const all = await job.restic.list({ isStrict: true });
    if (hadLaterSettings(all, made, settings.changedMs))
      return "a restored snapshot has brought back older settings; check them, and set any with revoada backup configure";
    const expired = expiredBackups(all, made, settings.keep);
    if (expired.length === 0) return undefined;
    // Otherwise an incomplete backup in the list could be that of a successor.
    await lock.confirm();
    job.begin("deleting old backups");
    await job.restic.delete(expired.flatMap(({ snapshots }) => snapshots));
    return undefined;
  } catch (error) {
    return job.signal.aborted ? undefined : messageOf(error).slice(0, maxErrorLength);
  }
}

/** `cancelled` is true if the caller has given up, which is no failure. */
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
    const { summary, manifest } = await writeBackup(job, settings);
    const { id, state, startedMs, bytes } = summary;
    const success = { id, startedMs, bytes, finishedMs: host.clock.wallMs() };
    if (state === "whole") await record({ success, attempt: undefined });
    const retentionError = isConfigured && settings ? await retain(job, lock, summary, settings) : undefined;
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
    throw error;
  }
}
