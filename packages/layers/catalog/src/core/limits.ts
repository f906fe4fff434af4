import { boundsOf, countZeros } from "./bytes.ts";

/** Limits of catalog requests. */
export const catalogLimits = {
  /** Longest key. Each zero byte counts twice, because it is escaped where keys are ordered together with revisions. */
  keyBytes: 1_000,
  valueBytes: 1_048_576,
  /** Keys and values of both branches and the conditions together. */
  transactionBytes: 4_194_304,
  /** Operations per branch, and comparisons per transaction. */
  operations: 1_024,
  /** Keys that one transaction may change, deletions of ranges included. */
  changes: 65_536,
  /** Keys and values that the reads of one transaction may return. */
  resultBytes: 8_388_608,
  /** Previous values in one transaction result or watch batch. Further ones are omitted. */
  previousBytes: 4_194_304,
  /** Payload of one staged command of a restore, unless a single entry is larger. */
  stagedBytes: 1_000_000,
  /** Records that one command sweeps out of history. */
  sweep: 4_096,
  /** Leases that may exist at once. */
  leases: 65_536,
  /** Keys that may be attached to one lease. */
  leaseKeys: 16_384,
  leaseTtlMinMs: 1_000,
  leaseTtlMaxMs: 2_592_000_000,
  /** Characters of a lease's `holder`. */
  holderLength: 128,
  /** Leases that one command may expire. */
  expiries: 256,
} as const;

/** Longest bound of a range, in bytes: no stored key is longer. */
const boundBytes = 1_024;

/** Returns why a key is invalid, or undefined. */
export function keyFault(key: Uint8Array): "empty" | "too long" | undefined {
  if (key.length === 0) return "empty";
  if (2 * key.length <= catalogLimits.keyBytes) return undefined;
  return key.length + countZeros(key) > catalogLimits.keyBytes ? "too long" : undefined;
}

/** Returns why a range is invalid, or undefined. `start` may be empty only if `end` is given. */
export function rangeFault(start: Uint8Array, end: Uint8Array | undefined): "empty" | "too long" | undefined {
  if (end === undefined) return keyFault(start);
  const bounds = boundsOf({ start, end });
  return bounds.start.length > boundBytes || bounds.end.length > boundBytes ? "too long" : undefined;
}
