import type { Clock } from "@revoada/fabric";

const turnMs = 10;

/**
 * Bounds the time that reads take per event loop turn. One barrier or commit releases many at once, and together they would delay heartbeats. Their
 * answers may be small, so counting bytes afterwards does not help.
 */
export class ReadQueue {
  readonly #clock: Clock;
  /** One entry for each pending read. */
  readonly #waiting: (() => void)[] = [];
  #spentMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `read` now, or in order in a later turn. */
  run<T>(read: () => T, signal: AbortSignal | undefined): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#waiting.push(() => {
        try {
          signal?.throwIfAborted();
          resolve(read());
        } catch (error) {
          reject(error);
        }
      });
      this.#drain();
    });
  }

  #drain(): void {
    while (this.#spentMs < turnMs && this.#waiting.length > 0) {
      const startMs = this.#clock.monotonicMs();
      this.#waiting.shift()?.();
      this.#spentMs += this.#clock.monotonicMs() - startMs;
      if (this.#spentMs >= turnMs) this.#clock.nextTurn(this.#renew);
    }
  }

  readonly #renew = (): void => {
    this.#spentMs = 0;
    this.#drain();
  };
}
