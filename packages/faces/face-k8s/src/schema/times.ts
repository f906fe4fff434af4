/** Canonical times. */

const timePattern =
  /^(\d{4})-(\d{2})-(\d{2})[Tt](\d{2}):(\d{2}):(\d{2})(?:[.,](\d{1,9})\d*)?(?:[Zz]|([+-])(\d{2}):(\d{2}))$/;

/** Times that are normal and valid in any month. A list checks several for each object. */
const plainTime = /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/;

/** Parses an RFC 3339 time into Unix seconds and nanoseconds; undefined if it is invalid. */
function readTime(text: string): { readonly seconds: number; readonly nanos: number } | undefined {
  const match = timePattern.exec(text);
  if (match === null) return undefined;
  const [y = 0, mo = 0, d = 0, h = 0, mi = 0, s = 0] = match.slice(1, 7).map(Number);
  const [fraction = "", sign, zoneHour = "0", zoneMinute = "0"] = match.slice(7);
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
  if (plainTime.test(text)) return text;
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
