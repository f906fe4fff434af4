import { zonedTime } from "@revoada/utils";

/** Cuts a text to `length` UTF-16 units, never within a character. */
export function truncate(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1).replace(/\p{Cs}$/u, "")}…`;
}

/** Replaces line breaks, control characters and marks that reverse the direction of text. */
export function oneLine(text: string, length: number): string {
  return truncate(text.replaceAll(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]+/gu, " ").trim(), length);
}

export function formatTime(timeMs: number): string {
  const time = zonedTime(timeMs).toPlainDateTime().toString({ smallestUnit: "second" });
  return `${time.replace("T", " ")} UTC`;
}

/** Such as `a, b and c`, or `a, b and 5 more`. */
export function formatNames(names: readonly string[], maxNames: number): string {
  const words = names.length > maxNames ? [...names.slice(0, maxNames), `${names.length - maxNames} more`] : names;
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}
