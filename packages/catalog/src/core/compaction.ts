import { InvariantError, type StoreTransaction } from "@revoada/fabric";
import { type CatalogState, decodeHistory, type HistoryRecord } from "./records.ts";
import { historyKey, parseHistoryKey, slotTrees, versionKey } from "./store-keys.ts";
import { indexedBefore } from "./versions.ts";

/** Removes the version that the change at `revision` has superseded. */
function dropPredecessor(
  transaction: StoreTransaction,
  state: CatalogState,
  change: HistoryRecord,
  revision: number,
): void {
  const { history, versions } = slotTrees[state.slot];
  const link = change.type === "put" ? change.link : undefined;
  const before = link ?? indexedBefore(transaction, state, change.key, revision);
  if (before === undefined) return;
  transaction.delete(versions, versionKey(change.key, before.modRevision));
  transaction.delete(history, historyKey(before.modRevision, before.place));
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
  const { history, versions } = slotTrees[state.slot];
  const range = { start: historyKey(state.swept, 0), end: historyKey(state.floor + 1, 0) };
  let done = 0;
  // A revision is swept whole, so that progress is one number; a transaction's changes are bounded.
  let last = state.swept;
  for (const { key, value } of transaction.range(history, range)) {
    const at = parseHistoryKey(key);
    if (at === undefined) throw new InvariantError("catalog: a stored history key cannot be read");
    if (done >= limit && at.revision > last) return { ...state, swept: at.revision };
    last = at.revision;
    done++;
    const record = decodeHistory(value);
    dropPredecessor(transaction, state, record, at.revision);
    if (record.type === "delete" && at.revision < state.floor) {
      transaction.delete(history, key);
      transaction.delete(versions, versionKey(record.key, at.revision));
    }
  }
  return { ...state, swept: state.floor };
}
