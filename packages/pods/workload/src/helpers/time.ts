import { isClockSet, unlessFromFuture } from "@revoada/utils";

/** The end of the year 9999, after which RFC 3339 has no time. `Date` would throw for a lifetime that reaches much further. */
const maxSeconds = 253_402_300_799;

/** A one-entry cache: most timestamps are of the current second. */
let written = { seconds: 0, text: "1970-01-01T00:00:00Z" };

/** Formats a time as RFC 3339 in UTC, in whole seconds. */
export function timestamp(wallMs: number): string {
  const seconds = Math.min(Math.floor(wallMs / 1000), maxSeconds);
  if (seconds !== written.seconds)
    written = { seconds, text: `${new Date(seconds * 1000).toISOString().slice(0, -5)}Z` };
  return written.text;
}

const pattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/i;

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

/** Controllers read the times of all their objects, and `Temporal.Instant.from` takes 900 ns against 350. */
function parseTime(text: string): number | undefined {
  const ms = pattern.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
}
