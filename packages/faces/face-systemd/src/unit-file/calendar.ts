import { dayMs, zoneOffsetMs } from "@revoada/utils";
import { SettingError } from "./words.ts";

/** `from`, `from..to`, `from/step` or `from..to/step`. */
interface Range {
  readonly from: number;
  readonly to: number | undefined;
  readonly step: number | undefined;
}

/** An empty field matches every value. */
type Field = readonly Range[];

/** A calendar event of systemd.time(7), in whole seconds. */
export interface Calendar {
  /** Monday is 0. */
  readonly weekdays: readonly number[];
  /** Year, month, day, hour, minute and second. */
  readonly fields: readonly Field[];
  /** Days count back from the end of the month. */
  readonly isFromEnd: boolean;
  /** UTC when absent, because the machines of a cluster may be in different zones. */
  readonly zone: string | undefined;
}

const dayNames = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const lowest = [1970, 1, 1, 0, 0, 0];
const highest = [2199, 12, 31, 23, 59, 59];
/** As in systemd. */
const maxRanges = 240;
const quarterHourMs = 900_000;
const shorthands = new Map([
  ["minutely", "*:*"],
  ["hourly", "*:0"],
  ["daily", "0:0"],
  ["weekly", "Mon"],
  ["monthly", "*-1"],
  ["quarterly", "1,4,7,10-1"],
  ["semiannually", "1,7-1"],
  ["semi-annually", "1,7-1"],
  ["yearly", "1-1"],
  ["annually", "1-1"],
]);

function invalid(): never {
  throw new SettingError("expected a calendar event such as Mon..Fri *-*-* 22:30:00");
}

function offsetMs(zone: string | undefined, atMs: number): number {
  return zone === undefined || zone === "UTC" ? 0 : zoneOffsetMs(atMs, zone);
}

/** Year, month, day, hour, minute and second. A search takes thousands of steps, for which `Temporal` is too slow. */
function toUtcParts(atMs: number): number[] {
  const at = new Date(atMs);
  return [
    at.getUTCFullYear(),
    at.getUTCMonth() + 1,
    at.getUTCDate(),
    at.getUTCHours(),
    at.getUTCMinutes(),
    at.getUTCSeconds(),
  ];
}

/** The inverse of {@link toUtcParts}. A part that is too large carries over. */
function fromUtcParts([year = 1970, month = 1, ...rest]: readonly number[]): number {
  return Date.UTC(year, month - 1, ...rest);
}

function parseZone(text: string): string {
  try {
    offsetMs(text, 0);
    return text.replace(/^utc$/i, "UTC");
  } catch {
    throw new SettingError(`unknown time zone ${text}`);
  }
}

function parseWeekdays(text: string): number[] {
  const dayOf = (word: string): number =>
    dayNames.findIndex((name) => [name, name.slice(0, 3)].some((one) => one.toLowerCase() === word.toLowerCase()));
  const ranges = text
    .replace(/,$/, "")
    .split(",")
    .map((part) => {
      const [from = -1, to = from, extra] = part.split(/\.\.|-/).map(dayOf);
      return from < 0 || to < from || extra !== undefined ? invalid() : { from, to };
    });
  return [...dayNames.keys()].filter((day) => ranges.some(({ from, to }) => day >= from && day <= to));
}

function parseRange(text: string, index: number, isFromEnd: boolean): Range {
  const [, first = "", last, every] = /^(\d+)(?:\.\.(\d+))?(?:\/(\d+))?$/.exec(text) ?? invalid();
  const check = (value: number): number =>
    value >= (lowest[index] ?? 0) && value <= (isFromEnd ? 28 : (highest[index] ?? 0)) ? value : invalid();
  const withCentury = (value: number): number =>
    index > 0 || value >= 100 ? value : value + (value < 70 ? 2000 : 1900);
  const from = check(withCentury(Number(first)));
  const step = every === undefined ? undefined : Number(every) || invalid();
  if (last === undefined) {
    check(from + (isFromEnd ? -1 : 1) * (step ?? 0));
    return { from, to: undefined, step };
  }
  const end = withCentury(Number(last));
  const to = end < from ? invalid() : check(end - ((end - from) % (step ?? 1)));
  return to === from ? { from, to: undefined, step: undefined } : { from, to, step: step === 1 ? undefined : step };
}

