/**
 * Tracks the send times of heartbeat rounds, for lease reads.
 *
 * A voter that hears a leader grants no vote for one election timeout T. So for T minus a clock drift margin after
 * *sending* a round that a quorum answered, no other leader can exist. The arrival time of responses is irrelevant,
 * because they may be delayed arbitrarily.
 */
export class Lease {
  readonly durationMs: number;
  /** TimeoutNow was sent. It overrides the lease and may arrive at any time in this term. */
  isTransferred = false;
  /** Earlier rounds are invalid. */
  #floor = 0;
  #first = 1;
  #sentMs: number[] = [];

  constructor(durationMs: number) {
    this.durationMs = durationMs;
  }

  /** Records the send time of the next round. */
  begin(round: number, nowMs: number): void {
    if (this.#sentMs.length === 0) this.#first = round;
    this.#sentMs.push(nowMs);
    let stale = 0;
    while (stale < this.#sentMs.length && nowMs - (this.#sentMs[stale] as number) >= this.durationMs) stale += 1;
    // Dropped in batches: under many reads a round begins with every answer.
    if (stale < 64 && stale < this.#sentMs.length) return;
    this.#sentMs.splice(0, stale);
    this.#first += stale;
  }

  /** When `round` was sent; -Infinity if that is too long ago, or was made void. */
  sentMs(round: number): number {
    return round < this.#floor ? -Infinity : (this.#sentMs[round - this.#first] ?? -Infinity);
  }

  /** Only rounds after `round` count from now on. */
  voidUpTo(round: number): void {
    this.#floor = round + 1;
  }
}
