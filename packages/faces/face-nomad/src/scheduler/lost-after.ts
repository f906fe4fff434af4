import { disconnectOf } from "../job/disconnect.ts";
import type { Allocation } from "../state/records.ts";
import { groupOf } from "../state/state.ts";
import type { Transaction } from "../state/transaction.ts";
import { toMs } from "../time.ts";

/** When `lost_after` ends for an allocation that is or becomes unknown. Undefined without that setting. */
export function lostAtMs(tx: Transaction, allocation: Allocation): number | undefined {
  const { LostAfter } = disconnectOf(groupOf(tx, allocation));
  return LostAfter > 0 ? (allocation.unknownSinceMs ?? tx.nowMs) + toMs(LostAfter) : undefined;
}