export function parseCalendar(text: string): Calendar {
  if (/^@\d{1,10}$/.test(text)) {
    const parts = toUtcParts(Number(text.slice(1)) * 1000);
    return parseCalendar(`${parts.slice(0, 3).join("-")} ${parts.slice(3).join(":")} UTC`);
  }
  const given = text.split(/\s+/);
  const zone = given.length > 1 && /^[a-z]/i.test(given.at(-1) ?? "") ? parseZone(given.pop() ?? "") : undefined;
  const words = (shorthands.get(given.join(" ").toLowerCase()) ?? given.join(" ")).split(" ");
  const take = (pattern: RegExp): string | undefined => (pattern.test(words[0] ?? "") ? words.shift() : undefined);
  const weekdays = parseWeekdays(take(/^[a-z]/i) ?? "Mon..Sun");
  const date = take(/^([^-~]+-)?[^-~]+[-~][^-~]+$/) ?? "*-*";
  const time = take(/^[^:]+(:[^:]+){1,2}$/) ?? "0:0";
  if (words.length > 0) invalid();
  const isFromEnd = /~\d/.test(date);
  const parts = [...["*", ...date.split(/[-~]/)].slice(-3), ...[...time.split(":"), "0"].slice(0, 3)];
  if (parts.some((part) => part.split(",").length > maxRanges + 1)) invalid();
  const fields = parts.map((part, index) =>
    (part === "*" ? [] : part.split(","))
      .map((range) => parseRange(range, index, isFromEnd && index === 2))
      .sort((a, b) => a.from - b.from),
  );
  return { weekdays, fields, isFromEnd, zone };
}

function formatWeekdays(weekdays: readonly number[]): string {
  const marks = dayNames.map((_, day) => (weekdays.includes(day) ? "x" : " ")).join("");
  const runs = [...marks.matchAll(/x+/g)].map(({ 0: run, index }) => {
    const names = dayNames.slice(index, index + run.length).map((name) => name.slice(0, 3));
    return names.length > 2 ? `${names[0]}..${names.at(-1)}` : names.join(",");
  });
  return weekdays.length === 7 ? "" : runs.join(",");
}

/** The normalized form, as `systemd-analyze calendar` prints it. */
export function formatCalendar({ weekdays, fields, isFromEnd, zone = "" }: Calendar): string {
  const pad = (value: number): string => String(value).padStart(2, "0");
  const formatRange = ({ from, to, step }: Range): string =>
    pad(from) + (to === undefined ? "" : `..${pad(to)}`) + (step === undefined ? "" : `/${step}`);
  const [year, month, day, ...time] = fields.map((field) => [...new Set(field.map(formatRange))].join(",") || "*");
  return `${formatWeekdays(weekdays)} ${year}-${month}${isFromEnd ? "~" : "-"}${day} ${time.join(":")} ${zone}`.trim();
}

function inRange({ from, to, step }: Range, value: number): boolean {
  return value >= from && value <= (to ?? (step === undefined ? from : Infinity)) && (value - from) % (step ?? 1) === 0;
}

function matchesDay(
  { weekdays, fields, isFromEnd }: Calendar,
  [year = 0, month = 1, day = 1]: readonly number[],
): boolean {
  const end = (fromUtcParts([year, month + 1]) - fromUtcParts([year, month])) / dayMs + 1;
  // The epoch was a Thursday.
  const weekday = (fromUtcParts([year, month, day]) / dayMs + 3) % 7;
  const mirrored = ({ from, to, step }: Range): Range => ({ from: end - (to ?? from), to: to && end - from, step });
  const ranges = (fields[2] ?? []).map((range) => (isFromEnd ? mirrored(range) : range));
  return weekdays.includes(weekday) && matchesField(ranges, day);
}

function matchesField(field: Field, value: number): boolean {
  return field.length === 0 || field.some((range) => inRange(range, value));
}

/** The first matching local time from `fromMs` on. Local times are represented as if they were UTC. */
function nextLocalMs(calendar: Calendar, fromMs: number): number | undefined {
  for (let atMs = fromMs; atMs < fromUtcParts([2200]);) {
    const parts = toUtcParts(atMs);
    const mismatch = parts.findIndex((value, index) =>
      index === 2 ? !matchesDay(calendar, parts) : !matchesField(calendar.fields[index] ?? [], value),
    );
    if (mismatch < 0) return atMs;
    atMs = fromUtcParts(parts.slice(0, mismatch + 1).with(mismatch, (parts[mismatch] ?? 0) + 1));
  }
  return undefined;
}

/** The first time after `afterMs` at which the event occurs. Local times that daylight saving skips do not occur. */
export function nextElapseMs(calendar: Calendar, afterMs: number): number | undefined {
  const { zone } = calendar;
  let fromMs = Math.floor(afterMs / 1000) * 1000 + offsetMs(zone, afterMs);
  for (;;) {
    const localMs = nextLocalMs(calendar, fromMs + 1000);
    if (localMs === undefined) return undefined;
    const instantMs = [-dayMs, dayMs]
      .map((shiftMs) => localMs - offsetMs(zone, localMs + shiftMs))
      .find((atMs) => atMs > afterMs && atMs + offsetMs(zone, atMs) === localMs);
    if (instantMs !== undefined) return instantMs;
    // Clocks skip whole quarters of an hour.
    fromMs = (Math.floor(localMs / quarterHourMs) + 1) * quarterHourMs - 1000;
  }
}
