import type { Instance, Tone } from "../src/protocol.ts";

const clock = { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" } as const;
const seconds = new Intl.DateTimeFormat("en", clock);
const milliseconds = new Intl.DateTimeFormat("en", { ...clock, fractionalSecondDigits: 3 });
const days = new Intl.DateTimeFormat("en", { dateStyle: "medium" });
const collator = new Intl.Collator("en", { numeric: true });
const severity: readonly Tone[] = ["bad", "warning", "good", "idle"];

export const timeZone: string = seconds.resolvedOptions().timeZone;
export const timeOfDay = (timeMs: number): string => seconds.format(timeMs);
export const exactTime = (timeMs: number): string => milliseconds.format(timeMs);
export const day = (timeMs: number): string => days.format(timeMs);

/** With the date, unless it is today's. Empty for 0, which stands for an unknown time. */
export function when(timeMs: number): string {
  if (timeMs === 0) return "";
  return day(timeMs) === day(Date.now()) ? timeOfDay(timeMs) : `${day(timeMs)}, ${timeOfDay(timeMs)}`;
}

export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** In its largest unit, rounded. */
export function duration(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (ms < 60_000) return "less than a minute";
  if (minutes < 120) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} hours` : `${Math.round(minutes / (24 * 60))} days`;
}

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;
export const sentence = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1).replace(/\.?$/, ".");
export const compareText = (one: string, other: string): number => collator.compare(one, other);
export const isTroubled = ({ tone }: { readonly tone: Tone }): boolean => tone === "bad" || tone === "warning";

export function troubledFirst<Item extends { readonly tone: Tone; readonly name: string }>(
  one: Item,
  other: Item,
): number {
  return severity.indexOf(one.tone) - severity.indexOf(other.tone) || compareText(one.name, other.name);
}

/** Finished pods come last, the newest of them first. */
export function currentFirst(one: Instance, other: Instance): number {
  if (one.isFinished && other.isFinished) return other.createdMs - one.createdMs;
  return Number(one.isFinished) - Number(other.isFinished) || troubledFirst(one, other);
}

/** True if each word of the query is part of one of the texts. */
export function matches(query: string, texts: readonly string[]): boolean {
  const text = texts.join(" ").toLowerCase();
  return query
    .toLowerCase()
    .split(" ")
    .every((word) => text.includes(word));
}

/** The address of a section, or of one item in it. */
export function linkTo(section: string, id?: string): string {
  return `#/${section}${id === undefined ? "" : `?${new URLSearchParams({ id })}`}`;
}
