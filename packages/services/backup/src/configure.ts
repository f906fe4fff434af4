import { InvalidValueError } from "@revoada/fabric";
import { nextTime } from "@revoada/workload/internal";
import { parseCronSchedule } from "@revoada/workload/internal/objects";
import { listAppData } from "./app-data.ts";
import { changedChoices } from "./core/choices.ts";
import { defaultSchedule, defaultVerifySchedule } from "./core/default-schedules.ts";
import { entriesOf } from "./core/manifest.ts";
import { withoutCredentials } from "./core/orders.ts";
import type { BackupRetention, BackupSettings, BackupState, ConfigureOrder } from "./core/types.ts";
import { defaultMaxFreezeMs } from "./create.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { takeLock } from "./lock.ts";
import { withDefaultSchedules } from "./migrations/default-schedules.ts";
import { fingerprintOf } from "./repository-directory.ts";
import { Restic } from "./restic.ts";
import { readBackupState, updateState } from "./store.ts";

const defaultRetention: BackupRetention = { last: 3, daily: 7, weekly: 4, monthly: 0 };

export function notConfigured(): Error {
  const advice = "give --repository and --password-file; revoada backup configure stores them";
  return new BackupError("BACKUP_NO_REPOSITORY", `this cluster has no repository: ${advice}`);
}

function checkSchedule(name: string, schedule: string | undefined, nowMs: number): void {
  if (schedule === undefined || schedule === "off") return;
  const parsed = parseCronSchedule(schedule);
  if (typeof parsed === "string")
    throw new InvalidValueError(name, schedule, `one such as "30 3 * * *", @daily or "@every 6h" (${parsed})`);
  if (nextTime(schedule, undefined, nowMs) === undefined)
    throw new InvalidValueError(name, schedule, "a date that exists");
}

function changedVerification(
  before: BackupSettings["verify"],
  schedule: string | undefined,
  nowMs: number,
): BackupSettings["verify"] {
  if (schedule === undefined || schedule === before?.schedule) return before;
  return schedule === "off" ? undefined : { schedule, sinceMs: nowMs };
}

/** Stores settings, once the repository has been opened with them. */
export async function configure(host: BackupHost, order: ConfigureOrder, signal: AbortSignal): Promise<void> {
  const { repository } = order;
  const nowMs = host.clock.wallMs();
  checkSchedule("schedule", order.schedule, nowMs);
  checkSchedule("verifySchedule", order.verifySchedule, nowMs);
  const stored = await readBackupState(host.catalog);
  const known = (order.exclude ?? order.include) === undefined ? [] : entriesOf(await listAppData(host, stored));
  // A wrong name must not leave a new repository behind.
  changedChoices(stored.settings, order, known);
  // A running backup would be recorded as one in the new repository.
  await using _ = repository && (await takeLock(host, "change of the repository"));
  if (repository !== undefined) await new Restic(host, repository, signal).openOrCreate();
  const given = repository && {
    location: withoutCredentials(repository.location),
    fingerprint: await fingerprintOf(repository.location),
  };
  const change = (state: BackupState): BackupState => {
    const { settings: before, restoredFrom } = withDefaultSchedules(state, nowMs);
    const { location, fingerprint } = given ?? before ?? {};
    if (location === undefined) throw notConfigured();
    const asked = order.schedule ?? (before === undefined ? defaultSchedule : before.schedule);
    const schedule = asked === "off" ? undefined : asked;
    const verifySchedule = order.verifySchedule ?? (before === undefined ? defaultVerifySchedule : undefined);
    const isSame = location === before?.location && fingerprint === before.fingerprint;
    const settings: BackupSettings = {
      location,
      fingerprint,
      schedule,
      verify: changedVerification(before?.verify, verifySchedule, nowMs),
      hasDefaults: true,
      ...changedChoices(before, order, known),
      sinceMs: isSame && schedule === before.schedule ? before.sinceMs : nowMs,
      changedMs: nowMs,
      keep: { ...defaultRetention, ...before?.keep, ...order.keep },
      maxFreezeMs: order.maxFreezeMs ?? before?.maxFreezeMs ?? defaultMaxFreezeMs,
    };
    return { ...(isSame ? state : { restoredFrom }), settings };
  };
  await updateState(host.catalog, change, { repository });
}

export async function removeSettings(host: BackupHost): Promise<void> {
  await using _ = await takeLock(host, "change of the repository");
  await updateState(host.catalog, ({ restoredFrom }) => ({ restoredFrom }), { repository: null });
}
