import type { PlainValue, ResourceRef, Revision } from "@revoada/fabric";
import type { Column } from "@revoada/face-k8s/kinds";
import type { Pod } from "@revoada/workload";
import { objectOf, type KnownKind } from "./kinds.ts";
import { oneLine } from "./output.ts";

/** A resource as a row shows it. */
export interface ShownResource {
  readonly ref: ResourceRef;
  readonly revision: Revision;
  readonly value: PlainValue;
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
function waitNotes({ ref, value }: ShownResource): readonly string[] {
  const conditions = ref.kind === "Pod" ? (value as Partial<Pod>).status?.conditions : undefined;
  return (conditions ?? [])
    .filter(({ reason = "" }) => waitReasons.has(reason))
    .map(({ message = "" }) => oneLine(`${ref.name}: ${message}`));
}

/** Resources of one kind in the columns of kubectl, one row after another. The first rows set the widths. */
export class ResourceTable {
  readonly #options: ResourceTableOptions;
  #widths: readonly number[] | undefined;

  constructor(options: ResourceTableOptions) {
    this.#options = options;
  }

  /** Renders rows. The first call also renders the headings. */
  render(resources: readonly ShownResource[]): string {
    const rows = resources.map((one) => this.#cells(one));
    const head = this.#widths === undefined ? [this.#headings()] : [];
    const lines = [...head, ...rows];
    this.#widths ??= lines[0]?.map((_, column) =>
      lines.reduce((width, line) => Math.max(width, (line[column] ?? "").length), 0),
    );
    const widths = this.#widths ?? [];
    const render = (line: readonly string[]): string =>
      line
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join("   ")
        .trimEnd();
    return `${[...lines.map(render), ...resources.flatMap(waitNotes)].join("\n")}\n`;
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
