import type { CatalogEntry } from "@revoada/fabric";
import { findResourceRef, resourceRange } from "@revoada/fabric/objects";
import { retry } from "@revoada/fabric/util";
import { sessionEndedReason } from "@revoada/workload/objects";
import type { IncidentContext } from "./observer.ts";

const allNodes = resourceRange({ group: "", kind: "Node" });

function mayBeMarked(stored: CatalogEntry | undefined): boolean {
  return stored !== undefined && Buffer.from(stored.value).includes(sessionEndedReason);
}

/** Notices when a Node may have got or lost the mark of a lost session. It decodes none: the recorder does. */
export class SessionWatch {
  readonly #context: IncidentContext;
  readonly #marked: Set<string>;
  readonly #onChange: () => void;
  #watching: AbortController | undefined;

  /** Keeps the names of such Nodes in `marked`. */
  constructor(context: IncidentContext, marked: Set<string>, onChange: () => void) {
    this.#context = context;
    this.#marked = marked;
    this.#onChange = onChange;
  }

  /** Only the node that records needs to watch. */
  setActive(isActive: boolean): void {
    if (isActive === (this.#watching !== undefined)) return;
    this.#watching?.abort();
    this.#watching = isActive ? new AbortController() : undefined;
    if (this.#watching === undefined) return;
    const { signal } = this.#watching;
    void retry("failed to watch nodes for incidents", { ...this.#context, signal }, () => this.#watch(signal));
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const catalog = this.#context.cluster.catalog();
    for await (const batch of catalog.watch({ ...allNodes, signal, previous: true, resetEntries: false })) {
      if (batch.type === "progress" || batch.type === "reset") continue;
      for (const event of batch.events) {
        if (event.type !== "put" || mayBeMarked(event.entry) === mayBeMarked(event.previous)) continue;
        const name = findResourceRef(event.entry.key)?.name ?? "";
        if (mayBeMarked(event.entry)) this.#marked.add(name);
        else this.#marked.delete(name);
        this.#onChange();
      }
    }
  }
}
