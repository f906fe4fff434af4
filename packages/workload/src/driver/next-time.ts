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

const fields: readonly (readonly [min: number, max: number, names?: string])[] = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"],
  [0, 6, "sun mon tue wed thu fri sat"],
];

/** Expands the steps that Kubernetes accepts and croner does not: those from a single value, as in `5/10`, and those larger than their field. */
function withoutSteps(field: string, position: number): string {
  const [min = 0, max = 0, names = ""] = fields[position] ?? [];
  const numberOf = (text: string): number => {
    const index = names.split(" ").indexOf(text.toLowerCase());
    return index < 0 ? Number(text) : min + index;
  };
  // A restricted day of the month or week adds to the other one, but a step of 1 restricts nothing.
  if (field === "*/1") return "*";
  const expand = (part: string): string => {
    const [, first = String(min), last = String(max), step] = /^(?:[*?]|(\w+)(?:-(\w+))?)\/(\d+)$/.exec(part) ?? [];
    const [from, to, by] = [numberOf(first), numberOf(last), Number(step)];
    if (!(by > 0 && from <= to && to <= max)) return part;
    return Array.from({ length: Math.floor((to - from) / by) + 1 }, (_, index) => from + index * by).join();
  };
  return field.split(",").map(expand).join();
}

/**
 * Evaluates a CronJob schedule: five fields, macros such as `@hourly`, or `@every 90m`. The time zone is an IANA name
 * and defaults to UTC.
 */
export const nextTime: NextTime = (schedule, timeZone, afterMs) => {
  const every = /^@every\s+(\S+)$/.exec(schedule.trim())?.[1];
  if (every !== undefined) return Math.floor((afterMs + durationMs(every)) / 1000) * 1000;
  const cron = new Cron(schedule.trim().split(/\s+/).map(withoutSteps).join(" "), {
    paused: true,
    timezone: timeZone ?? "UTC",
    mode: "5-part",
  });
  return cron.nextRun(new Date(afterMs))?.getTime();
};
