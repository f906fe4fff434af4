/*
 * Finds the version that a key had at a past revision.
 *
 * A version is found through the versions tree, or through the link in the history record of its successor. Batched puts write links and index only
 * every 16th version, because an entry in the versions tree is a random write. A version without a link always has its predecessor in the tree.
 */
import { InvariantError, type StoreRange, type StoreReader } from "@revoada/fabric";
import { compareBytes, equalBytes, keyAfter } from "@revoada/utils";
import {
  type CatalogState,
  type CurrentRecord,
  decodeCurrent,
  decodeHistory,
  decodeVersion,
  type HistoryPosition,
} from "./records.ts";
import { historyKey, parseVersionKey, slotTrees, versionBound, versionKey } from "./store-keys.ts";

/** Bounds the number of links that a lookup follows. Part of the replicated state: all replicas must agree. */
export const indexedVersionInterval = 16;

/** Beyond this many versions of a key, seeking is faster than scanning. */
const maxScannedVersions = 8;

/** The position of a version in history. Restored records have revision 0. */
export interface KeyVersion extends HistoryPosition {
  readonly key: Uint8Array;
  /** Present if the version is the newest one. */
  readonly record?: CurrentRecord;
}

interface KeyBounds {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

interface IndexedVersion extends HistoryPosition {
  readonly deleted: boolean;
}

function parseKey(stored: Uint8Array): { readonly key: Uint8Array; readonly revision: number } {
  const parsed = parseVersionKey(stored);
  if (parsed === undefined) throw new InvariantError("catalog: a stored version key cannot be read");
  return parsed;
}

function firstIndexed(reader: StoreReader, state: CatalogState, range: StoreRange): IndexedVersion | undefined {
  for (const { key, value } of reader.range(slotTrees[state.slot].versions, { ...range, limit: 1 })) {
    const { place, deleted } = decodeVersion(value);
    return { modRevision: parseKey(key).revision, place, deleted };
  }
  return undefined;
}

/** The newest version of a key in the versions tree that is older than `revision`. */
export function indexedBefore(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  revision: number,
): IndexedVersion | undefined {
  return firstIndexed(reader, state, { start: versionKey(key, 0), end: versionKey(key, revision), reverse: true });
}

/**
 * The version of a key at a revision, or undefined if it did not exist then. `current` is the key's current record.
 */
function versionAt(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  current: CurrentRecord | undefined,
  revision: number,
): KeyVersion | undefined {
  if (current !== undefined && current.modRevision <= revision)
    return { key, modRevision: current.modRevision, place: current.place, record: current };
  const later = { start: versionKey(key, revision + 1), end: versionKey(key, state.revision + 1) };
  let position: HistoryPosition | undefined = firstIndexed(reader, state, later) ?? current;
  if (position === undefined) return undefined;
  while (position !== undefined && position.modRevision > revision) {
    const bytes = reader.get(slotTrees[state.slot].history, historyKey(position.modRevision, position.place));
    const record = bytes === undefined ? undefined : decodeHistory(bytes, key);
    position = record?.type === "put" ? record.link : undefined;
  }
  if (position !== undefined) return { key, modRevision: position.modRevision, place: position.place };
  const indexed = indexedBefore(reader, state, key, revision + 1);
  return indexed === undefined || indexed.deleted
    ? undefined
    : { key, modRevision: indexed.modRevision, place: indexed.place };
}

interface IndexedKey {
  readonly key: Uint8Array;
  /** False only if the key has no indexed version after the wanted revision. */
  mayHaveChanged: boolean;
}

/** Yields each key of the versions tree within the bounds once. */
function* indexedKeys(
  reader: StoreReader,
  state: CatalogState,
  bounds: KeyBounds,
  revision: number,
): Generator<IndexedKey, undefined, undefined> {
  const end = versionBound(bounds.end);
  for (let start = versionBound(bounds.start); ;) {
    let open: IndexedKey | undefined;
    let scanned = 0;
    for (const stored of reader.range(slotTrees[state.slot].versions, { start, end })) {
      const version = parseKey(stored.key);
      if (open === undefined || !equalBytes(version.key, open.key)) {
        if (open !== undefined) yield open;
        open = { key: version.key, mayHaveChanged: false };
        scanned = 0;
      }
      scanned++;
      open.mayHaveChanged = version.revision > revision || scanned > maxScannedVersions;
      if (scanned > maxScannedVersions) break;
    }
    if (open !== undefined) yield open;
    if (open === undefined || scanned <= maxScannedVersions) return undefined;
    start = keyAfter(versionKey(open.key, Number.MAX_SAFE_INTEGER));
  }
}

/** Yields the version of each key within the bounds at a past revision, in key order. */
export function* versionsAt(
  reader: StoreReader,
  state: CatalogState,
  bounds: KeyBounds,
  revision: number,
): Generator<KeyVersion, void, undefined> {
  // A key that has been deleted is in the versions tree only.
  const indexed = indexedKeys(reader, state, bounds, revision);
  let next = indexed.next().value;
  function* deletedBefore(liveKey: Uint8Array): Generator<KeyVersion, void, undefined> {
    for (; next !== undefined && compareBytes(next.key, liveKey) <= 0; next = indexed.next().value) {
      if (!next.mayHaveChanged || equalBytes(next.key, liveKey)) continue;
      const version = versionAt(reader, state, next.key, undefined, revision);
      if (version !== undefined) yield version;
    }
  }
  try {
    for (const { key, value } of reader.range(slotTrees[state.slot].current, bounds)) {
      if (next !== undefined) yield* deletedBefore(key);
      const version = versionAt(reader, state, key, decodeCurrent(value), revision);
      if (version !== undefined) yield version;
    }
    yield* deletedBefore(bounds.end);
  } finally {
    indexed.return(undefined);
  }
}
