import type { PlainValue, ResourceRef, Revision, StoredResource } from "@revoada/fabric";
import { stringifyJson } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import { objectOf, type KnownKind } from "./kinds.ts";
import type { ListPrinter } from "./list-printers.ts";
import { oneLine } from "./output.ts";
import { valueOf } from "./stored-resources.ts";

/** A resource as a row shows it. */
interface ShownResource {
  readonly ref: ResourceRef;
  readonly revision: Revision;
  readonly value: PlainValue;
}

export interface TableRow {
  readonly cells: readonly string[];
  /** Lines to show below the table, each with its line break. */
  readonly notes: string;
}

export interface ResourceTableOptions {
  readonly known: KnownKind;
  /** With the columns of `-o wide`. */
  readonly isWide: boolean;
  /** With a column for the namespace. */
  readonly withNamespace: boolean;
  readonly nowMs: () => number;
}

const waitReasons: ReadonlySet<string> = new Set(["WaitingForFormerPod", "WaitingForSessionEnd"]);

/** Lines below the table that explain why a singleton is not replaced yet. */
function waitNotes({ ref, value }: ShownResource): string {
  const conditions = ref.kind === "Pod" ? (value as Partial<Pod>).status?.conditions : undefined;
  return (conditions ?? [])
    .filter(({ reason = "" }) => waitReasons.has(reason))
    .map(({ message = "" }) => `${oneLine(`${ref.name}: ${message}`)}\n`)
    .join("");
}

/** Resources of one kind in the columns of their face, one row after another. The first rows set the widths. */
export class ResourceTable implements ListPrinter<TableRow> {
  readonly #options: ResourceTableOptions;
  readonly #columns: KnownKind["columns"];
  #widths: readonly number[] | undefined;

  constructor(options: ResourceTableOptions) {
    this.#options = options;
    this.#columns = options.known.columns?.filter(({ isWide }) => options.isWide || !isWide);
  }

  rowOf(resource: StoredResource): TableRow {
    const shown = { ref: resource.ref, revision: resource.revision, value: valueOf(resource) };
    try {
      return { cells: this.#cells(shown), notes: waitNotes(shown) };
    } catch {
      // Columns rely on the types of fields, which the raw log does not check.
      const place = this.#options.withNamespace ? [shown.ref.namespace ?? "-"] : [];
      return { cells: [...place, shown.ref.name, "<invalid>"], notes: "" };
    }
  }

  /** Prints the headings before the first rows. */
  *print(rows: readonly TableRow[]): Generator<string, void, undefined> {
    if (rows.length === 0) return;
    if (this.#widths === undefined) {
      const headings = this.#headings();
      this.#widths = headings.map((heading, column) =>
        rows.reduce((width, { cells }) => Math.max(width, (cells[column] ?? "").length), heading.length),
      );
      yield this.#line(headings);
    }
    for (const { cells } of rows) yield this.#line(cells);
    for (const { notes } of rows) yield notes;
  }

  #line(cells: readonly string[]): string {
    const padded = cells.map((cell, column) => cell.padEnd(this.#widths?.[column] ?? 0));
    return `${padded.join("   ").trimEnd()}\n`;
  }

  #headings(): readonly string[] {
    const own = this.#columns?.map(({ name }) => name.toUpperCase());
    return [...(this.#options.withNamespace ? ["NAMESPACE"] : []), ...(own ?? ["NAME", "REVISION"])];
  }

  #cells({ ref, revision, value }: ShownResource): readonly string[] {
    const { withNamespace, nowMs } = this.#options;
    const place = withNamespace ? [ref.namespace ?? "-"] : [];
    if (this.#columns === undefined) return [...place, ref.name, String(revision)];
    const object = objectOf(ref, value);
    return [...place, ...this.#columns.map((column) => oneLine(textOf(column.cell(object, nowMs()))))];
  }
}

/** A cell as text. */
export function textOf(cell: unknown): string {
  if (cell === undefined || cell === null) return "";
  return typeof cell === "string" ? cell : stringifyJson(cell);
}
