import { readDuration } from "@revoada/utils";
import { HclValueError } from "../errors.ts";
import type { HclFunction } from "../scope.ts";
import { stringFunction } from "./strings.ts";

export const timeFunctions: Readonly<Record<string, HclFunction>> = {
  formatdate: stringFunction(formatDate),
  timeadd: stringFunction((timestamp, duration) => {
    const { local, zone } = parseTimestamp(timestamp);
    return new Date(local.getTime() + parseDurationNs(duration) / 1e6).toISOString().replace(/\.\d+Z$/, zone);
  }),
};

/** Parses a Go duration such as `1h30m` to nanoseconds. Throws an {@link HclValueError}. */
export function parseDurationNs(text: string): number {
  const ns = Number(readDuration(text));
  if (Math.abs(ns) < 2 ** 63) return ns;
  for (const [, unit] of text.matchAll(/(?:^[+-])?(?:\d+(?:\.\d*)?|\.\d+)([^\d.]*)/gy)) {
    if (readDuration(`1${unit}`) === undefined)
      throw new HclValueError(`time: ${unit === "" ? "missing unit" : `unknown unit "${unit}"`} in duration "${text}"`);
  }
  throw new HclValueError(`time: invalid duration "${text}"`);
}

/** Splits a timestamp into its zone and its wall-clock time, which `local` holds in its UTC fields. */
function parseTimestamp(text: string): { readonly local: Date; readonly zone: string } {
  const [, time, zone = ""] = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?)(Z|[+-]\d\d:\d\d)$/.exec(text) ?? [];
  const local = new Date(`${time}Z`);
  if (local.getUTCDate() !== Number(text.slice(8, 10)))
    throw new HclValueError(`"${text}" is not an RFC 3339 timestamp`);
  return { local, zone: zone.endsWith("00:00") ? "Z" : zone };
}

function formatDate(pattern: string, timestamp: string): string {
  const verbs = dateVerbs(timestamp);
  return pattern.replaceAll(/'[^']*(?:''[^']*)*'|([a-zA-Z'])\1*/g, (token, letter?: string) => {
    if (letter === undefined) return token === "''" ? "'" : token.slice(1, -1).replaceAll("''", "'");
    const text = verbs[token];
    if (text === undefined) throw new HclValueError(`invalid date format verb "${token}"`);
    return text;
  });
}

const months = "January February March April May June July August September October November December".split(" ");
const weekdays = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");

function dateVerbs(timestamp: string): Readonly<Record<string, string | undefined>> {
  const { local, zone } = parseTimestamp(timestamp);
  const month = months[local.getUTCMonth()];
  const weekday = weekdays[local.getUTCDay()];
  const hour = local.getUTCHours();
  const offset = zone === "Z" ? "+00:00" : zone;
  const numeric = (letter: string, value: number): Record<string, string> => ({
    [letter]: String(value),
    [letter + letter]: String(value).padStart(2, "0"),
  });
  return {
    YYYY: timestamp.slice(0, 4),
    YY: timestamp.slice(2, 4),
    MMMM: month,
    MMM: month?.slice(0, 3),
    EEEE: weekday,
    EEE: weekday?.slice(0, 3),
    ...numeric("M", local.getUTCMonth() + 1),
    ...numeric("D", local.getUTCDate()),
    ...numeric("h", hour),
    ...numeric("H", hour % 12 || 12),
    ...numeric("m", local.getUTCMinutes()),
    ...numeric("s", local.getUTCSeconds()),
    AA: hour < 12 ? "AM" : "PM",
    aa: hour < 12 ? "am" : "pm",
    ZZZZZ: offset,
    ZZZZ: offset.replace(":", ""),
    ZZZ: zone === "Z" ? "UTC" : offset.replace(":", ""),
    Z: zone,
  };
}
