import type { CatalogEntry, PrivateCatalog } from "@revoada/fabric";
import { findResourceRef, resourceRange } from "@revoada/fabric/internal";
import { sessionEndedReason } from "@revoada/workload/internal/objects";

const allNodes = resourceRange({ group: "", kind: "Node" });

function mayBeMarked(stored: CatalogEntry | undefined): boolean {
  return stored !== undefined && Buffer.from(stored.value).includes(sessionEndedReason);
}

/** Keeps in `marked` the names of the Nodes that may have the mark of a lost session. It decodes none: the recorder does. */
export async function watchSessions(
  catalog: PrivateCatalog,
  marked: Set<string>,
  onChange: () => void,
  signal: AbortSignal,
): Promise<void> {
  for await (const batch of catalog.watch({ ...allNodes, signal, previous: true, resetEntries: false })) {
    if (batch.type === "progress" || batch.type === "reset") continue;
    for (const event of batch.events) {
      if (event.type !== "put" || mayBeMarked(event.entry) === mayBeMarked(event.previous)) continue;
      const name = findResourceRef(event.entry.key)?.name ?? "";
      if (mayBeMarked(event.entry)) marked.add(name);
      else marked.delete(name);
      onChange();
    }
  }
}
