import { InvariantError, type StoreTransaction } from "@revoada/fabric";
import type { SweptChanges } from "./compacted-changes.ts";
import { peek } from "./read.ts";
import {
  type CatalogState,
  decodeHistory,
  historyKeyOf,
  historyLinkOf,
  type HistoryPosition,
  historyVersionOf,
} from "./records.ts";
import { historyKey, parseHistoryKey, slotTrees, transientHistoryKey, versionKey } from "./store-keys.ts";
import { erase } from "./tree-access.ts";
import type { UnindexedRevisions } from "./unindexed-revisions.ts";
import { indexedBefore, indexedVersionInterval } from "./versions.ts";

/** Consecutive links within this distance probably lead to the same few leaves of history. */
const nearbyRevisions = 1_024;

function dropVersion(
  transaction: StoreTransaction,
  state: CatalogState,
  key: Uint8Array,
  { modRevision, place }: HistoryPosition,
): void {
  const { history, versions } = slotTrees[state.slot];
  erase(transaction, versions, versionKey(key, modRevision));
  erase(transaction, history, historyKey(modRevision, place));
}

/** True if a history record that a batched put has superseded has no entry in the versions tree. */
function isUnindexed(record: Uint8Array): boolean {
  return historyLinkOf(record) !== undefined && historyVersionOf(record) % indexedVersionInterval !== 0;
}

/** Drops the first version of each revision, which a batched put has superseded. The store is fastest in the order of history. */
function dropLinked(
  transaction: StoreTransaction,
  state: CatalogState,
  revisions: readonly number[],
  unindexed: UnindexedRevisions,
): void {
  const { history } = slotTrees[state.slot];
  const keyAt = transaction.copiesInput === true ? transientHistoryKey : historyKey;
  for (const modRevision of revisions.toSorted((one, other) => one - other)) {
    const position = keyAt(modRevision, 0);
    const bytes = unindexed.has(modRevision) ? undefined : peek(transaction, history, position);
    // It may be gone, because the revision at which the last compaction ended is visited twice.
    if (bytes === undefined || isUnindexed(bytes)) erase(transaction, history, position);
    else dropVersion(transaction, state, decodeHistory(bytes).key, { modRevision, place: 0 });
  }
}

/**
 * Compacts up to `limit` changes below the floor and returns the state with its progress.
 *
 * Only each key's newest version at the floor must stay readable. A version becomes obsolete only through a later
 * change, so it is enough to visit the changes between the old and the new floor: each drops its predecessor, and a
 * deletion below the floor also drops itself.
 */
export function sweep(
  transaction: StoreTransaction,
  state: CatalogState,
  limit: number,
  unindexed: UnindexedRevisions,
  changes: SweptChanges,
): CatalogState {
  if (state.swept >= state.floor) return state;
  const { history } = slotTrees[state.slot];
  const range = { start: historyKey(state.swept, 0), end: historyKey(state.floor + 1, 0) };
  const links: number[] = [];
  let swept = state.floor;
  let done = 0;
  // A revision is swept whole, so that progress is one number; a transaction's changes are bounded.
  let last = state.swept;
  let lastLinked = state.swept;
  for (const { key, value } of transaction.peekRange?.(history, range) ?? transaction.range(history, range)) {
    const at = parseHistoryKey(key);
    if (at === undefined) throw new InvariantError("catalog: a stored history key cannot be read");
    if (done >= limit && at.revision > last) {
      swept = at.revision;
      break;
    }
    last = at.revision;
    done++;
    if (at.revision < state.floor) changes.add(historyKeyOf(value), at.revision);
    unindexed.add(at.revision, isUnindexed(value));
    const link = historyLinkOf(value);
    if (link !== undefined) {
      // Reading a scattered predecessor costs more than erasing an index entry that it may not have.
      const isNearby = Math.abs(link.modRevision - lastLinked) <= nearbyRevisions;
      // Only batched puts can be unindexed, and each is alone in its revision.
      const mayBeUnindexed = link.place === 0 && (historyVersionOf(value) - 1) % indexedVersionInterval !== 0;
      if (mayBeUnindexed && (isNearby || unindexed.has(link.modRevision))) links.push(link.modRevision);
      else dropVersion(transaction, state, decodeHistory(value).key, link);
      lastLinked = link.modRevision;
      continue;
    }
    // A first version can follow only a deletion, which drops itself and what came before.
    if (historyVersionOf(value) === 1) continue;
    const record = decodeHistory(value);
    const before = indexedBefore(transaction, state, record.key, at.revision);
    if (before !== undefined) dropVersion(transaction, state, record.key, before);
    if (record.type === "delete" && at.revision < state.floor)
      dropVersion(transaction, state, record.key, { modRevision: at.revision, place: at.place });
  }
  dropLinked(transaction, state, links, unindexed);
  return { ...state, swept };
}
