import { Cron } from "croner";
import type { NextTime } from "../core/controllers/plan.ts";

const units: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000 };

/** The milliseconds of a duration such as `1h30m`. */
function durationMs(text: string): number {
  let total = 0;
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)([hms])/g))
    total += Number(amount) * (units[unit as string] as number);
  if (total < 1000 || !/^(\d+(\.\d+)?[hms])+$/.test(text))
    throw new Error(`${JSON.stringify(text)} is no duration of a second or more`);
  return total;
}

/**
 * Evaluates a CronJob schedule: five fields, macros such as `@hourly`, or `@every 90m`. The time zone is an IANA name
 * and defaults to UTC.
 */
export const nextTime: NextTime = (schedule, timeZone, afterMs) => {
  const every = /^@every\s+(\S+)$/.exec(schedule.trim())?.[1];
  if (every !== undefined) return Math.floor((afterMs + durationMs(every)) / 1000) * 1000;
  const cron = new Cron(schedule, { paused: true, timezone: timeZone ?? "UTC", mode: "5-part" });
  return cron.nextRun(new Date(afterMs))?.getTime();
};
