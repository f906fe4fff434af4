/** `Intl` resolves aliases such as `PST`, which stored settings may have and `Temporal` refuses. That is slow, so it is cached. */
const zoneIds = new Map<string, string>();
const maxZoneIds = 1024;

/** The date and time of an instant in a time zone. Throws a `RangeError` for an unknown zone. */
export function zonedTime(atMs: number, zone = "UTC"): Temporal.ZonedDateTime {
  if (zoneIds.size >= maxZoneIds) zoneIds.clear();
  const id = zone === "UTC" ? zone : zoneIds.getOrInsertComputed(zone, resolveZone);
  return Temporal.Instant.fromEpochMilliseconds(Math.floor(atMs)).toZonedDateTimeISO(
    id.startsWith("SystemV/") ? offsetOf(id, atMs) : id,
  );
}

/** How far a time zone is ahead of UTC at an instant. Throws a `RangeError` for an unknown zone. */
export function zoneOffsetMs(atMs: number, zone: string): number {
  return zonedTime(atMs, zone).offsetNanoseconds / 1e6;
}

function resolveZone(timeZone: string): string {
  return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
}

/** Such as `-05:00`. `Intl` has the zones of System V, for which `Temporal` has no name. */
function offsetOf(timeZone: string, atMs: number): string {
  const text = new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" }).format(atMs);
  return text.slice(text.indexOf("GMT") + "GMT".length);
}
