/** Times as people type and read them. Without a zone they are in that of this machine, as for `journalctl` and `docker logs`. */

const datePattern = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d{1,9})?)? ?(Z|UTC|[+-]\d\d:?\d\d)?)?$/;

/** The last millisecond of the given second, so that a time from a table finds its row. A time without a date is of today. */
export function readTimeMs(text: string, nowMs: number): number | undefined {
  const dated = /^\d\d:/.test(text) ? `${formatPointTime(nowMs).slice(0, 10)} ${text}` : text;
  const [, date, minutes = "00:00", seconds = ":00", zone = ""] = datePattern.exec(dated) ?? [];
  // `Date.parse` takes February 30 for a day in March.
  if (date === undefined || new Date(date).getUTCDate() !== Number(date.slice(8))) return undefined;
  const offset = zone.replace("UTC", "Z").replace(/(\d\d):?(\d\d)/, "$1:$2");
  const timeMs = Date.parse(`${date}T${minutes}${seconds}${offset}`);
  if (Number.isNaN(timeMs)) return undefined;
  return seconds.includes(".") ? timeMs : timeMs + 999;
}

/** `2027-01-04 14:00:03 +01:00`, in the zone of this machine. It is valid as WHEN. */
export function formatPointTime(atMs: number): string {
  const offsetMs = -60_000 * new Date(atMs).getTimezoneOffset();
  const time = new Date(atMs + offsetMs).toISOString().slice(0, 19).replace("T", " ");
  if (offsetMs === 0) return `${time} UTC`;
  return `${time} ${offsetMs < 0 ? "-" : "+"}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
}
