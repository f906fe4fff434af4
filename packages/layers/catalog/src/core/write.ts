import { InvariantError, type StoreTransaction } from "@revoada/fabric";
import { allocateBytes } from "@revoada/utils";
import type { Change, PutChange } from "./evaluate.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { attachKey, readLease, writeLease } from "./lease-records.ts";
import { type CatalogState, encodeCurrent, encodeHistory, encodeVersion } from "./records.ts";
import { transientBytes } from "./scratch.ts";
import { historyKey, slotTrees, transientHistoryKey, versionKey } from "./store-keys.ts";
import { indexedVersionInterval } from "./versions.ts";

/** Writes the changes of one transaction as one revision. */
export function writeChanges(
  transaction: StoreTransaction,
  state: CatalogState,
  changes: readonly Change[],
  isFingerprinted = false,
): CatalogState {
  const { current, history, versions } = slotTrees[state.slot];
  const revision = state.revision + 1;
  let keys = state.keys;
  /** How many keys each lease gains. */
  let attached: Map<number, number> | undefined;
  for (let place = 0; place < changes.length; place++) {
    const change = changes[place] as Change;
    const { key, leaseBefore, replaced } = change;
    const lease = change.type === "put" ? change.lease : undefined;
    if (lease !== leaseBefore) {
      attachKey(transaction, key, leaseBefore, lease);
      attached ??= new Map();
      if (leaseBefore !== undefined) attached.set(leaseBefore, (attached.get(leaseBefore) ?? 0) - 1);
      if (lease !== undefined) attached.set(lease, (attached.get(lease) ?? 0) + 1);
    }
    // This record has no link, so its predecessor must be indexed.
    if (replaced?.isUnindexed === true) {
      const entry = encodeVersion({ place: replaced.place, deleted: false });
      transaction.put(versions, versionKey(key, replaced.modRevision), entry);
    }
    append(transaction, history, historyKey(revision, place), encodeHistory(change));
    transaction.put(versions, versionKey(key, revision), encodeVersion({ place, deleted: change.type === "delete" }));
    if (change.type === "delete") {
      transaction.delete(current, key);
      keys--;
      continue;
    }
    const { createRevision, version } = change;
    const fingerprint = isFingerprinted ? fingerprintOf(change.value) : undefined;
    transaction.put(
      current,
      key,
      encodeCurrent({ createRevision, modRevision: revision, version, place, lease, fingerprint }),
    );
    if (version === 1) keys++;
  }
  attached?.forEach((by, id) => countKeys(transaction, id, by));
  return advanced(state, keys);
}

/** Writes a put without a lease as one revision. It links to the version that it replaces, and is rarely indexed. */
export function writeLinkedPut(
  transaction: StoreTransaction,
  state: CatalogState,
  change: PutChange,
  isFingerprinted: boolean,
): CatalogState {
  const { current, history, versions } = slotTrees[state.slot];
  const { key, value, createRevision, version, leaseBefore, replaced: link } = change;
  const modRevision = state.revision + 1;
  if (leaseBefore !== undefined) {
    attachKey(transaction, key, leaseBefore, undefined);
    countKeys(transaction, leaseBefore, -1);
  }
  const isUnindexed = version % indexedVersionInterval !== 0;
  const allocate = transaction.copiesInput === true ? transientBytes : allocateBytes;
  const keyAt = transaction.copiesInput === true ? transientHistoryKey : historyKey;
  const record = encodeHistory({ type: "put", key, createRevision, version, value, link }, allocate);
  append(transaction, history, keyAt(modRevision, 0), record);
  if (!isUnindexed)
    transaction.put(versions, versionKey(key, modRevision), encodeVersion({ place: 0, deleted: false }));
  const fingerprint = isFingerprinted ? fingerprintOf(value) : undefined;
  transaction.put(
    current,
    key,
    encodeCurrent({ createRevision, modRevision, version, place: 0, isUnindexed, fingerprint }, allocate),
  );
  return advanced(state, version === 1 ? state.keys + 1 : state.keys);
}

function append(transaction: StoreTransaction, tree: string, key: Uint8Array, value: Uint8Array): void {
  if (transaction.append === undefined) transaction.put(tree, key, value);
  else transaction.append(tree, key, value);
}

function advanced({ slot, revision, floor, base, swept }: CatalogState, keys: number): CatalogState {
  return { slot, revision: revision + 1, floor, base, keys, swept };
}

function countKeys(transaction: StoreTransaction, id: number, by: number): void {
  if (by === 0) return;
  const lease = readLease(transaction, id);
  if (lease === undefined) throw new InvariantError(`catalog: a key is attached to lease ${id}, which does not exist`);
  writeLease(transaction, { ...lease, keys: lease.keys + by });
}
