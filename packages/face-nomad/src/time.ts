// Durations and most timestamps of the API are in nanoseconds.
const millisecond = 1e6;
export const second = 1e9;
export const minute = 60e9;
export const hour = 3600e9;

const units: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: millisecond,
  s: second,
  m: minute,
  h: hour,
};

/** Parses a Go duration such as `1m30s` into nanoseconds. */
export function parseDuration(text: string): number | undefined {
  if (text === "0") return 0;
  if (!/^[-+]?((\d+(\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h))+$/.test(text)) return undefined;
  let total = 0;
  for (const [, amount, unit = ""] of text.matchAll(/([\d.]+)([^\d.]+)/g)) total += Number(amount) * (units[unit] ?? 0);
  return Math.round(text.startsWith("-") ? -total : total);
}

/** Formats nanoseconds as Go does: `1m0s`, `500ms`. */
export function formatDuration(ns: number): string {
  if (ns < 0) return `-${formatDuration(-ns)}`;
  if (ns === 0) return "0s";
  if (ns < 1e3) return `${ns}ns`;
  if (ns < millisecond) return `${ns / 1e3}µs`;
  if (ns < second) return `${ns / millisecond}ms`;
  const hours = ns >= hour ? `${Math.floor(ns / hour)}h` : "";
  const minutes = ns >= minute ? `${Math.floor((ns % hour) / minute)}m` : "";
  return `${hours}${minutes}${(ns % minute) / second}s`;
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
