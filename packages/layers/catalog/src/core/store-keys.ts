import { allocateBytes, copyBytes, readCounter, readUint32, writeCounter, writeUint32 } from "@revoada/utils";
import { countZeros } from "./bytes.ts";

/**
 * The names of the catalog's trees.
 *
 * The data trees exist in two slots. A restore fills the spare slot and then switches the slot number.
 */
export const metaTree = "catalog/meta";

export type Slot = 0 | 1;

export interface SlotTrees {
  /** Live key → position of its newest value. */
  readonly current: string;
  /** (revision, place) → history record. */
  readonly history: string;
  /** (key, revision) → place, for reads at past revisions. Not all versions are in it: see `versions.ts`. */
  readonly versions: string;
}

export const slotTrees: Readonly<Record<Slot, SlotTrees>> = {
  0: { current: "catalog/0/current", history: "catalog/0/history", versions: "catalog/0/versions" },
  1: { current: "catalog/1/current", history: "catalog/1/history", versions: "catalog/1/versions" },
};

/** See `space-trees/layout.ts`. */
export const spaceTrees: Readonly<Record<Slot, Readonly<Record<"spaceIndex" | "spaceEvents", string>>>> = {
  0: { spaceIndex: "catalog/0/space-index", spaceEvents: "catalog/0/space-events" },
  1: { spaceIndex: "catalog/1/space-index", spaceEvents: "catalog/1/space-events" },
};

/** Earlier releases lack these. */
export const addedTrees: readonly string[] = [...Object.values(spaceTrees[0]), ...Object.values(spaceTrees[1])];

/** Lease id → record. */
export const leasesTree = "catalog/leases";
/** (lease id, key) → nothing, for the keys of the slot in use. */
export const leaseKeysTree = "catalog/lease-keys";
/** Duty → the id of the lease that holds it. */
export const dutiesTree = "catalog/duties";

export const allTrees: readonly string[] = [
  metaTree,
  ...Object.values(slotTrees[0]),
  ...Object.values(slotTrees[1]),
  leasesTree,
  leaseKeysTree,
  dutiesTree,
  ...addedTrees,
];

export const stateKey: Uint8Array = new TextEncoder().encode("state");
export const stageKey: Uint8Array = new TextEncoder().encode("stage");
export const leasesKey: Uint8Array = new TextEncoder().encode("leases");

/** Key of a history record: 8 bytes of revision, 4 bytes of place within it. */
export function historyKey(revision: number, place: number, key: Uint8Array = new Uint8Array(12)): Uint8Array {
  writeCounter(key, 0, revision);
  writeUint32(key, 8, place);
  return key;
}

const lookupKey = new Uint8Array(12);

/** {@link historyKey} for one call. It allocates nothing, and is valid only until the next call. */
export function transientHistoryKey(revision: number, place: number): Uint8Array {
  return historyKey(revision, place, lookupKey);
}

export function parseHistoryKey(key: Uint8Array): { readonly revision: number; readonly place: number } | undefined {
  if (key.length !== 12) return undefined;
  const revision = readCounter(key, 0);
  return revision === undefined ? undefined : { revision, place: readUint32(key, 8) };
}

/**
 * Key of a version: the catalog key, escaped so that no key is a prefix of another one's, then 8 bytes of revision.
 *
 * 0x00 becomes 0x00 0xff and 0x00 0x01 ends the key, which keeps the order of the plain keys.
 */
export function versionKey(key: Uint8Array, revision: number): Uint8Array {
  const encoded = allocateBytes(key.length + countZeros(key) + 10);
  let at = 0;
  for (let index = 0; index < key.length; index++) {
    const byte = key[index] as number;
    encoded[at++] = byte;
    if (byte === 0) encoded[at++] = 0xff;
  }
  encoded[at + 1] = 1;
  writeCounter(encoded, at + 2, revision);
  return encoded;
}

/** A lower bound of all versions of `key` and of larger keys. `key` may be empty. */
export function versionBound(key: Uint8Array): Uint8Array {
  const whole = versionKey(key, 0);
  // Strips the terminator and the revision.
  return whole.subarray(0, whole.length - 10);
}

export function parseVersionKey(
  encoded: Uint8Array,
): { readonly key: Uint8Array; readonly revision: number } | undefined {
  const key = allocateBytes(encoded.length);
  let length = 0;
  for (let at = 0; at < encoded.length; at++) {
    const byte = encoded[at] as number;
    if (byte !== 0) {
      key[length++] = byte;
      continue;
    }
    const mark = encoded[++at];
    if (mark === 0xff) {
      key[length++] = 0;
      continue;
    }
    if (mark !== 1 || encoded.length !== at + 9) return undefined;
    const revision = readCounter(encoded, at + 1);
    return revision === undefined ? undefined : { key: copyBytes(key, 0, length), revision };
  }
  return undefined;
}
