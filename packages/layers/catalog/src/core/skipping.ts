/*
 * Where revisions continue after the cluster has gone back to an older state (ADR 0074). The numbers are part of the log's format.
 *
 * The older state knows nothing of what followed it, not even of earlier returns to it. Only the clock has gone on meanwhile.
 */
import type { StoreTransaction } from "@revoada/fabric";
import { readTotals, writeTotals } from "./lease-records.ts";
import { skipFirstSpaceRevision } from "./spaces/counters.ts";

/** Maps the last number that a counter is known to have had to one beyond all that it may have had. */
export type Skip = (known: number) => number;

/** The start of 2024. */
const originMs = 1_704_067_200_000;
/** More than a cluster sustains, and few enough to keep Kubernetes' resource versions below 2^53 until 2080. */
const revisionsPerMs = 32;
/** A clock outside the years 2025 to 2079 is not set. */
const earliestMs = 1_735_689_600_000;
const latestMs = 3_471_292_800_000;
/** Several nodes may skip for one loss, and their clocks differ. */
const maxSkewMs = 60_000;

/** For want of a usable clock, and in the commands of earlier releases. */
export const skipBlindly: Skip = (known) => known + 1_000_000_000;

/** Skips to the number that belongs to a time. */
export function skipByClock(wallMs: number): Skip {
  if (wallMs < earliestMs || wallMs >= latestMs) return skipBlindly;
  const due = (wallMs - originMs) * revisionsPerMs;
  // At least one number is left out, since a watch notices only a gap.
  return (known) => (known < due + maxSkewMs * revisionsPerMs ? Math.max(due, known + 2) : skipBlindly(known));
}

/** Skips the numbers of what this state has no record of: later leases with their fencing tokens, and later key spaces. */
export function skipUnrecorded(transaction: StoreTransaction, skip: Skip): void {
  const { count, newest } = readTotals(transaction);
  const index = skip(newest.index);
  // Tokens compare by their term first, which has gone back too. It rises by one a second.
  const term = Math.max(newest.term, Math.floor(index / (1_000 * revisionsPerMs)));
  writeTotals(transaction, { count, newest: { term, index } });
  skipFirstSpaceRevision(transaction, skip);
}
