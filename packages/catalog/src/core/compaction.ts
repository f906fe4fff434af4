import { InvariantError, type StoreTransaction } from "@revoada/fabric";
import { peek } from "./read.ts";
import { type CatalogState, decodeHistory, historyLinkOf, type HistoryPosition, historyVersionOf } from "./records.ts";
import { historyKey, parseHistoryKey, slotTrees, transientHistoryKey, versionKey } from "./store-keys.ts";
import { indexedBefore, indexedVersionInterval } from "./versions.ts";

/** Consecutive links within this distance probably lead to the same few leaves of history. */
const nearbyRevisions = 1_024;

function erase(transaction: StoreTransaction, tree: string, key: Uint8Array): void {
  if (transaction.erase === undefined) transaction.delete(tree, key);
  else transaction.erase(tree, key);
}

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

/**
 * Drops neighboring versions that batched puts have superseded, in the order of history, which the store handles fastest. Most were never indexed,
 * as their records show.
 */
function dropLinked(transaction: StoreTransaction, state: CatalogState, links: readonly HistoryPosition[]): void {
  const { history } = slotTrees[state.slot];
  const keyAt = transaction.copiesInput === true ? transientHistoryKey : historyKey;
  for (const link of links.toSorted((one, other) => one.modRevision - other.modRevision)) {
    const position = keyAt(link.modRevision, link.place);
    const bytes = peek(transaction, history, position);
    // The revision at which the last compaction ended is visited twice.
    if (bytes === undefined) continue;
    const isUnindexed = historyLinkOf(bytes) !== undefined && historyVersionOf(bytes) % indexedVersionInterval !== 0;
    if (isUnindexed) erase(transaction, history, position);
    else dropVersion(transaction, state, decodeHistory(bytes).key, link);
  }
}

/**
 * Compacts up to `limit` changes below the floor and returns the state with its progress.
 *
 * Only each key's newest version at the floor must stay readable. A version becomes obsolete only through a later
 * change, so it is enough to visit the changes between the old and the new floor: each drops its predecessor, and a
 * deletion below the floor also drops itself.
 */
export function sweep(transaction: StoreTransaction, state: CatalogState, limit: number): CatalogState {
  if (state.swept >= state.floor) return state;
  const { history } = slotTrees[state.slot];
  const range = { start: historyKey(state.swept, 0), end: historyKey(state.floor + 1, 0) };
  const links: HistoryPosition[] = [];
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
    const link = historyLinkOf(value);
    if (link !== undefined) {
      // Reading a scattered predecessor costs more than erasing an index entry that it may not have.
      const isNearby = Math.abs(link.modRevision - lastLinked) <= nearbyRevisions;
      // Only batched puts can be unindexed, and each is alone in its revision.
      if (isNearby && link.place === 0) links.push(link);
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
  dropLinked(transaction, state, links);
  return { ...state, swept };
}
