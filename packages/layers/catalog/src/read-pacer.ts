import type { Clock } from "@revoada/fabric";

/** A face takes some tens of milliseconds to decode and send this much. */
const bytesPerTurn = 1_048_576;

/**
 * Bounds the data that ranges and watches of history together deliver per event loop turn. Without it, many lists at once, or a consumer that never waits,
 * would delay heartbeats until the followers elect another leader.
 */
export class ReadPacer {
  readonly #clock: Clock;
  /** One entry for each pending read. */
  readonly #waiting: { readonly bytes: number; readonly resolve: () => void }[] = [];
  /** The time of this turn's first read. */
  #startMs: number | undefined;
  #leftBytes = bytesPerTurn;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Counts a read. Returns a promise if its reader has to wait. Readers continue in order. */
  admit(bytes: number): Promise<void> | undefined {
    this.#startMs ??= this.#beginTurn();
    // A virtual clock stands still within a turn, and its owner may never advance it.
    if (this.#leftBytes <= 0 && this.#clock.monotonicMs() > this.#startMs)
      return new Promise((resolve) => {
        this.#waiting.push({ bytes, resolve });
      });
    this.#leftBytes -= bytes;
    return undefined;
  }

  #beginTurn(): number {
    this.#clock.nextTurn(this.#renew);
    return this.#clock.monotonicMs();
  }

  readonly #renew = (): void => {
    this.#startMs = this.#waiting.length > 0 ? this.#beginTurn() : undefined;
    this.#leftBytes = bytesPerTurn;
    while (this.#leftBytes > 0) {
      const reader = this.#waiting.shift();
      if (reader === undefined) return;
      this.#leftBytes -= reader.bytes;
      reader.resolve();
    }
  };
}
