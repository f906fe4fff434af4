import type { Clock } from "@revoada/fabric";
import { sleepOrThrow } from "@revoada/utils";

/** Timers are too coarse to pace each chunk. */
const burstMs = 50;

/** Bounds the rate of all streams that share it. */
export class Pacer {
  readonly #clock: Clock;
  readonly #bytesPerSecond: number;
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  async take(bytes: number, signal: AbortSignal): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + (1000 * bytes) / this.#bytesPerSecond;
    const waitMs = this.#busyUntilMs - nowMs;
    if (waitMs > burstMs) await sleepOrThrow(waitMs, { clock: this.#clock, signal });
  }
}
