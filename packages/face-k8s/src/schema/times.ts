/** Canonical times and durations. */

const timePattern =
  /^(\d{4})-(\d{2})-(\d{2})[Tt](\d{2}):(\d{2}):(\d{2})(?:[.,](\d{1,9})\d*)?(?:[Zz]|([+-])(\d{2}):(\d{2}))$/;

/** Parses an RFC 3339 time into Unix seconds and nanoseconds; undefined if it is invalid. */
function readTime(text: string): { readonly seconds: number; readonly nanos: number } | undefined {
  const match = timePattern.exec(text);
  if (match === null) return undefined;
  const [, year, month, day, hour, minute, second, fraction = "", sign, zoneHour = "0", zoneMinute = "0"] = match;
  const parts = [year, month, day, hour, minute, second].map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  const [y, mo, d, h, mi, s] = parts;
  const date = new Date(Date.UTC(y, mo - 1, d, h, mi, s));
  // Date.UTC maps years below 100 to the 1900s.
  date.setUTCFullYear(y, mo - 1, d);
  const kept = date.getUTCMonth() === mo - 1 && date.getUTCDate() === d && h < 24 && mi < 60 && s < 60;
  if (!kept) return undefined;
  const offset = (Number(zoneHour) * 60 + Number(zoneMinute)) * 60 * (sign === "-" ? -1 : 1);
  return { seconds: date.getTime() / 1000 - offset, nanos: Number(fraction.padEnd(9, "0")) };
}

/** `2026-01-01T00:00:00Z`. */
export function writeSeconds(seconds: number): string {
  return `${new Date(seconds * 1000).toISOString().slice(0, 19)}Z`;
}

/** `2026-01-01T00:00:00.000000Z`. */
export function writeMicroseconds(seconds: number, nanos: number): string {
  const micros = String(Math.floor(nanos / 1000)).padStart(6, "0");
  return `${new Date(seconds * 1000).toISOString().slice(0, 19)}.${micros}Z`;
}

/** Normalizes to whole seconds in UTC; undefined if invalid. */
export function normalTime(text: string): string | undefined {
  const time = readTime(text);
  return time === undefined ? undefined : writeSeconds(time.seconds);
}

/** Normalizes to microseconds in UTC; undefined if invalid. */
export function normalMicroTime(text: string): string | undefined {
  const time = readTime(text);
  return time === undefined ? undefined : writeMicroseconds(time.seconds, time.nanos);
}

/** Seconds and nanoseconds of a time in normal form, as protobuf has them. */
export function timeParts(text: string): { readonly seconds: number; readonly nanos: number } {
  return readTime(text) ?? { seconds: 0, nanos: 0 };
}

const durationUnits: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};

/** Parses a Go duration such as `1h30m` into nanoseconds; undefined if it is invalid. */
export function readDuration(text: string): bigint | undefined {
  if (!/^[+-]?(?:0|(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+)$/.test(text)) return undefined;
  let total = 0n;
  for (const [, whole = "", decimals = "", unit = ""] of text.matchAll(/(\d*)(?:\.(\d*))?(ns|us|µs|μs|ms|s|m|h)/g)) {
    total += (BigInt(`${whole}${decimals}`) * (durationUnits[unit] ?? 0n)) / 10n ** BigInt(decimals.length);
  }
  return text.startsWith("-") ? -total : total;
}

function withFraction(value: bigint, unit: bigint): string {
  const digits = String(unit).length - 1;
  const fraction = String(value % unit)
    .padStart(digits, "0")
    .replace(/0+$/, "");
  return fraction === "" ? `${value / unit}` : `${value / unit}.${fraction}`;
}

/** Writes a duration as Go does: `1h30m0s`, `1.5s`, `20ms`. */
export function writeDuration(nanos: bigint): string {
  if (nanos === 0n) return "0s";
  const sign = nanos < 0n ? "-" : "";
  const size = nanos < 0n ? -nanos : nanos;
  if (size < 1_000n) return `${sign}${size}ns`;
  if (size < 1_000_000n) return `${sign}${withFraction(size, 1_000n)}µs`;
  if (size < 1_000_000_000n) return `${sign}${withFraction(size, 1_000_000n)}ms`;
  const minutes = size / 60_000_000_000n;
  const seconds = withFraction(size % 60_000_000_000n, 1_000_000_000n);
  const hours = minutes >= 60n ? `${minutes / 60n}h` : "";
  return `${sign}${hours}${minutes > 0n ? `${minutes % 60n}m` : ""}${seconds}s`;
}
