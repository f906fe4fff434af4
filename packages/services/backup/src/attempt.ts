/** Makes a backup, records its outcome in the catalog, and deletes the backups that it replaces. */
import { isFabricError } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import { copiesIn } from "./core/listing.ts";
import { gapsOf, lacksOnlyChoices, reportOf } from "./core/manifest.ts";
import { hasAllOf, type ReplacedData } from "./core/replaced.ts";
import type { BackupReport, BackupState } from "./core/types.ts";
import { NoRoomError, writeBackup } from "./create.ts";
import { retain } from "./deletion.ts";
import { BackupError, roomAdvice } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { noteBackup } from "./replaced/store.ts";
import { maxErrorLength, readBackupState, updateState } from "./store.ts";

/** Each freezes pods again. */
const maxPasses = 4;
/** The state is one value of the catalog. */
const maxEmptyPaths = 1_000;

type Attempt = NonNullable<BackupState["attempt"]>;

export function nextAttempt({ nodeName, clock }: BackupHost, { attempt }: BackupState): Attempt {
  const { count = 0, error, lacksChoice, failedMs } = attempt ?? {};
  const hasFailed = !lacksChoice || failedMs === undefined;
  return { node: nodeName, count: hasFailed ? count + 1 : 1, startedMs: clock.wallMs(), error, lacksChoice };
}

export function failed({ clock }: BackupHost, attempt: Attempt, error: unknown, lacksChoice?: true): Attempt {
  return { ...attempt, lacksChoice, failedMs: clock.wallMs(), error: messageOf(error).slice(0, maxErrorLength) };
}

/**
 * Retention also follows a failure, or a full repository would stay full. The backup starts over if that may have made room, and otherwise
 * without the volumes that did not fit, so that one large volume does not end the backups of all others.
 */
async function writeOrMakeRoom(job: Job, lock: Lock, isConfigured: boolean): ReturnType<typeof writeBackup> {
  const { host, restic } = job;
  const tooLarge: string[] = [];
  for (let pass = 1; ; pass += 1) {
    const id = host.random.bytes(5).toHex();
    try {
      await restic.repairIndex();
      return await writeBackup(job, id, await readBackupState(host.catalog), tooLarge);
    } catch (error) {
      const isFull = isFabricError(error, "BACKUP_FULL");
      if (job.signal.aborted || !(isConfigured || isFull)) throw error;
      const { deleted, error: obstacle } = await retain(job, lock, { isConfigured, isFull, made: id });
      if (!isFull) throw error;
      if (obstacle !== undefined)
        throw new BackupError("BACKUP_FULL", `${error.message}, and old backups were not deleted: ${obstacle}`);
      const hasFreedOnlyItself = deleted.length === 1 && deleted[0] === id;
      if (pass === 1 && !hasFreedOnlyItself) continue;
      if (pass === maxPasses || !(error instanceof NoRoomError))
        throw new BackupError("BACKUP_FULL", `${error.message}; ${roomAdvice}`);
      tooLarge.push(...error.volumes);
    }
  }
}

interface AttemptOptions {
  readonly isConfigured: boolean;
  /** True if the caller has given up or the backup was cancelled, which is no failure. */
  readonly cancelled: () => boolean;
  /** What restores had replaced before the backup began. */
  readonly replaced: readonly ReplacedData[];
}

export async function attemptBackup(
  job: Job,
  lock: Lock,
  { isConfigured, cancelled, replaced }: AttemptOptions,
): Promise<BackupReport> {
  const { host, restic } = job;
  const before = await readBackupState(host.catalog);
  const { settings } = before;
  // A backup to another repository must not hide that the configured one fails.
  const counts = isConfigured || settings === undefined;
  const record = async (change: BackupState): Promise<void> => {
    if (counts) await updateState(host.catalog, (state) => ({ ...state, ...change }), { fence: lock.fence });
  };
  job.begin("opening the repository");
  if (!isConfigured) await restic.openOrCreate();
  const attempt = nextAttempt(host, before);
  await record({ attempt });
  let lacksChoice: true | undefined;
  try {
    // Never created here: its disk may not be mounted.
    if (isConfigured) await restic.unlock();
    const { summary, manifest } = await writeOrMakeRoom(job, lock, isConfigured);
    const { id, state, startedMs, bytes } = summary;
    const success = { id, startedMs, bytes, finishedMs: host.clock.wallMs() };
    const made = Object.fromEntries(copiesIn(manifest).map(({ uid }) => [uid, { id, startedMs }]));
    const copies = { ...(await readBackupState(host.catalog)).copies, ...made };
    const empty = (manifest.paths ?? []).flatMap(({ name, hasNoData }) => (hasNoData ? name : []));
    const found = { copies, emptyPaths: empty.length === 0 ? undefined : empty.slice(0, maxEmptyPaths) };
    await record(state === "whole" ? { ...found, success, attempt: undefined, obstacle: undefined } : found);
    if (counts && state === "whole")
      await noteBackup(
        host,
        id,
        replaced.filter((one) => hasAllOf(manifest, one)),
      );
    const { error: retentionError } = isConfigured ? await retain(job, lock, { isConfigured, made: id }) : {};
    if (retentionError !== before.retentionError) await record({ retentionError });
    lacksChoice = lacksOnlyChoices(manifest) || undefined;
    if (state !== "whole")
      throw new BackupError("BACKUP_PARTIAL", `backup ${id} is partial; it lacks ${gapsOf(manifest).join("; ")}`);
    host.logger.info("made a backup", { id, bytes });
    return reportOf(summary, manifest, retentionError ? [`old backups were not deleted: ${retentionError}`] : []);
  } catch (error) {
    if (!cancelled()) host.logger.warn("the backup failed", { error });
    // If this is not recorded, the attempt counts as interrupted.
    if (cancelled() || !job.signal.aborted)
      await record({ attempt: cancelled() ? before.attempt : failed(host, attempt, error, lacksChoice) }).catch(
        ignore("the original error is thrown"),
      );
    throw job.signal.reason ?? error;
  }
}
