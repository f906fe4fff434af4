import type { PlainValue, StoredResource } from "@revoada/fabric";
import type { CliOutput } from "./io.ts";
import { type OutputFormat, renderValue } from "./output.ts";
import { valueOf } from "./stored-resources.ts";

/** Prints a list in one format. Each resource is reduced to a row as it arrives, so that a long list is never held decoded or as one string. */
export interface ListPrinter<Row> {
  rowOf(resource: StoredResource): Row;
  print(rows: readonly Row[]): Iterable<string | Uint8Array>;
}

const writeLength = 65_536;

/** Writes at the pace of the reader. Joins short pieces of text, because each write is a system call. */
export async function writePieces(
  output: Pick<CliOutput, "write" | "flushed">,
  pieces: Iterable<string | Uint8Array>,
): Promise<void> {
  let text = "";
  for (const piece of pieces) {
    if (typeof piece === "string" && text.length < writeLength) text += piece;
    else {
      if (text !== "") output.write(text);
      output.write(piece);
      text = "";
      await output.flushed?.();
    }
  }
  if (text !== "") output.write(text);
  await output.flushed?.();
}

export const namePrinter: ListPrinter<string> = {
  rowOf: ({ ref }) => `${ref.kind.toLowerCase()}/${ref.name}\n`,
  print: (rows) => rows,
};

export const nativePrinter: ListPrinter<Uint8Array> = {
  rowOf: ({ body }) => body,
  print: (rows) => rows,
};

/** Prints a `List` that `apply` accepts. */
export function documentPrinter(format: OutputFormat): ListPrinter<string> {
  return {
    rowOf: (resource) => renderItem(valueOf(resource), format),
    print: (rows) => renderDocument({ apiVersion: "v1", items: [], kind: "List" }, rows, format),
  };
}

/** The text of one of the `items` of {@link renderDocument}. */
export function renderItem(value: PlainValue, format: OutputFormat): string {
  if (format === "yaml") return renderValue({ items: [value] }, format).slice("items:\n".length);
  // The result of `replaceAll` would keep each line as a string of its own.
  return ["", ...renderValue(value, format).trimEnd().split("\n")].join("\n    ");
}

/** Yields the text of `frame` with `items` in its only list. The whole may be longer than a string can be. */
export function* renderDocument(
  frame: Readonly<Record<string, string | number | readonly []>>,
  items: readonly string[],
  format: OutputFormat,
): Generator<string, void, undefined> {
  const empty = renderValue(frame, format);
  if (items.length === 0) return yield empty;
  const [head = "", tail = ""] = empty.split(format === "yaml" ? " []\n" : "]");
  yield format === "yaml" ? `${head}\n` : head;
  for (const [index, item] of items.entries()) yield format === "json" && index > 0 ? `,${item}` : item;
  yield format === "yaml" ? tail : `\n  ]${tail}`;
}
