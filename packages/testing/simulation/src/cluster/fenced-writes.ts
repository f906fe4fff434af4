import { require } from "../violation.ts";
import type { WrittenHistory } from "./history.ts";

/** A fenced write's token and unique number. */
export interface FencedWrite {
  /** Log index of the lease grant. */
  readonly grantedAt: number;
  readonly number: number;
}

/** The tokens after a recovery come from the clock, and are no positions in the log. */
const firstSkippedToken = 1_000_000_000;

const pattern = /fenced=(\d+)=(\d+);/;

/** The value of a fenced write. */
export function fencedValue({ grantedAt, number }: FencedWrite): string {
  return `fenced=${grantedAt}=${number};`;
}

/** Parses a value written by {@link fencedValue}. */
export function parseFencedWrite(text: string): FencedWrite | undefined {
  const [, grantedAt, number] = pattern.exec(text) ?? [];
  return number === undefined ? undefined : { grantedAt: Number(grantedAt), number: Number(number) };
}

/**
 * Checks that accepted tokens never decrease and that no write was accepted after a later grant. `grants` and `indexOf`
 * give log indexes. Returns the number of accepted writes.
 */
export function checkFencedWrites(
  node: string,
  history: WrittenHistory,
  grants: readonly number[],
  indexOf: (number: number) => number | undefined,
): number {
  let newest = 0;
  let accepted = 0;
  for (const [value, revision] of [...history.revisionOf].toSorted(([, left], [, right]) => left - right)) {
    const write = parseFencedWrite(value);
    if (write === undefined) continue;
    accepted += 1;
    const { grantedAt, number } = write;
    require(grantedAt >= newest, "tokens-rise", () => `${node} has ${value} at ${revision}, ${newest} wrote before`);
    newest = grantedAt;
    if (grantedAt >= firstSkippedToken) continue;
    const at = indexOf(number);
    require(at !== undefined && at > grantedAt, "fenced-in-log", () =>
      `${node} has ${value} at ${revision}, which stands at ${at} in the log`);
    const later = grants.find((other) => other > grantedAt && other < (at ?? 0));
    require(later === undefined, "no-stale-write", () =>
      `${node} took ${value} at log index ${at}, the duty was granted anew at ${later}`);
  }
  return accepted;
}
