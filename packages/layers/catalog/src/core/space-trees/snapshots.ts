/* A catalog's snapshot consists of ordinary keys. The entries of a space with trees follow its marker under serial numbers, with their keys in the values. */
import {
  type CatalogEntry,
  keySpaceLimits,
  type RestoredEntry,
  type SpaceEntry,
  type StoreReader,
  type StoreTransaction,
} from "@revoada/fabric";
import { equalBytes, readCounter } from "@revoada/utils";
import type { CatalogState } from "../records.ts";
import { counterBytes, liveCounters, stagedCounters } from "../spaces/counters.ts";
import { isExported, needsTrees, ownerOf, SpaceLayout } from "../spaces/layout.ts";
import { StoredSpace } from "../../migrations/first-key-space/stored-space.ts";
import type { Slot } from "../store-keys.ts";
import { decodeEvent, encodeEvent } from "./event-log.ts";
import { newStatus, TreeLayout } from "./layout.ts";
import { visitsAt } from "./read-range.ts";
import { allKeys } from "./span.ts";
import { TreeSpace } from "./tree-space.ts";
import { TreeWriter } from "./tree-writer.ts";

/** The spaces that have trees, by owner. */
export function treeSpaces(reader: StoreReader, state: CatalogState): ReadonlyMap<string | undefined, TreeSpace> {
  const spaces = liveCounters
    .owners(reader)
    .flatMap((owner) => TreeSpace.of(new StoredSpace(reader, state, new SpaceLayout(owner))) ?? []);
  return new Map(spaces.map((space) => [space.stored.layout.owner, space]));
}

/** Adds the entries of `spaces` to those of the catalog. For each one that it skips, it yields the number of bytes read. */
export function* withSpaceEntries(
  entries: Iterable<CatalogEntry>,
  spaces: ReturnType<typeof treeSpaces>,
): Generator<CatalogEntry | number, void, undefined> {
  for (const entry of entries) {
    const space = spaces.get(ownerOf(entry.key));
    if (space === undefined) yield entry;
    else if (equalBytes(entry.key, space.stored.layout.marker)) yield* entriesOf(space, entry);
    else yield space.stored.layout.leases.has(entry.key) ? entry : entry.key.length + entry.value.length;
  }
}

function* entriesOf(space: TreeSpace, marker: CatalogEntry): Generator<CatalogEntry | number, void, undefined> {
  const { exported } = space.stored.layout;
  yield { ...marker, value: counterBytes(space.revision) };
  let serial = 0;
  for (const { key, head } of visitsAt(space, allKeys, space.revision))
    yield head === undefined
      ? key.length
      : {
          ...marker,
          key: exported.outer(counterBytes(serial++)),
          value: encodeEvent(key, space.entry(key, head)),
        };
}

function importedEntry(value: Uint8Array): SpaceEntry | undefined {
  const { key, entry } = decodeEvent(value);
  return key.length <= keySpaceLimits.keyBytes ? entry : undefined;
}

export function isUnreadableExport({ key, value }: RestoredEntry): boolean {
  return isExported(key) && importedEntry(value) === undefined;
}

/** Writes the spaces with trees in a chunk of a restore into the slot of `state`. */
export function stageTrees(
  transaction: StoreTransaction,
  state: CatalogState,
  entries: readonly RestoredEntry[],
): void {
  for (const [owner, own] of Map.groupBy(entries, ({ key }) => (needsTrees(key) ? ownerOf(key) : undefined))) {
    if (owner === undefined) continue;
    const stored = new StoredSpace(transaction, state, new SpaceLayout(owner));
    stored.counters = stagedCounters.read(transaction, owner);
    const layout = new TreeLayout(state.slot, owner);
    const space = new TreeSpace(stored, layout, layout.readStatus(transaction) ?? newStatus("moved", 0));
    const writer = new TreeWriter(transaction, space);
    for (const { key, value } of own) {
      const entry = isExported(key) ? importedEntry(value) : undefined;
      space.counters.revision = Math.max(space.revision, entry?.modRevision ?? readCounter(value, 0) ?? 0);
      if (entry !== undefined && space.head(entry.key) === undefined) writer.adopt(entry);
    }
    layout.writeStatus(transaction, space.status);
    stagedCounters.write(transaction, owner, space.counters);
  }
}

/** The number of staged entries that have not become ordinary keys. */
export function stagedInTrees(reader: StoreReader, slot: Slot): number {
  return stagedCounters
    .owners(reader)
    .reduce((sum, owner) => sum + (new TreeLayout(slot, owner).readStatus(reader)?.adopted ?? 0), 0);
}
