import { isFabricError, type PlainValue } from "@revoada/fabric";
import { writeJson, writeYaml } from "@revoada/format/write";
import { formatAge } from "@revoada/utils";
import type { FlagSpec } from "./command.ts";
import type { CliIo, CliOutput } from "./io.ts";

/** Machine-readable output formats. */
export type OutputFormat = "json" | "yaml";

const outputFormats: readonly OutputFormat[] = ["json", "yaml"];

/** `--output`. */
export const outputFlag: FlagSpec = {
  name: "output",
  short: "o",
  value: "FORMAT",
  summary: "machine-readable output",
  choices: outputFormats,
};

export type Style = "bold" | "dim" | "red" | "green" | "yellow" | "cyan";

export type Paint = (style: Style, text: string) => string;

const styleCodes: Readonly<Record<Style, readonly [number, number]>> = {
  bold: [1, 22],
  dim: [2, 22],
  red: [31, 39],
  green: [32, 39],
  yellow: [33, 39],
  cyan: [36, 39],
};

/** Colours for one output. Only terminals get any, and none if `NO_COLOR` is set (https://no-color.org). */
export function painter(output: CliOutput, environment: CliIo["environment"]): Paint {
  const refused = (environment["NO_COLOR"] ?? "") !== "" || environment["TERM"] === "dumb";
  if (!output.isTerminal || refused) return (_style, text) => text;
  return (style, text) => {
    const [on, off] = styleCodes[style];
    return `\u001B[${on}m${text}\u001B[${off}m`;
  };
}

/** Removes line breaks and control characters, so that a text cannot change the terminal. */
export function oneLine(text: string): string {
  // oxlint-disable-next-line no-control-regex
  return text.replaceAll(/[\u0000-\u001F\u007F-\u009F\u2028\u2029]+/g, " ").trim();
}

/** A table cell with an optional style. */
export type Cell = string | { readonly text: string; readonly style: Style };

function cellText(cell: Cell): string {
  return oneLine(typeof cell === "string" ? cell : cell.text);
}

/** `1 block`, `2 blocks`. */
export function counted(number: number, word: string): string {
  return `${number} ${word}${number === 1 ? "" : "s"}`;
}

/** The age of a Kubernetes timestamp. */
export function ageOf(time: string | null | undefined, nowMs: number): string {
  const timeMs = Date.parse(time ?? "");
  return Number.isNaN(timeMs) ? "unknown" : formatAge(timeMs, nowMs);
}

/** By heading, the longest cell that widens its column. A longer one moves only the rest of its own row. */
type MaxWidths = Readonly<Record<string, number>>;

/** Renders a table with two spaces between columns and no trailing whitespace. */
export function renderTable(
  headings: readonly string[],
  rows: readonly (readonly Cell[])[],
  paint: Paint,
  maxWidths?: MaxWidths,
): string {
  return [...tableLines(headings, rows, paint, maxWidths)].join("");
}

/** The lines of {@link renderTable}, each with its line break. */
export function* tableLines(
  headings: readonly string[],
  rows: readonly (readonly Cell[])[],
  paint: Paint,
  maxWidths?: MaxWidths,
): Generator<string, void, undefined> {
  const widths = headings.map((heading, column) =>
    rows.reduce((width, row) => {
      const { length } = cellText(row[column] ?? "");
      return length > (maxWidths?.[heading] ?? Infinity) ? width : Math.max(width, length);
    }, heading.length),
  );
  const line = (cells: readonly Cell[], decorate: (cell: Cell, text: string) => string): string =>
    cells
      .map((cell, column) => {
        const text = cellText(cell);
        const gap = column === cells.length - 1 ? "" : " ".repeat(Math.max(0, (widths[column] ?? 0) - text.length) + 2);
        return decorate(cell, text) + gap;
      })
      .join("")
      .trimEnd();
  yield `${line(headings, (_cell, text) => paint("bold", text))}\n`;
  for (const row of rows)
    yield `${line(row, (cell, text) => (typeof cell === "string" ? text : paint(cell.style, text)))}\n`;
}

/** Lines of `label  value`. */
export function renderFacts(facts: readonly (readonly [string, Cell])[], paint: Paint): string {
  const width = Math.max(...facts.map(([label]) => label.length));
  const lines = facts.map(([label, cell]) => {
    const text = cellText(cell);
    return `${paint("dim", label.padEnd(width))}  ${typeof cell === "string" ? text : paint(cell.style, text)}`.trimEnd();
  });
  return `${lines.join("\n")}\n`;
}

/** Bytes become base64, since JSON and YAML have no form for them. */
function jsonValue(value: PlainValue): PlainValue {
  if (value instanceof Uint8Array) return value.toBase64();
  if (Array.isArray(value)) return (value as readonly PlainValue[]).map(jsonValue);
  if (typeof value === "object" && value !== null) {
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, jsonValue(inner)]));
  }
  return value;
}

/** Serializes a value in a machine-readable format. */
export function renderValue(value: PlainValue, format: OutputFormat): string {
  const plain = jsonValue(value);
  return format === "json" ? `${writeJson(plain, 2)}\n` : writeYaml(plain);
}

/** One line for a failure: `error CODE: message`, or one JSON object. */
export function renderError(error: unknown, format: OutputFormat | undefined): string {
  const code = isFabricError(error) ? error.code : "CLI_INTERNAL";
  const message = oneLine(error instanceof Error ? error.message : String(error));
  if (format === "json") {
    const retryable = isFabricError(error) && error.retryable;
    return `${JSON.stringify({ error: { code, message, retryable } })}\n`;
  }
  return `error ${code}: ${message}\n`;
}
