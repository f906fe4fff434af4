const dayMs = 86_400_000;
/** Days of 400 years, after which the calendar repeats. */
const eraDays = 146_097;
/** Days from 1 March of year 0 to 1 January 1970. */
const epochDays = 719_468;

/** The date of a day since 1 January 1970. Years begin in March here, so that a leap day is the last one. */
function dateOf(day: number): readonly [year: number, month: number, day: number] {
  const shifted = day + epochDays;
  const era = Math.floor(shifted / eraDays);
  const dayOfEra = shifted - era * eraDays;
  const yearOfEra = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365,
  );
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const monthFromMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9;
  const year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0);
  return [year, month, dayOfYear - Math.floor((153 * monthFromMarch + 2) / 5) + 1];
}

function dayOf(year: number, month: number, day: number): number {
  const shiftedYear = month <= 2 ? year - 1 : year;
  const era = Math.floor(shiftedYear / 400);
  const yearOfEra = shiftedYear - era * 400;
  const dayOfYear = Math.floor((153 * (month > 2 ? month - 3 : month + 9) + 2) / 5) + day - 1;
  const dayOfEra = yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * eraDays + dayOfEra - epochDays;
}

function padded(value: number, width = 2): string {
  return String(value).padStart(width, "0");
}

/** Formats a time as RFC 3339 in UTC, in whole seconds. */
export function timestamp(wallMs: number): string {
  const [year, month, day] = dateOf(Math.floor(wallMs / dayMs));
  const second = Math.floor((wallMs - Math.floor(wallMs / dayMs) * dayMs) / 1000);
  const clock = [Math.floor(second / 3600), Math.floor(second / 60) % 60, second % 60].map((part) => padded(part));
  return `${padded(year, 4)}-${padded(month)}-${padded(day)}T${clock.join(":")}Z`;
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

function parseTime(text: string): number | undefined {
  const parts = pattern.exec(text);
  if (parts === null) return undefined;
  const [year, month, day, hour, minute, second] = parts.slice(1, 7).map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  const [fraction = "", sign, offsetHours, offsetMinutes] = parts.slice(7);
  const offset = (Number(offsetHours ?? 0) * 60 + Number(offsetMinutes ?? 0)) * (sign === "-" ? -1 : 1);
  const minutes = dayOf(year, month, day) * 1440 + hour * 60 + minute - offset;
  return (minutes * 60 + second) * 1000 + Math.floor(Number(`0${fraction}`) * 1000);
}
