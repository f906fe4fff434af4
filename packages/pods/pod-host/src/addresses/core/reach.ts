/** Whom a node reaches on the link of an address: its witness, only other nodes, or nobody. With nobody to ask, the link counts as `whole`. */
export type Reach = "whole" | "no-witness" | "cut";

/** What each takes off a node's score. A dead witness costs all nodes the same, and so moves no address. */
export const reachPenalty: Readonly<Record<Reach, number>> = { whole: 0, "no-witness": 3, cut: 5 };

export const reachCheckMs = 3_000;
/** Within this time, all nodes have noticed and gossiped that a witness has died or come back. */
const agreementMs = 7_000;

/** Keeps a holder that misses its witness from yielding to a node that is merely later to notice its death, or earlier to notice its return. */
export class YieldDelay {
  readonly #outrankedSinceMs = new Map<string, number>();

  /** Call whenever one of the arguments may have changed. */
  mayYield(address: string, isOutranked: boolean, reach: Reach, nowMs: number): boolean {
    if (!isOutranked || reach === "whole") {
      this.#outrankedSinceMs.delete(address);
      return isOutranked;
    }
    const sinceMs = this.#outrankedSinceMs.get(address) ?? nowMs;
    this.#outrankedSinceMs.set(address, sinceMs);
    return nowMs - sinceMs >= agreementMs;
  }
}
