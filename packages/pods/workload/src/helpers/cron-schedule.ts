/** The parser of CronJob schedules, for validation and for the controller. Its messages are those of Kubernetes. */
import { readDuration } from "@revoada/utils";

/** An interval, or the values of minute, hour, day, month and weekday. A field that restricts nothing is `"*"`. */
export type CronSchedule = { readonly everyMs: number } | { readonly fields: readonly ("*" | readonly number[])[] };

interface Range {
  readonly min: number;
  readonly max: number;
  readonly names: readonly string[];
}

const months = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const days = "sun mon tue wed thu fri sat".split(" ");
const ranges: readonly Range[] = [
  { min: 0, max: 59, names: [] },
  { min: 0, max: 23, names: [] },
  { min: 1, max: 31, names: [] },
  { min: 1, max: 12, names: months },
  { min: 0, max: 6, names: days },
];
const descriptors: ReadonlyMap<string, string> = new Map([
  ["@yearly", "0 0 1 1 *"],
  ["@annually", "0 0 1 1 *"],
  ["@monthly", "0 0 1 * *"],
  ["@weekly", "0 0 * * 0"],
  ["@daily", "0 0 * * *"],
  ["@midnight", "0 0 * * *"],
  ["@hourly", "0 * * * *"],
]);
/** The longest duration of Go. */
const maxEveryNs = 2n ** 63n - 1n;

function readNumber(text: string, { names, min }: Range): number | string {
  const named = names.indexOf(text.toLowerCase());
  if (named >= 0) return named + min;
  if (/^[+-]?\d+$/.test(text)) {
    const value = Number(text);
    return value < 0 ? `negative number (${value}) not allowed: ${text}` : value;
  }
  return `failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`;
}

/** The values of one part of a list, `undefined` if it restricts nothing, or an error. */
function readPart(part: string, range: Range): readonly number[] | string | undefined {
  const [span = "", step, ...moreSteps] = part.split("/");
  const [first = "", last, ...moreEnds] = span.split("-");
  if (moreSteps.length > 0) return `too many slashes: ${part}`;
  if (moreEnds.length > 0) return `too many hyphens: ${part}`;
  const isAny = first === "*" || first === "?";
  const start = isAny ? range.min : readNumber(first, range);
  if (typeof start === "string") return start;
  const end = isAny || (last === undefined && step !== undefined) ? range.max : readNumber(last ?? first, range);
  if (typeof end === "string") return end;
  const every = step === undefined ? 1 : readNumber(step, { ...range, names: [] });
  if (typeof every === "string") return every;
  if (start < range.min) return `beginning of range (${start}) below minimum (${range.min}): ${part}`;
  if (end > range.max) return `end of range (${end}) above maximum (${range.max}): ${part}`;
  if (start > end) return `beginning of range (${start}) beyond end of range (${end}): ${part}`;
  if (every === 0) return `step of range should be a positive number: ${part}`;
  if (isAny && every === 1) return undefined;
  const values: number[] = [];
  for (let value = start; value <= end; value += every) values.push(value);
  return values;
}

/** Intervals have a unit and no sign, count in whole seconds, and are at least one. */
function readEvery(text: string): CronSchedule | string {
  const ns = /^[+-]|^0$/.test(text) ? undefined : readDuration(text);
  if (ns === undefined || ns > maxEveryNs)
    return `failed to parse duration @every ${text}: time: invalid duration ${JSON.stringify(text)}`;
  return { everyMs: Math.max(1, Number(ns / 1_000_000_000n)) * 1000 };
}

/** Parses five fields, a descriptor such as `@hourly`, or `@every 90m`. Returns the error as a string. */
export function parseCronSchedule(schedule: string): CronSchedule | string {
  const own = schedule.trim();
  if (own.startsWith("@every ")) return readEvery(own.slice("@every ".length));
  if (own.startsWith("@") && !descriptors.has(own)) return `unrecognized descriptor: ${own}`;
  const texts = (descriptors.get(own) ?? own).split(/\s+/).filter((field) => field !== "");
  if (texts.length !== 5) return `expected exactly 5 fields, found ${texts.length}: [${texts.join(" ")}]`;
  const fields: ("*" | readonly number[])[] = [];
  for (const [index, text] of texts.entries()) {
    const parts = text.split(",").map((part) => readPart(part, ranges[index] as Range));
    const error = parts.find((part) => typeof part === "string");
    if (error !== undefined) return error;
    fields.push(parts.includes(undefined) ? "*" : [...new Set((parts as readonly (readonly number[])[]).flat())]);
  }
  return { fields };
}
