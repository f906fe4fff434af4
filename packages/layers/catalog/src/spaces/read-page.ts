import type { SpacePage } from "@revoada/fabric";
import { spaceEntryBytes, type SpaceRequest } from "@revoada/fabric/internal";
import { rangeSteps } from "../core/read.ts";
import { pageSteps } from "../core/space-trees/read-range.ts";
import type { TreeSpace } from "../core/space-trees/tree-space.ts";
import { decodeEntry } from "../core/spaces/layout.ts";
import type { StoredSpace } from "../migrations/first-key-space/stored-space.ts";
import { CatalogCompactedError, CatalogFutureRevisionError } from "../errors.ts";
import type { ReadPacer } from "../read-pacer.ts";
import type { ReplicaSpace } from "./replica-space.ts";

type RangeRequest = Extract<SpaceRequest, { type: "range" }>;

/** An answer is encoded in one turn, and fits into a message. */
const pageEntries = 2_048;
const pageBytes = 2_097_152;
const noValue = new Uint8Array(0);

/** Reads the first page of a range. */
export async function readPage(
  space: ReplicaSpace,
  pacer: ReadPacer,
  request: RangeRequest,
  signal: AbortSignal | undefined,
): Promise<SpacePage> {
  const { query } = request;
  if (query.end === undefined && query.revision === undefined && query.limit !== 0 && query.keysOnly !== true) {
    const newest = space.trees() ?? space.stored();
    const entry = newest.get(query.key);
    const entries = entry === undefined ? [] : [entry];
    return { revision: newest.revision, entries, more: false, count: entries.length };
  }
  const page = await space.inTurns((stored, trees) => scan(stored, trees, request), signal);
  if (page.entries.length > 1) await pacer.admit(page.entries.reduce((sum, entry) => sum + spaceEntryBytes(entry), 0));
  return page;
}

function* scan(
  stored: StoredSpace,
  trees: TreeSpace | undefined,
  { query, isResult = false }: RangeRequest,
): Generator<void, SpacePage, undefined> {
  const { revision: newest, reader, state, layout } = stored;
  const { limit = pageEntries, maxBytes = pageBytes, count } = query;
  const revision = Math.max(1, query.revision ?? newest);
  if (revision > newest) throw new CatalogFutureRevisionError(revision, newest);
  const bounds = { limit: Math.min(limit, pageEntries), maxBytes: Math.min(maxBytes, pageBytes) };
  if (trees !== undefined) {
    if (revision < trees.counters.base && !(isResult && trees.holds(revision)))
      throw new CatalogCompactedError(revision, trees.compactedRevision());
    return yield* pageSteps(trees, { ...query, ...bounds, revision });
  }
  const at = stored.lastAt(revision);
  if (at === undefined) throw new CatalogCompactedError(revision, stored.compactedRevision());
  const found = yield* rangeSteps(reader, state, { ...layout.keys.range(query), ...bounds, revision: at, count });
  const entries = found.entries.map(({ key, value }) => decodeEntry(layout.keys.inner(key), value));
  return {
    ...found,
    revision: newest,
    entries: query.keysOnly === true ? entries.map((one) => ({ ...one, value: noValue })) : entries,
  };
}
