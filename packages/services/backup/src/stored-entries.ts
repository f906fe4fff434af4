/** The entries of a catalog or a snapshot, and the objects in them. */
import { isDeepStrictEqual } from "node:util";
import type { Catalog, CatalogEntry, CatalogObject, RestoredEntry } from "@revoada/fabric";
import { findResourceRef } from "@revoada/fabric/internal";
import { type ObjectCodec, resourceKey } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { faultOf, usableObject } from "@revoada/workload/internal/controller";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

export const codec: ObjectCodec = storedObjectCodec(defaultFormats());

/** Undefined for a private key, and for a value that is malformed, encrypted or stored as a blob. */
export function objectIn({ key, value: bytes }: RestoredEntry): KubernetesObject | undefined {
  const ref = findResourceRef(key);
  if (ref === undefined) return undefined;
  try {
    const value = codec.decode(bytes, ref);
    return faultOf(ref, value) === undefined ? usableObject({ ref, value } as CatalogObject) : undefined;
  } catch {
    return undefined;
  }
}

/** An object that equals the one in `original` keeps the format that it was written in. */
export function entryOf(object: KubernetesObject, original?: RestoredEntry): RestoredEntry {
  if (original !== undefined && isDeepStrictEqual(object, objectIn(original))) return original;
  return { key: resourceKey(refOf(object)), value: codec.encode(valueOf(object), refOf(object)) };
}

/** Read in small pages, because Raft shares this thread. */
export async function readEntries(
  catalog: Catalog,
  range: { readonly start: Uint8Array; readonly end: Uint8Array },
): Promise<readonly CatalogEntry[]> {
  const all: CatalogEntry[] = [];
  for (let { start } = range; ;) {
    const { entries, more } = await catalog.range({ start, end: range.end, limit: 100 });
    all.push(...entries);
    const last = entries.at(-1);
    if (!more || last === undefined) return all;
    start = Uint8Array.of(...last.key, 0);
  }
}
