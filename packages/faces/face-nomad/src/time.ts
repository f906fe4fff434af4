import { readDuration, writeDuration } from "@revoada/utils";

// Durations and most timestamps of the API are in nanoseconds.
const millisecond = 1e6;
export const second = 1e9;
export const minute = 60e9;
export const hour = 3600e9;

/** Parses a Go duration such as `1m30s` into nanoseconds. */
export function parseDuration(text: string): number | undefined {
  const ns = readDuration(text);
  return ns === undefined ? undefined : Number(ns);
}

/** Formats nanoseconds as Go does: `1m0s`, `500ms`. */
export function formatDuration(ns: number): string {
  return Number.isFinite(ns) ? writeDuration(BigInt(Math.round(ns))) : String(ns);
}

export function toMs(ns: number): number {
  return Math.round(ns / millisecond);
}

export function toNs(ms: number): number {
  return Math.round(ms) * millisecond;
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}
