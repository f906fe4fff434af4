import type { Clock } from "@revoada/fabric";
import { KeyedMutex } from "@revoada/utils";
import { type Burst, BurstLimit } from "@revoada/workload/internal/controller";

/** Runs this server's compare-and-swaps of one object in order, and pauses between bursts. */
export class Turns {
  readonly #limit: BurstLimit;
  readonly #lock = new KeyedMutex();
  readonly #queues = new Map<string, { length: number; burst?: Burst }>();

  constructor(clock: Clock) {
    this.#limit = new BurstLimit({ clock });
  }

  isBusy(key: string): boolean {
    return this.#queues.has(key);
  }

  async run<Result>(key: string, write: () => Promise<Result>): Promise<Result> {
    const queue = this.#queues.getOrInsertComputed(key, () => ({ length: 0 }));
    queue.length += 1;
    try {
      return await this.#lock.run(key, async () => {
        queue.burst = await this.#limit.extend(queue.burst);
        return write();
      });
    } finally {
      if (--queue.length === 0) this.#queues.delete(key);
    }
  }
}
