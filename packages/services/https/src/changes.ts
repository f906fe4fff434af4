import { Notifier, sleep, type TaskContext } from "@revoada/utils";

/** Bounds the work that a burst of changes causes. */
const pauseMs = 250;

/** Wakes loops, also for a change during their last round. */
export class Changes {
  readonly #notifier = new Notifier();
  #count = 0;

  /** Read it before a round. */
  get count(): number {
    return this.#count;
  }

  note(): void {
    this.#count += 1;
    this.#notifier.notify();
  }

  /** Resolves once the count is no longer `seen`, after `waitMs`, or when the signal aborts. */
  async after(seen: number, waitMs: number, context: TaskContext): Promise<void> {
    if (seen === this.#count) {
      const cancel = context.clock.schedule(Math.max(0, waitMs), () => this.#notifier.notify());
      await this.#notifier.next(context.signal);
      cancel();
    }
    await sleep(pauseMs, context);
  }
}
