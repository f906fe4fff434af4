import { InvariantError, type StoreTransaction } from "@revoada/fabric";
import { peek } from "./read.ts";
import { type CatalogState, decodeHistory, type HistoryPosition } from "./records.ts";
import { historyKey, parseHistoryKey, slotTrees, transientHistoryKey, versionKey } from "./store-keys.ts";
import { indexedBefore, indexedVersionInterval } from "./versions.ts";

/** A version that a batched put has superseded. */
interface LinkedVersion {
  readonly key: Uint8Array;
  readonly link: HistoryPosition;
}

function dropVersion(
  transaction: StoreTransaction,
  state: CatalogState,
  key: Uint8Array,
  { modRevision, place }: HistoryPosition,
): void {
  const { history, versions } = slotTrees[state.slot];
  transaction.delete(versions, versionKey(key, modRevision));
  transaction.delete(history, historyKey(modRevision, place));
}

/** Drops versions in the order of history, which the store handles fastest. Most were never indexed, as their records show. */
function dropLinked(transaction: StoreTransaction, state: CatalogState, linked: readonly LinkedVersion[]): void {
  const { history } = slotTrees[state.slot];
  const keyAt = transaction.copiesInput === true ? transientHistoryKey : historyKey;
  for (const { key, link } of linked.toSorted((one, other) => one.link.modRevision - other.link.modRevision)) {
    const position = keyAt(link.modRevision, link.place);
    const bytes = peek(transaction, history, position);
    const record = bytes === undefined ? undefined : decodeHistory(bytes, key);
    const isBatched = record?.type === "put" && record.link !== undefined;
    if (isBatched && record.version % indexedVersionInterval !== 0) transaction.delete(history, position);
    else dropVersion(transaction, state, key, link);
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
  const linked: LinkedVersion[] = [];
  let swept = state.floor;
  let done = 0;
  // A revision is swept whole, so that progress is one number; a transaction's changes are bounded.
  let last = state.swept;
  for (const { key, value } of transaction.range(history, range)) {
    const at = parseHistoryKey(key);
    if (at === undefined) throw new InvariantError("catalog: a stored history key cannot be read");
    if (done >= limit && at.revision > last) {
      swept = at.revision;
      break;
    }
    last = at.revision;
    done++;
    const record = decodeHistory(value);
    if (record.type === "put" && record.link !== undefined) {
      linked.push({ key: record.key, link: record.link });
      continue;
    }
    // A first version can follow only a deletion, which drops itself and what came before.
    if (record.type === "put" && record.version === 1) continue;
    const before = indexedBefore(transaction, state, record.key, at.revision);
    if (before !== undefined) dropVersion(transaction, state, record.key, before);
    if (record.type === "delete" && at.revision < state.floor)
      dropVersion(transaction, state, record.key, { modRevision: at.revision, place: at.place });
  }
  dropLinked(transaction, state, linked);
  return { ...state, swept };
}
