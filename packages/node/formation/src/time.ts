import { MachineRefusal } from "./machine/result.ts";

/** The last millisecond of the year 9999: no committed time is later. */
export const maxTimeMs = 253_402_300_799_999;

/** Committed time never goes back, so one command with a time in the far future would expire all tokens for good. */
export function checkTime(timeMs: number): void {
  if (timeMs > maxTimeMs) throw new MachineRefusal("CLUSTER_TIME_REFUSED", `${timeMs} is beyond the year 9999`);
}
