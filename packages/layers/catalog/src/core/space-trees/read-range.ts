import {
  InvariantError,
  keySpaceLimits,
  type SpaceEntry,
  type SpacePage,
  type SpaceQuery,
  type SpaceRange,
} from "@revoada/fabric";
import { isInSpaceRange, leaseKeysPageBytes, missingLease } from "@revoada/fabric/internal";
import { equalBytes } from "@revoada/utils";
import { parseVersionKey, versionBound, versionKey } from "../store-keys.ts";
import { costOf, scanCost } from "./cost.ts";
import type { Head } from "./head.ts";
import { intersection, isEmpty, mergeByKey, noBytes, spanOf } from "./span.ts";
import type { TreeSpace } from "./tree-space.ts";

/** A key that a scan has passed. Without `head`, it did not exist at the revision. */
interface Visit {
  readonly key: Uint8Array;
  readonly head: Head | undefined;
}

/** Beyond this many versions of a key, seeking is faster than scanning. */
const maxScannedVersions = 8;

/** Yields each key with ended versions once, with the first of them that ended after `revision`, if any. */
export function* endedAfter(
  space: TreeSpace,
  range: SpaceRange,
  revision: number,
): Generator<Visit & { readonly endedAt: number }, void, undefined> {
  const span = spanOf(range);
  const end = versionBound(span.end);
  let open: { readonly key: Uint8Array; head: Head | undefined; endedAt: number } | undefined;
  let start: Uint8Array | undefined = versionBound(span.key);
  while (start !== undefined) {
    const versions = space.layout.past.range(space.reader, { key: start, end });
    start = undefined;
    let scanned = 0;
    for (const { key, head } of versions) {
      const version = parseVersionKey(key);
      if (version === undefined) throw new InvariantError("catalog: a stored version key cannot be read");
      if (open === undefined || !equalBytes(open.key, version.key)) {
        if (open !== undefined) yield open;
        open = { key: version.key, head: undefined, endedAt: Infinity };
        scanned = 0;
      }
      if (open.head === undefined && version.revision > revision) {
        open.head = head;
        open.endedAt = version.revision;
      }
      if (++scanned < maxScannedVersions) continue;
      start = versionKey(open.key, open.head === undefined ? revision + 1 : Number.MAX_SAFE_INTEGER);
      break;
    }
  }
  if (open !== undefined) yield open;
}

function* newestAt(space: TreeSpace, range: SpaceRange, revision: number): Generator<Visit, void, undefined> {
  for (const version of space.candidates(range, revision)) {
    const { key, head } = version;
    const existed = head.modRevision <= revision && revision < (space.deletionOf(key, head)?.revision ?? Infinity);
    yield existed ? version : { key, head: undefined };
  }
}

function* endedAt(space: TreeSpace, range: SpaceRange, revision: number): Generator<Visit, void, undefined> {
  for (const { key, head } of endedAfter(space, range, revision))
    yield { key, head: head !== undefined && head.modRevision <= revision ? head : undefined };
}

/** The keys of a range at a revision. Those that it skips are yielded too, so that the caller can bound its work. */
export function visitsAt(space: TreeSpace, range: SpaceRange, revision: number): Iterable<Visit> {
  const newest = newestAt(space, range, revision);
  if (revision >= space.revision) return newest;
  return mergeByKey(newest, endedAt(space, range, revision), (one, other) => (one.head === undefined ? other : one));
}

/** Tells a long read when to let others run. */
export class Turns {
  #cost = 0;

  isOverAfter(cost: number): boolean {
    this.#cost += cost;
    if (this.#cost < scanCost) return false;
    this.#cost = 0;
    return true;
  }
}

/** Reads the beginning of a range at a revision that is kept. The store must not change meanwhile. */
export function* pageSteps(
  space: TreeSpace,
  query: SpaceQuery & { readonly revision: number; readonly limit: number; readonly maxBytes: number },
): Generator<void, SpacePage, undefined> {
  const { revision } = space;
  const needsValues = query.keysOnly !== true;
  const entries: SpaceEntry[] = [];
  const turns = new Turns();
  let count = 0;
  let bytes = 0;
  let more = false;
  for (const { key, head } of visitsAt(space, query, query.revision)) {
    // Loading a value takes several times as long as passing a key.
    if (turns.isOverAfter(costOf(key) * (needsValues && !more ? 4 : 1))) yield;
    if (head === undefined) continue;
    count++;
    if (more) continue;
    bytes += key.length + (needsValues ? head.valueBytes : 0);
    more = entries.length >= query.limit || (bytes > query.maxBytes && entries.length > 0);
    if (more) {
      const total = query.count === false ? entries.length : yield* countSteps(space, query, query.revision);
      if (total !== undefined) return { revision, entries, more, count: total };
    } else entries.push(space.entry(key, head, needsValues));
  }
  return { revision, entries, more, count };
}

/** Takes the store's count, and undoes the events after `revision`. Undefined if a scan is needed or cheaper. */
function* countSteps(
  space: TreeSpace,
  range: SpaceRange,
  revision: number,
): Generator<void, number | undefined, undefined> {
  const { reader, layout, deletions } = space;
  const span = spanOf(range);
  const pending = deletions.filter((deletion) => !isEmpty(intersection(deletion, span)));
  if (pending.some((deletion) => deletion.revision <= revision)) return undefined;
  const newest = yield* layout.current.count(reader, span);
  if (newest === undefined || space.revision - revision > newest) return undefined;
  let count = newest;
  // Their deletions are not yet among the events.
  for (const deletion of pending) {
    const overtaken = yield* layout.overtaken(deletion).count(reader, span);
    if (overtaken === undefined) return undefined;
    count += overtaken;
  }
  let undone = 0;
  const turns = new Turns();
  for (const { key, entry } of space.eventsAfter(revision)) {
    if (++undone > newest) return undefined;
    if (isInSpaceRange(key, range)) count += entry === undefined ? 1 : -Number(entry.version === 1);
    if (turns.isOverAfter(costOf(key, entry?.value.length))) yield;
  }
  return count;
}

/** Reads a page of the keys of a lease, or all of them without `from`. */
export function* leaseKeySteps(
  space: TreeSpace,
  id: bigint,
  from: Uint8Array | undefined,
): Generator<void, Uint8Array[], undefined> {
  if (space.stored.lease(id) === undefined) throw missingLease(id);
  const keys: Uint8Array[] = [];
  const turns = new Turns();
  let bytes = 0;
  for (const { key, head } of space.newest({ key: from ?? noBytes, end: noBytes }, id)) {
    if (turns.isOverAfter(costOf(key))) yield;
    if (space.deletionOf(key, head) !== undefined) continue;
    keys.push(key);
    bytes += key.length + keySpaceLimits.entryBytes;
    if (from !== undefined && bytes >= leaseKeysPageBytes) break;
  }
  return keys;
}
