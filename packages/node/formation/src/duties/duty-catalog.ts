import type { Catalog, DutyCatalog } from "@revoada/fabric";
import type { HeldLease } from "./held-lease.ts";

/** Wraps the catalog for a duty, so that a singleton's writes carry its lease's fence. */
export function dutyCatalog(catalog: Catalog, duty: string, hold: HeldLease | undefined): DutyCatalog {
  const unfenced: DutyCatalog = {
    revision: () => catalog.revision(),
    compactedRevision: () => catalog.compactedRevision(),
    get: (...input) => catalog.get(...input),
    range: (...input) => catalog.range(...input),
    watch: (...input) => catalog.watch(...input),
    counts: () => catalog.counts(),
    txn: (...input) => catalog.txn(...input),
    compact: (...input) => catalog.compact(...input),
    trimHistory: async (...input) => catalog.trimHistory?.(...input),
  };
  if (hold === undefined) return unfenced;
  const fence = { duty, token: hold.token };
  return {
    ...unfenced,
    async txn(transaction, options) {
      hold.requireHeld();
      return catalog.txn({ ...transaction, fence }, options);
    },
    async trimHistory(maxBytes, options) {
      hold.requireHeld();
      return catalog.trimHistory?.(maxBytes, { ...options, fence });
    },
    async compact(revision, options) {
      hold.requireHeld();
      return catalog.compact(revision, { ...options, fence });
    },
  };
}
