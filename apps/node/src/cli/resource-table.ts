import type { PlainValue, ResourceRef, Revision, StoredResource } from "@revoada/fabric";
import type { Column } from "@revoada/face-k8s/kinds";
import type { Pod } from "@revoada/workload";
import { objectOf, type KnownKind } from "./kinds.ts";
import type { ListPrinter } from "./list-printers.ts";
import { oneLine } from "./output.ts";
import { valueOf } from "./resource-access.ts";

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

/** Resources of one kind in the columns of kubectl, one row after another. The first rows set the widths. */
export class ResourceTable implements ListPrinter<TableRow> {
  readonly #options: ResourceTableOptions;
  #widths: readonly number[] | undefined;

  constructor(options: ResourceTableOptions) {
    this.#options = options;
  }

  rowOf(resource: StoredResource): TableRow {
    const shown = { ref: resource.ref, revision: resource.revision, value: valueOf(resource) };
    try {
      return { cells: this.#cells(shown), notes: waitNotes(shown) };
    } catch {
      // Printers rely on the types of fields, which the raw log does not check.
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

  /** Unlike kubectl, always shows a pod's node. */
  #isShown({ name, priority }: Column): boolean {
    return priority === 0 || this.#options.isWide || (name === "Node" && this.#options.known.kind === "Pod");
  }

  #headings(): readonly string[] {
    const { known, withNamespace } = this.#options;
    const own = known.printer?.columns.filter((column) => this.#isShown(column)).map(({ name }) => name.toUpperCase());
    return [...(withNamespace ? ["NAMESPACE"] : []), ...(own ?? ["NAME", "REVISION"])];
  }

  #cells({ ref, revision, value }: ShownResource): readonly string[] {
    const { known, withNamespace, nowMs } = this.#options;
    const { printer } = known;
    const place = withNamespace ? [ref.namespace ?? "-"] : [];
    if (printer === undefined) return [...place, ref.name, String(revision)];
    const cells = printer
      .cells(objectOf(ref, value), nowMs())
      .filter((_, index) => this.#isShown(printer.columns[index] as Column));
    return [...place, ...cells.map((cell) => oneLine(textOf(cell)))];
  }
}

/** A cell of a printer as text. */
export function textOf(cell: unknown): string {
  if (cell === undefined || cell === null) return "";
  return typeof cell === "string" ? cell : JSON.stringify(cell);
}
