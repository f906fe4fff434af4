import {
  InvariantError,
  type CatalogEntry,
  type CatalogEvent,
  type LeaseId,
  type Revision,
  type StoreRange,
  type StoreReader,
} from "@revoada/fabric";
import { boundsOf, equalBytes, inRange, successor, type KeyRange } from "./bytes.ts";
import {
  decodeCurrent,
  decodeHistory,
  decodeState,
  decodeVersion,
  type CatalogState,
  type CurrentRecord,
} from "./records.ts";
import {
  historyKey,
  metaTree,
  parseHistoryKey,
  parseVersionKey,
  slotTrees,
  stateKey,
  versionBound,
  versionKey,
} from "./store-keys.ts";

export function readState(reader: StoreReader): CatalogState {
  return decodeState(reader.get(metaTree, stateKey));
}

/** The position of a version in history. Restored records have revision 0. */
interface Place {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly place: number;
  /** Present if the version is the newest one. */
  readonly record?: CurrentRecord;
}

/** Restored records are stored with revision 0, which means `base`. */
export function effectiveRevision(state: CatalogState, revision: number): Revision {
  return (revision === 0 ? state.base : revision) as Revision;
}

const noValue = new Uint8Array(0);

export function entryOf(state: CatalogState, key: Uint8Array, record: CurrentRecord, value: Uint8Array): CatalogEntry {
  const entry = {
    key,
    value,
    createRevision: effectiveRevision(state, record.createRevision),
    modRevision: effectiveRevision(state, record.modRevision),
    version: record.version,
  };
  return record.lease === undefined ? entry : { ...entry, lease: record.lease as LeaseId };
}

/** The value at a position in history, unless it was compacted. */
export function findEntry(
  reader: StoreReader,
  state: CatalogState,
  { key, revision, place }: Place,
): CatalogEntry | undefined {
  const bytes = reader.get(slotTrees[state.slot].history, historyKey(revision, place));
  const record = bytes === undefined ? undefined : decodeHistory(bytes, key);
  if (record?.type !== "put") return undefined;
  const { createRevision, version, lease } = record;
  return entryOf(state, key, { createRevision, modRevision: revision, version, place, lease }, record.value);
}

function loadEntry(reader: StoreReader, state: CatalogState, place: Place): CatalogEntry {
  const entry = findEntry(reader, state, place);
  if (entry !== undefined) return entry;
  throw new InvariantError(`catalog: revision ${place.revision} lacks the value of place ${place.place}`);
}

/** Loads the value that the current record of a key points to. */
export function loadCurrent(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  record: CurrentRecord,
): CatalogEntry {
  return loadEntry(reader, state, { key, revision: record.modRevision, place: record.place });
}

export function readCurrent(reader: StoreReader, state: CatalogState, key: Uint8Array): CurrentRecord | undefined {
  const bytes = reader.get(slotTrees[state.slot].current, key);
  return bytes === undefined ? undefined : decodeCurrent(bytes);
}

/** The newest value of a key. */
export function readEntry(reader: StoreReader, state: CatalogState, key: Uint8Array): CatalogEntry | undefined {
  const record = readCurrent(reader, state, key);
  return record === undefined ? undefined : loadCurrent(reader, state, key, record);
}

/** Live keys of a range and their records, without values. */
export function* currentKeys(
  reader: StoreReader,
  state: CatalogState,
  range: KeyRange,
): Generator<{ readonly key: Uint8Array; readonly record: CurrentRecord }, void, undefined> {
  if (range.end === undefined) {
    const record = readCurrent(reader, state, range.start);
    if (record !== undefined) yield { key: range.start, record };
    return;
  }
  for (const { key, value } of reader.range(slotTrees[state.slot].current, boundsOf(range))) {
    yield { key, record: decodeCurrent(value) };
  }
}

/** The version of a key at a revision, or undefined if it did not exist then. */
function placeAt(reader: StoreReader, state: CatalogState, key: Uint8Array, revision: number): Place | undefined {
  const range = { start: versionKey(key, 0), end: versionKey(key, revision + 1), reverse: true, limit: 1 };
  for (const found of reader.range(slotTrees[state.slot].versions, range)) {
    const at = parseVersionKey(found.key);
    const record = decodeVersion(found.value);
    if (at === undefined) throw new InvariantError("catalog: a stored version key cannot be read");
    return record.deleted ? undefined : { key, revision: at.revision, place: record.place };
  }
  return undefined;
}

function* placesAt(
  reader: StoreReader,
  state: CatalogState,
  range: KeyRange,
  revision: number,
): Generator<Place, void, undefined> {
  if (revision >= state.revision) {
    for (const { key, record } of currentKeys(reader, state, range)) {
      yield { key, revision: record.modRevision, place: record.place, record };
    }
    return;
  }
  const bounds = boundsOf(range);
  const end = versionBound(bounds.end);
  for (let start = versionBound(bounds.start); ;) {
    const key = yield* scanVersions(reader, state, { start, end }, revision);
    if (key === undefined) return;
    const place = placeAt(reader, state, key, revision);
    if (place !== undefined) yield place;
    start = successor(versionKey(key, Number.MAX_SAFE_INTEGER));
  }
}

/** Beyond this many versions of a key, seeking is faster than scanning. */
const maxScannedVersions = 8;

