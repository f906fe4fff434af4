/** Validates cron schedules with the messages of Kubernetes' parser. */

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

function readNumber(text: string, { names, min }: Range): number | string {
  const named = names.indexOf(text.toLowerCase());
  if (named >= 0) return named + min;
  if (/^[+-]?\d+$/.test(text)) {
    const value = Number(text);
    return value < 0 ? `negative number (${value}) not allowed: ${text}` : value;
  }
  return `failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`;
}

function partText(part: string, range: Range): string | undefined {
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
  return every === 0 ? `step of range should be a positive number: ${part}` : undefined;
}

const descriptors = ["@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"];

/** The parse error of a schedule; undefined if it is valid. */
export function scheduleText(schedule: string): string | undefined {
  const own = schedule.replace(/^(TZ|CRON_TZ)=\S+\s+/, "").trim();
  if (own.startsWith("@")) {
    const isEvery = /^@every \d+(\.\d+)?(ns|us|ms|s|m|h)/.test(own);
    return isEvery || descriptors.includes(own) ? undefined : `unrecognized descriptor: ${own}`;
  }
  const fields = own.split(/\s+/).filter((field) => field !== "");
  if (fields.length !== 5) return `expected exactly 5 fields, found ${fields.length}: [${fields.join(" ")}]`;
  for (const [index, field] of fields.entries())
    for (const part of field.split(",")) {
      const text = partText(part, ranges[index] as Range);
      if (text !== undefined) return text;
    }
  return undefined;
}
