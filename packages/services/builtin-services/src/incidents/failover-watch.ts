/** Follows the volumes that have lost writes in a failover. It decodes none: the recorder does. */
import { setImmediate } from "node:timers/promises";
import type { CatalogEntry, PrivateCatalog, Revision } from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { keyAfter } from "@revoada/utils";
import { failoversAnnotation } from "@revoada/workload/internal/objects";

const pageSize = 100;
const allVolumes = resourceRange({ group: "", kind: "PersistentVolume" });

function hasFailedOver({ value }: CatalogEntry): boolean {
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength).includes(failoversAnnotation);
}

async function scan(catalog: PrivateCatalog, revision: Revision): Promise<Map<string, CatalogEntry>> {
  const found = new Map<string, CatalogEntry>();
  for (let { start } = allVolumes; ; await setImmediate()) {
    const page = { ...allVolumes, start, revision, limit: pageSize, count: false };
    const { entries, more } = await catalog.range(page, { consistency: "stale" });
    for (const stored of entries.filter(hasFailedOver)) found.set(stored.key.toHex(), stored);
    const last = entries.at(-1);
    if (!more || last === undefined) return found;
    start = keyAfter(last.key);
  }
}

/** Calls `onChange` with all of them, at first and after each change, until the signal aborts. */
export async function watchFailovers(
  catalog: PrivateCatalog,
  onChange: (volumes: readonly CatalogEntry[]) => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const revision = catalog.revision();
    const found = await scan(catalog, revision);
    if (signal.aborted) return;
    onChange([...found.values()]);
    const request = { ...allVolumes, fromRevision: (revision + 1) as Revision, previous: false, resetEntries: false };
    for await (const batch of catalog.watch({ ...request, signal })) {
      if (batch.type === "reset") break;
      if (batch.type === "progress") continue;
      let hasChanged = false;
      for (const event of batch.events) {
        const key = (event.type === "put" ? event.entry.key : event.key).toHex();
        if (event.type === "put" && hasFailedOver(event.entry)) found.set(key, event.entry);
        else if (!found.delete(key)) continue;
        hasChanged = true;
      }
      if (hasChanged) onChange([...found.values()]);
    }
  }
}
