import type { Clock } from "@revoada/fabric";
import { KeyedLock } from "./keyed-lock.ts";

const writesPerBurst = 32;
/** The pause after a burst, as a share of its duration. That is long enough for a read and a write through a follower, whatever the latency. */
const pauseShare = 0.25;
const maxPauseMs = 1_000;

/**
 * Runs this server's compare-and-swaps of one object in order, and pauses between bursts. Without the pauses, a busy server on the leader would win
 * every race against the other servers and the controllers.
 */
export class Turns {
  readonly #clock: Clock;
  readonly #lock = new KeyedLock();
  readonly #bursts = new Map<string, { startMs: number; writes: number; queued: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  isBusy(key: string): boolean {
    return this.#bursts.has(key);
  }

  async run<Result>(key: string, write: () => Promise<Result>): Promise<Result> {
    const clock = this.#clock;
    const burst = this.#bursts.get(key) ?? { startMs: clock.monotonicMs(), writes: 0, queued: 0 };
    this.#bursts.set(key, burst);
    burst.queued += 1;
    try {
      return await this.#lock.run(key, async () => {
        if (burst.writes === writesPerBurst) {
          const pauseMs = Math.min(pauseShare * (clock.monotonicMs() - burst.startMs), maxPauseMs);
          await new Promise<void>((resolve) => clock.schedule(pauseMs, resolve));
          [burst.startMs, burst.writes] = [clock.monotonicMs(), 0];
        }
        burst.writes += 1;
        return write();
      });
    } finally {
      if (--burst.queued === 0) this.#bursts.delete(key);
    }
  }
}
