import { defaultSchedule, defaultVerifySchedule } from "../core/default-schedules.ts";
import type { BackupState } from "../core/types.ts";
import type { BackupHost } from "../host.ts";
import { updateState } from "../store.ts";

/**
 * Gives settings of an earlier release the schedules that they lack. Those count from `nowMs`, so that no backup is overdue, or begins, in the middle of
 * an upgrade. Returns the same state if nothing changes.
 */
export function withDefaultSchedules(state: BackupState, nowMs: number): BackupState {
  const { settings } = state;
  if (settings === undefined || settings.hasDefaults === true) return state;
  const added = {
    ...(settings.schedule === undefined && { schedule: defaultSchedule, sinceMs: nowMs }),
    ...(settings.verify === undefined && { verify: { schedule: defaultVerifySchedule, sinceMs: nowMs } }),
  };
  return { ...state, settings: { ...settings, ...added, hasDefaults: true } };
}

/** Stores the default schedules if the settings are those of an earlier release. */
export async function adoptDefaults({ catalog, clock }: BackupHost, known: BackupState): Promise<void> {
  const nowMs = clock.wallMs();
  if (withDefaultSchedules(known, nowMs) !== known)
    await updateState(catalog, (state) => withDefaultSchedules(state, nowMs));
}
