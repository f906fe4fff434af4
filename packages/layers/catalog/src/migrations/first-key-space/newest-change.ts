/*
 * etcd's clients watch from the revision that they have read, and not from the next one. A quiet space stays at that revision while the cluster
 * compacts its events, so it records which keys they changed:
 *
 *   "space-newest/" owner    [revision, [key, …]] in the meta tree
 */
import { keySpaceLimits, type StoreTransaction } from "@revoada/fabric";
import { type SpaceChange, spaceEntryBytes } from "@revoada/fabric/internal";
import { encodeUtf8 } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../../core/cbor.ts";
import { metaTree } from "../../core/store-keys.ts";
import type { StoredSpace } from "./stored-space.ts";

const maxKeys = 128;

function keyOf({ layout }: StoredSpace): Uint8Array {
  return encodeUtf8(`space-newest/${layout.owner}`);
}

export function recordNewest(transaction: StoreTransaction, space: StoredSpace, changes: readonly SpaceChange[]): void {
  if (changes.length > maxKeys) return;
  // They are read as one answer.
  if (changes.reduce((sum, { entry }) => sum + spaceEntryBytes(entry), 0) <= keySpaceLimits.transactionBytes)
    transaction.put(metaTree, keyOf(space), encodeCanonical([space.revision, changes.map(({ key }) => key)]));
}

/** The changes of the newest revision, without the previous values. Undefined if they were too many. */
export function readNewest(space: StoredSpace): readonly SpaceChange[] | undefined {
  // A restore or recovery jumps to this revision, so nobody has seen the one before it.
  if (space.counters.changedAt === 0) return [];
  const stored = space.reader.get(metaTree, keyOf(space));
  if (stored === undefined) return undefined;
  const [revision, keys] = decodeCanonical(stored) as [number, Uint8Array[]];
  return revision === space.revision
    ? keys.map((key) => ({ key, entry: space.get(key), previous: undefined }))
    : undefined;
}
