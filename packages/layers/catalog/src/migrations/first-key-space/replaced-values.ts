/*
 * The cluster compacts by age and number of revisions, so a client that overwrites large values could fill the disks. A space therefore lists its
 * revisions that replaced many bytes, and beyond a limit ends its own history at the oldest one. The records stay for compaction, without values.
 *
 *   "space-replaced/" owner 0 revision    [bytes, [[modRevision, place], …]] in the meta tree
 */
import type { StoreTransaction } from "@revoada/fabric";
import { encodeUtf8, readCounter } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../../core/cbor.ts";
import { decodeHistory, encodeHistory, type HistoryPosition } from "../../core/records.ts";
import { historyKey, metaTree, slotTrees } from "../../core/store-keys.ts";
import { counterBytes } from "../../core/spaces/counters.ts";
import { Section } from "../../core/spaces/layout.ts";
import type { StoredSpace } from "./stored-space.ts";

/** A revision that replaces less is left to compaction. */
export const listedBytes = 16_384;
const keptBytes = 268_435_456;

/** Lists the newest revision of a space, and drops the oldest values beyond the limit. */
export function listReplaced(
  transaction: StoreTransaction,
  space: StoredSpace,
  bytes: number,
  positions: readonly HistoryPosition[],
): void {
  const list = new Section(encodeUtf8(`space-replaced/${space.layout.owner}\0`));
  const record = encodeCanonical([bytes, positions.map(({ modRevision, place }) => [modRevision, place])]);
  transaction.put(metaTree, list.outer(counterBytes(space.revision)), record);
  let { base, replacedBytes } = space.counters;
  for (replacedBytes += bytes; replacedBytes > keptBytes;) {
    const [oldest] = transaction.range(metaTree, { start: list.start, end: list.end, limit: 1 });
    if (oldest === undefined) break;
    const [size, dropped] = decodeCanonical(oldest.value) as [number, [number, number][]];
    const revision = readCounter(oldest.key, list.start.length) ?? 0;
    transaction.delete(metaTree, oldest.key);
    replacedBytes -= size;
    // After a restore, these positions may hold other keys.
    if (revision <= base) continue;
    base = revision;
    for (const position of dropped)
      dropValue(transaction, slotTrees[space.state.slot].history, historyKey(...position));
  }
  space.counters = { ...space.counters, base, replacedBytes };
}

function dropValue(transaction: StoreTransaction, history: string, position: Uint8Array): void {
  const stored = transaction.get(history, position);
  const record = stored && decodeHistory(stored);
  if (record?.type === "put")
    transaction.put(history, position, encodeHistory({ ...record, value: new Uint8Array(0) }));
}
