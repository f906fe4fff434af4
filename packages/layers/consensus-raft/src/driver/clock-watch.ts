import type { Clock } from "@revoada/fabric";

/**
 * Detects drift between the wall clock and the monotonic clock, which pauses during suspend on some systems. Drift
 * accumulates over a window, so small steps are detected too.
 */
export class ClockWatch {
  readonly #clock: Clock;
  readonly #windowMs: number;
  readonly #toleranceMs: number;
  #offsetMs: number;
  #sinceMs: number;

  constructor(clock: Clock, windowMs: number, toleranceMs: number) {
    this.#clock = clock;
    this.#windowMs = windowMs;
    this.#toleranceMs = toleranceMs;
    this.#sinceMs = clock.monotonicMs();
    this.#offsetMs = clock.wallMs() - this.#sinceMs;
  }

  /** True if the clocks have diverged since the last call. */
  jumped(): boolean {
    const nowMs = this.#clock.monotonicMs();
    const offsetMs = this.#clock.wallMs() - nowMs;
    const parted = Math.abs(offsetMs - this.#offsetMs) > this.#toleranceMs;
    if (parted || nowMs - this.#sinceMs >= this.#windowMs) {
      this.#offsetMs = offsetMs;
      this.#sinceMs = nowMs;
    }
    return parted;
  }
}
