import { fromUtcParts, isClockSet, toUtcParts, unlessFromFuture } from "@revoada/utils";

/** Formats a time as RFC 3339 in UTC, in whole seconds. */
export function timestamp(wallMs: number): string {
  const [year = "", month, day, ...clock] = toUtcParts(wallMs).map((part) => String(part).padStart(2, "0"));
  return `${year.padStart(4, "0")}-${month}-${day}T${clock.join(":")}Z`;
}

const pattern = /^(\d{4})-(\d{2})-(\d{2})[Tt](\d{2}):(\d{2}):(\d{2})(\.\d+)?(?:[Zz]|([+-])(\d{2}):(\d{2}))$/;

/** A one-entry cache: objects created together share a timestamp. */
let last: { readonly text: string; readonly ms: number | undefined } = { text: "", ms: undefined };

/** Milliseconds since the epoch of an RFC 3339 time; undefined for a missing one and for any other text. */
export function timeOf(text: string | null | undefined): number | undefined {
  if (text === undefined || text === null) return undefined;
  if (text !== last.text) last = { text, ms: parseTime(text) };
  return last.ms;
}

/** Like {@link timeOf} for something that has happened, but undefined if a wrong clock has dated it in the future. */
export function pastTimeOf(text: string | null | undefined, nowMs: number): number | undefined {
  return unlessFromFuture(timeOf(text), nowMs);
}

/** When a deadline began to run. It begins again now if a clock that was ahead, or in 1970, has stored its start. The caller stores the result. */
export function deadlineStart(text: string | undefined, nowMs: number): string {
  if (text === undefined || pastTimeOf(text, nowMs) === undefined) return timestamp(nowMs);
  return text.startsWith("1970-") && isClockSet(nowMs) ? timestamp(nowMs) : text;
}

function parseTime(text: string): number | undefined {
  const parts = pattern.exec(text);
  if (parts === null) return undefined;
  const [fraction = "", sign, offsetHours, offsetMinutes] = parts.slice(7);
  const offset = (Number(offsetHours ?? 0) * 60 + Number(offsetMinutes ?? 0)) * (sign === "-" ? -1 : 1);
  return fromUtcParts(parts.slice(1, 7).map(Number)) - offset * 60_000 + Math.floor(Number(`0${fraction}`) * 1000);
}
