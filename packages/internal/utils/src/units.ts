/** The length of a day in UTC. */
export const dayMs = 86_400_000;

/** `1536` as `1.5 KiB`. */
export function formatBytes(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${units[power]}`;
}

/** A span of time: `12s`, `3m20s`, `5h10m`, `2d3h`. */
export function formatSpan(milliseconds: number): string {
  const seconds = Math.floor(milliseconds / 1000);
  if (seconds < 60) return `${seconds}s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes}m${seconds % 60}s`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours}h${minutes % 60}m` : `${Math.floor(hours / 24)}d${hours % 24}h`;
}

/** How long ago something was, as {@link formatSpan} writes it. A time from a clock that is ahead is `0s` old. */
export function formatAge(atMs: number, nowMs: number): string {
  return formatSpan(Math.max(0, nowMs - atMs));
}

/** A span of time within a sentence, in one unit: `50 s`, `7 min`, `3 h`, `30 days`. */
export function formatRoundedSpan(milliseconds: number): string {
  const minutes = Math.round(milliseconds / 60_000);
  if (milliseconds < 59_500) return `${Math.max(1, Math.round(milliseconds / 1000))} s`;
  if (minutes < 120) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / (24 * 60))} days`;
}
