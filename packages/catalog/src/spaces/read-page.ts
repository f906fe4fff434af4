import type { Clock, MachineStore, SpacePage, SpaceQuery } from "@revoada/fabric";
import { spaceEntryBytes } from "@revoada/fabric/key-space";
import { rangeSteps } from "../core/read.ts";
import { decodeEntry } from "../core/spaces/layout.ts";
import type { StoredSpace } from "../core/spaces/stored-space.ts";
import { CatalogCompactedError, CatalogFutureRevisionError } from "../errors.ts";
import { inTurns } from "../in-turns.ts";
import type { ReadPacer } from "../read-pacer.ts";

/** An answer is encoded in one turn, and fits into a message. */
const [pageEntries, pageBytes] = [2_048, 2_097_152];
const noValue = new Uint8Array(0);

interface Reading {
  readonly store: MachineStore;
  readonly clock: Clock;
  readonly pacer: ReadPacer;
}

/** Reads the first page of a range. `space` must be the store's newest state. */
export function readPage(
  reading: Reading,
  space: StoredSpace,
  query: SpaceQuery,
  signal: AbortSignal | undefined,
): SpacePage | Promise<SpacePage> {
  if (query.end !== undefined || query.revision !== undefined || query.limit === 0 || query.keysOnly === true)
    return scan(reading, space, query, signal);
  const entry = space.get(query.key);
  const entries = entry === undefined ? [] : [entry];
  return { revision: space.revision, entries, more: false, count: entries.length };
}

async function scan(
  { store, clock, pacer }: Reading,
  space: StoredSpace,
  query: SpaceQuery,
  signal: AbortSignal | undefined,
): Promise<SpacePage> {
  const { revision: newest, state, layout } = space;
  const { revision = newest, limit = pageEntries, maxBytes = pageBytes, count } = query;
  if (revision > newest) throw new CatalogFutureRevisionError(revision, newest);
  const at = space.lastAt(Math.max(1, revision));
  if (at === undefined) throw new CatalogCompactedError(revision, space.compactedRevision());
  const bounds = { limit: Math.min(limit, pageEntries), maxBytes: Math.min(maxBytes, pageBytes) };
  const view = store.view();
  const steps = rangeSteps(view, state, { ...layout.keys.range(query), ...bounds, revision: at, count });
  const found = await inTurns(steps, clock, signal).finally(() => view.dispose());
  const entries = found.entries.map(({ key, value }) => decodeEntry(layout.keys.inner(key), value));
  if (entries.length > 1) await pacer.admit(entries.reduce((sum, entry) => sum + spaceEntryBytes(entry), 0));
  return {
    ...found,
    revision: newest,
    entries: query.keysOnly === true ? entries.map((one) => ({ ...one, value: noValue })) : entries,
  };
}
