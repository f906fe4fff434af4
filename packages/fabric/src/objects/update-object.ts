import type { Revision } from "../ids.ts";
import type { Fence } from "../seams/lease.ts";
import { type CatalogObject, type ObjectCatalog, ObjectConflictError, type ObjectValue } from "../seams/objects.ts";
import { refusePromise } from "../util/refuse-promise.ts";
import type { ResourceRef } from "./resource.ts";

const maxUpdateAttempts = 16;

/**
 * Reads an object, calls `change` for its new content, and writes that. Starts again where another writer was faster.
 *
 * `change` gets undefined for a missing object. It returns the new content, `"delete"`, or `"keep"` for no change. Rejects with `CATALOG_CONFLICT`
 * after 16 attempts. Resolves with the revision of the write, or undefined where nothing changed.
 */
export async function updateObject(
  objects: Pick<ObjectCatalog, "get" | "write">,
  ref: ResourceRef,
  change: (current: CatalogObject | undefined) => ObjectValue | "delete" | "keep",
  options: { readonly signal?: AbortSignal; readonly fence?: Fence } = {},
): Promise<Revision | undefined> {
  const { fence, ...call } = options;
  for (let attempt = 0; attempt < maxUpdateAttempts; attempt += 1) {
    // The first look needs no quorum: the expectation catches what this replica did not know yet.
    const current = await objects.get(ref, { ...call, consistency: attempt === 0 ? "stale" : "linearizable" });
    const next = refusePromise("change", change(current));
    if (next === "keep" || (next === "delete" && current === undefined)) {
      if (attempt > 0) return undefined;
      continue;
    }
    const { succeeded, revision } = await objects.write(
      {
        expect: [{ ref, revision: current?.revision ?? 0 }],
        writes: [next === "delete" ? { type: "delete", ref } : { type: "put", ref, value: next }],
        ...(fence === undefined ? {} : { fence }),
      },
      call,
    );
    if (succeeded) return revision;
  }
  throw new ObjectConflictError(ref, maxUpdateAttempts);
}
