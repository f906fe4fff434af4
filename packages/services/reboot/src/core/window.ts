/** The times at which machines that need a reboot get one. */
import { InvalidValueError } from "@revoada/fabric";

const weekdays = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const dayMinutes = 24 * 60;
/** Day 0, 1 January 1970, was a Thursday. */
const weekdayOfEpoch = 3;

/** When machines reboot by themselves. */
export interface RebootWindow {
  /** Those on which it opens, as `mon` to `sun`. */
  readonly days: readonly string[];
  /** Such as `03:00-05:00`. An end before the start is on the next day. */
  readonly hours: string;
  /** Such as `Europe/Lisbon`. */
  readonly timeZone: string;
  readonly allowsDowntime: boolean;
  readonly timeoutMs: number;
}

/** What has happened in the last opening. */
export interface WindowProgress {
  readonly opening: number;
  /** The machines that have had their turn, or were to have it in a run that was cancelled. */
  readonly tried: readonly string[];
  /** The machines that have to wait. */
  readonly deferred: readonly { readonly name: string; readonly reason: string }[];
}

function minutesOf(hours: string): readonly number[] {
  return hours.split("-").map((time) => 60 * Number(time.slice(0, 2)) + Number(time.slice(3)));
}

export function parseHours(value: unknown, path: string): string {
  const time = String.raw`(?:[01]\d|2[0-3]):[0-5]\d`;
  if (typeof value === "string" && new RegExp(`^${time}-(?:${time}|24:00)$`).test(value)) {
    const [from, to] = minutesOf(value);
    if (from !== to) return value;
  }
  throw new InvalidValueError(path, value, "two different times of day, such as 03:00-05:00 or 00:00-24:00");
}

/** No day stands for all. */
export function parseDays(value: unknown, path: string): readonly string[] {
  if (!Array.isArray(value)) throw new InvalidValueError(path, value, "a list of days");
  for (const day of value)
    if (!weekdays.includes(day)) throw new InvalidValueError(path, day, `one of ${weekdays.join(", ")}`);
  return weekdays.filter((day) => value.length === 0 || value.includes(day));
}

/** The local day on which the window opened, counted from 1970, or undefined while it is closed. `localMinutes` count from that year too. */
export function openingAt(
  { days, hours }: Pick<RebootWindow, "days" | "hours">,
  localMinutes: number,
): number | undefined {
  const [from = 0, to = 0] = minutesOf(hours);
  const day = Math.floor((localMinutes - from) / dayMinutes);
  const openMinutes = localMinutes - from - day * dayMinutes;
  const length = to > from ? to - from : to + dayMinutes - from;
  return openMinutes < length && days.includes(weekdays[(day + weekdayOfEpoch) % 7] ?? "") ? day : undefined;
}

export function describeWindow({ days, hours, timeZone }: RebootWindow): string {
  return `${days.length === weekdays.length ? "daily" : days.join(",")} ${hours} ${timeZone}`;
}
