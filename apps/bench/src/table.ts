import { distribution, median } from "./statistics.ts";

/** A column: its heading, and whether its cells are words rather than figures. */
export type Column = string | { readonly heading: string; readonly words: true };

/** A column of words. */
export function words(heading: string): Column {
  return { heading, words: true };
}

/** A table in Markdown. */
export function markdownTable(columns: readonly Column[], rows: readonly (readonly string[])[]): string {
  const headings = columns.map((column) => (typeof column === "string" ? column : column.heading));
  const rule = columns.map((column) => (typeof column === "string" ? "---:" : "---"));
  const lines = [`| ${headings.join(" | ")} |`, `|${rule.join("|")}|`];
  for (const row of rows) lines.push(`| ${row.join(" | ")} |`);
  return lines.join("\n");
}

/** A table with a row for each item, from the heading and the cell of each column. */
export function tableBy<Item>(
  items: readonly Item[],
  columns: readonly (readonly [Column, (item: Item) => string])[],
): string {
  const headings = columns.map(([heading]) => heading);
  const rows = items.map((item) => columns.map(([, cell]) => cell(item)));
  return markdownTable(headings, rows);
}

/** Formats a number with thousands separators, or a dash if it was not measured. */
export function figure(value: number | undefined, digits = 0): string {
  if (value === undefined || !Number.isFinite(value)) return "–";
  return value.toLocaleString("en-US", { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** Formats a duration with precision that suits its size. */
export function milliseconds(value: number | undefined): string {
  if (value === undefined || !Number.isFinite(value)) return "–";
  return `${figure(value, value < 10 ? 2 : value < 100 ? 1 : 0)} ms`;
}

/** Formats a ratio. */
export function ratio(value: number | undefined): string {
  if (value === undefined || !Number.isFinite(value)) return "–";
  return `${figure(value, value < 10 ? 2 : value < 100 ? 1 : 0)}×`;
}

/** Formats the median and spread of per-round ratios. */
export function ratioOfRounds(rounds: readonly number[] | undefined): string {
  if (rounds === undefined || rounds.length <= 1) return ratio(rounds?.[0]);
  const apart = [Math.min(...rounds), Math.max(...rounds)].map((each) => ratio(each).replace("×", ""));
  return `${ratio(median(rounds))} (${apart.join("–")})`;
}

/** Bytes in MiB. */
export function mebibytes(bytes: number | undefined): string {
  return bytes === undefined || !Number.isFinite(bytes) ? "–" : `${figure(bytes / 2 ** 20)} MiB`;
}

/** Formats a payload size. */
export function payloadName(bytes: number): string {
  return bytes % 1024 === 0 ? `${bytes / 1024} KiB` : `${bytes} B`;
}

/** A row for each series of durations. That of a program that is not installed is undefined. */
export function durationsTable(series: Readonly<Record<string, readonly number[] | undefined>>): string {
  const rows = Object.entries(series).map(([what, samples]) => {
    const { p50, p90, p99, worst } = distribution(samples ?? []);
    return [what, figure(samples?.length), ...[p50, p90, p99, worst].map(milliseconds)];
  });
  return markdownTable([words("what"), "times", "p50", "p90", "p99", "longest"], rows);
}
