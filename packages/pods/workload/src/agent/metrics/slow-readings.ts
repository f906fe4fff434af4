import type { Clock } from "@revoada/fabric";
import { ignore, waitAtMost } from "@revoada/utils";

const freshMs = 30_000;
const waitMs = 2_000;
/** After a reading that hung. Each may leave a process behind that cannot be killed. */
const hungPauseMs = 600_000;

interface Reading<Value> {
  /** Never rejects, and takes at most `waitMs`. */
  result: Promise<Value | undefined>;
  dueMs: number;
}

/** Caches readings that are costly and can hang, with at most one in progress for each key. */
export class SlowReadings<Value> {
  readonly #clock: Clock;
  readonly #readings = new Map<string, Reading<Value>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined if the reading failed or is late. */
  get(key: string, read: () => Promise<Value>): Promise<Value | undefined> {
    const clock = this.#clock;
    const startedMs = clock.monotonicMs();
    for (const [other, { dueMs }] of this.#readings) if (dueMs <= startedMs) this.#readings.delete(other);
    const known = this.#readings.get(key);
    if (known !== undefined) return known.result;
    const work = read().catch(ignore("the reading is left out"));
    const reading: Reading<Value> = { result: waitAtMost(waitMs, work, { clock }), dueMs: Infinity };
    this.#readings.set(key, reading);
    void work.then((value) => {
      const hasHung = value === undefined && clock.monotonicMs() - startedMs > waitMs;
      reading.result = work;
      reading.dueMs = clock.monotonicMs() + (hasHung ? hungPauseMs : freshMs);
    });
    return reading.result;
  }
}