/** Yields the version of each key at `revision`. Stops at the first key with a long history and returns that key. */
function* scanVersions(
  reader: StoreReader,
  state: CatalogState,
  range: StoreRange,
  revision: number,
): Generator<Place, Uint8Array | undefined, undefined> {
  let key: Uint8Array = noValue;
  let visible: Place | undefined;
  let scanned = 0;
  for (const stored of reader.range(slotTrees[state.slot].versions, range)) {
    const version = parseVersionKey(stored.key);
    if (version === undefined) throw new InvariantError("catalog: a stored version key cannot be read");
    if (!equalBytes(version.key, key)) {
      if (visible !== undefined) yield visible;
      key = version.key;
      visible = undefined;
      scanned = 0;
    }
    if (++scanned > maxScannedVersions) return key;
    if (version.revision > revision) continue;
    const { place, deleted } = decodeVersion(stored.value);
    visible = deleted ? undefined : { key, revision: version.revision, place };
  }
  if (visible !== undefined) yield visible;
  return undefined;
}

/** All live entries in key order, one at a time. */
export function* readEntries(reader: StoreReader, state: CatalogState): Generator<CatalogEntry, void, undefined> {
  for (const { key, value } of reader.range(slotTrees[state.slot].current)) {
    yield loadCurrent(reader, state, key, decodeCurrent(value));
  }
}

export interface RangeReading {
  readonly entries: readonly CatalogEntry[];
  readonly more: boolean;
  readonly count: number;
}

export interface RangeQuery extends KeyRange {
  readonly revision?: number | undefined;
  readonly limit?: number | undefined;
  readonly maxBytes?: number | undefined;
  readonly keysOnly?: boolean | undefined;
  /** If false, `count` may be the number of returned entries. */
  readonly count?: boolean | undefined;
}

/** Work between two yields of {@link rangeSteps}: a few milliseconds. */
const stepKeys = 256;
const stepBytes = 1_048_576;

/**
 * Reads a range as it was at a revision that the caller has checked against the floor and the newest.
 *
 * Yields after each portion of work, so that the caller can let others run. The reader must not change meanwhile.
 */
export function* rangeSteps(
  reader: StoreReader,
  state: CatalogState,
  query: RangeQuery,
): Generator<void, RangeReading, undefined> {
  const entries: CatalogEntry[] = [];
  const { limit = Number.POSITIVE_INFINITY, maxBytes = Number.POSITIVE_INFINITY } = query;
  let count = 0;
  let bytes = 0;
  let isFull = false;
  let unpaced = 0;
  for (const place of placesAt(reader, state, query, query.revision ?? state.revision)) {
    count++;
    if (!isFull) {
      const entry = entries.length < limit ? readPlace(reader, state, place, query.keysOnly === true) : undefined;
      const size = entry === undefined ? 0 : entry.key.length + entry.value.length;
      isFull = entry === undefined || (bytes + size > maxBytes && entries.length > 0);
      if (entry !== undefined && !isFull) entries.push(entry);
      bytes += size;
      unpaced += size;
      if (isFull) {
        const total = query.count === false ? entries.length : yield* countSteps(reader, state, query);
        if (total !== undefined) return { entries, more: true, count: total };
      }
    }
    if (count % stepKeys === 0 || unpaced > stepBytes) {
      unpaced = 0;
      yield;
    }
  }
  return { entries, more: isFull, count };
}

/** Counts a range without scanning it: takes the store's current count and undoes the later changes. Undefined if a scan is cheaper. */
function* countSteps(
  reader: StoreReader,
  state: CatalogState,
  query: RangeQuery,
): Generator<void, number | undefined, undefined> {
  const { revision = state.revision } = query;
  const [tree, bounds] = [slotTrees[state.slot].current, boundsOf(query)];
  let count = reader.countSteps === undefined ? reader.count?.(tree, bounds) : yield* reader.countSteps(tree, bounds);
  if (count === undefined || state.revision - revision > count) return undefined;
  let work = 0;
  for (const { event } of readHistory(reader, state, revision + 1)) {
    if (event.type === "delete") count += Number(inRange(event.key, query));
    else if (event.entry.version === 1) count -= Number(inRange(event.entry.key, query));
    work += stepBytes / stepKeys + (event.type === "put" ? event.entry.value.length : 0);
    if (work < stepBytes) continue;
    work = 0;
    yield;
  }
  return count;
}

function readPlace(reader: StoreReader, state: CatalogState, place: Place, isKeyOnly: boolean): CatalogEntry {
  if (!isKeyOnly) return loadEntry(reader, state, place);
  if (place.record !== undefined) return entryOf(state, place.key, place.record, noValue);
  return { ...loadEntry(reader, state, place), value: noValue };
}

/** The version before a change, unless it was compacted. */
export function readPrevious(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  revision: number,
): CatalogEntry | undefined {
  if (revision === 0) return undefined;
  const place = placeAt(reader, state, key, revision - 1);
  return place === undefined ? undefined : loadEntry(reader, state, place);
}

/** One stored change, still without the previous value. */
export interface HistoryItem {
  readonly revision: number;
  readonly place: number;
  readonly event: CatalogEvent;
}

/** Yields the changes from a revision on, in order. Restores produce no events. */
export function* readHistory(
  reader: StoreReader,
  state: CatalogState,
  fromRevision: number,
  range?: KeyRange,
): Generator<HistoryItem, void, undefined> {
  const { history } = slotTrees[state.slot];
  for (const { key, value } of reader.range(history, { start: historyKey(Math.max(fromRevision, 1), 0) })) {
    const at = parseHistoryKey(key);
    if (at === undefined) throw new InvariantError("catalog: a stored history key cannot be read");
    const record = decodeHistory(value);
    if (range !== undefined && !inRange(record.key, range)) continue;
    const modRevision = at.revision as Revision;
    const event: CatalogEvent =
      record.type === "delete"
        ? { type: "delete", key: record.key, modRevision }
        : {
            type: "put",
            entry: entryOf(state, record.key, { ...record, modRevision: at.revision, place: at.place }, record.value),
          };
    yield { ...at, event };
  }
}
