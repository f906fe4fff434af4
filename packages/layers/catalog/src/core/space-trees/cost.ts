/* Replicas must stop at the same point, so work is measured in keys and bytes instead of time. These numbers are part of the log's format. */

/** What a replica writes without yielding: some milliseconds. */
export const stepCost = 512;
/** What it reads in about that time. */
export const scanCost = 2_048;

/** The work of handling one entry. A short one costs 1. */
export function costOf(key: Uint8Array, valueBytes = 0): number {
  return 1 + (key.length >> 8) + (valueBytes >> 13);
}

/** A request would take too long now. It has changed nothing, and its proposer repeats it. */
export class Postponed extends Error {}
