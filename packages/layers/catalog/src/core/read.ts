import {
  InvariantError,
  type CatalogEntry,
  type CatalogEvent,
  type LeaseId,
  type Revision,
  type StoreReader,
} from "@revoada/fabric";
import { boundsOf, inRange, type KeyRange } from "./bytes.ts";
import {
  decodeCurrent,
  decodeHistory,
  decodeState,
  type CatalogState,
  type CurrentRecord,
  type HistoryPosition,
} from "./records.ts";
import { historyKey, metaTree, parseHistoryKey, slotTrees, stateKey, transientHistoryKey } from "./store-keys.ts";
import { indexedBefore, type KeyVersion, versionsAt } from "./versions.ts";

export function readState(reader: StoreReader): CatalogState {
  return decodeState(reader.get(metaTree, stateKey));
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
function findEntry(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  { modRevision, place }: HistoryPosition,
): CatalogEntry | undefined {
  const bytes = reader.get(slotTrees[state.slot].history, transientHistoryKey(modRevision, place));
  const record = bytes === undefined ? undefined : decodeHistory(bytes, key);
  if (record?.type !== "put") return undefined;
  const { createRevision, version, lease } = record;
  return entryOf(state, key, { createRevision, modRevision, version, place, lease }, record.value);
}

/** The value at a position that must be in history. */
export function loadEntry(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  position: HistoryPosition,
): CatalogEntry {
  const entry = findEntry(reader, state, key, position);
  if (entry !== undefined) return entry;
  throw new InvariantError(`catalog: revision ${position.modRevision} lacks the value of place ${position.place}`);
}

/** The bytes are valid only until the next read. */
export function peek(reader: StoreReader, tree: string, key: Uint8Array): Uint8Array | undefined {
  return reader.peek === undefined ? reader.get(tree, key) : reader.peek(tree, key);
}

export function readCurrent(reader: StoreReader, state: CatalogState, key: Uint8Array): CurrentRecord | undefined {
  const bytes = peek(reader, slotTrees[state.slot].current, key);
  return bytes === undefined ? undefined : decodeCurrent(bytes);
}

/** The newest value of a key. */
export function readEntry(reader: StoreReader, state: CatalogState, key: Uint8Array): CatalogEntry | undefined {
  const record = readCurrent(reader, state, key);
  return record === undefined ? undefined : loadEntry(reader, state, key, record);
}

/** The value of a live key, without a copy. It is valid only until the next read. */
export function peekValue(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  { modRevision, place }: CurrentRecord,
): Uint8Array | undefined {
  const bytes = peek(reader, slotTrees[state.slot].history, transientHistoryKey(modRevision, place));
  const record = bytes === undefined ? undefined : decodeHistory(bytes, key);
  return record?.type === "put" ? record.value : undefined;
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

function* newestVersions(
  reader: StoreReader,
  state: CatalogState,
  range: KeyRange,
): Generator<KeyVersion, void, undefined> {
  for (const { key, record } of currentKeys(reader, state, range))
    yield { key, modRevision: record.modRevision, place: record.place, record };
}

/** All live entries in key order, one at a time. */
export function* readEntries(reader: StoreReader, state: CatalogState): Generator<CatalogEntry, void, undefined> {
  for (const { key, value } of reader.range(slotTrees[state.slot].current)) {
    yield loadEntry(reader, state, key, decodeCurrent(value));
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
  const { revision = state.revision } = query;
  const versions =
    revision >= state.revision
      ? newestVersions(reader, state, query)
      : versionsAt(reader, state, boundsOf(query), revision);
  for (const version of versions) {
    count++;
    if (!isFull) {
      const entry = entries.length < limit ? readVersion(reader, state, version, query.keysOnly === true) : undefined;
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
  const tree = slotTrees[state.slot].current;
  const bounds = boundsOf(query);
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

function readVersion(reader: StoreReader, state: CatalogState, version: KeyVersion, isKeyOnly: boolean): CatalogEntry {
  const { key, record } = version;
  if (!isKeyOnly) return loadEntry(reader, state, key, version);
  if (record !== undefined) return entryOf(state, key, record, noValue);
  return { ...loadEntry(reader, state, key, version), value: noValue };
}

/** The version before a change, unless it was compacted. `link` is its position, and required if the change has one. */
export function readPrevious(
  reader: StoreReader,
  state: CatalogState,
  key: Uint8Array,
  revision: number,
  link: HistoryPosition | undefined,
): CatalogEntry | undefined {
  if (revision === 0) return undefined;
  // Unless a link says otherwise, the predecessor is indexed.
  const position = link ?? indexedBefore(reader, state, key, revision);
  return position === undefined ? undefined : findEntry(reader, state, key, position);
}

/** One stored change, still without the previous value. */
export interface HistoryItem {
  readonly revision: number;
  readonly place: number;
  readonly event: CatalogEvent;
  readonly link: HistoryPosition | undefined;
}

/** Yields the changes from a revision on, in order. Restores produce no events. */
export function* readHistory(
  reader: StoreReader,
  state: CatalogState,
  fromRevision: number,
  fromPlace = 0,
): Generator<HistoryItem, void, undefined> {
  const { history } = slotTrees[state.slot];
  for (const { key, value } of reader.range(history, { start: historyKey(Math.max(fromRevision, 1), fromPlace) })) {
    const at = parseHistoryKey(key);
    if (at === undefined) throw new InvariantError("catalog: a stored history key cannot be read");
    const record = decodeHistory(value);
    const modRevision = at.revision as Revision;
    const event: CatalogEvent =
      record.type === "delete"
        ? { type: "delete", key: record.key, modRevision }
        : {
            type: "put",
            entry: entryOf(state, record.key, { ...record, modRevision: at.revision, place: at.place }, record.value),
          };
    yield { ...at, event, link: record.type === "put" ? record.link : undefined };
  }
}
