import { retryDelayMs, type TaskContext } from "../helpers/retry.ts";
import { TimeSlice } from "./time-slice.ts";

const maxConcurrency = 16;
/** Node's timers overflow at 2^31 ms. A key with a longer delay is reconciled early. */
const maxDelayMs = 86_400_000;

/** Reconciles one key. Resolves with a delay in milliseconds to be called again. */
export type Reconcile = (key: string) => Promise<number | void>;

/** Reconciles keys until the context's signal aborts. Merges duplicates, never runs a key twice at once, and retries failures with back-off. */
export class WorkQueue {
  readonly #context: TaskContext;
  readonly #reconcile: Reconcile;
  readonly #slice: TimeSlice;
  readonly #queued = new Set<string>();
  readonly #active = new Set<string>();
  readonly #failures = new Map<string, number>();
  readonly #timers = new Map<string, () => void>();

  constructor(context: TaskContext, reconcile: Reconcile) {
    this.#context = context;
    this.#reconcile = reconcile;
    this.#slice = new TimeSlice(context.clock);
    context.signal.addEventListener("abort", () => this.#timers.forEach((cancel) => cancel()), { once: true });
  }

  add(key: string): void {
    if (this.#queued.has(key)) return;
    this.#queued.add(key);
    queueMicrotask(() => this.#dispatch());
  }

  #dispatch(): void {
    for (const key of this.#queued) {
      if (this.#active.size >= maxConcurrency || this.#context.signal.aborted) return;
      if (!this.#active.has(key)) void this.#run(key);
    }
  }

  async #run(key: string): Promise<void> {
    const { clock, signal } = this.#context;
    this.#queued.delete(key);
    this.#active.add(key);
    this.#timers.get(key)?.();
    this.#timers.delete(key);
    const delayMs = await this.#attempt(key);
    await this.#slice.pause();
    this.#active.delete(key);
    if (typeof delayMs === "number" && Number.isFinite(delayMs) && !signal.aborted) {
      const cancel = clock.schedule(Math.max(0, Math.min(delayMs, maxDelayMs)), () => this.add(key));
      this.#timers.set(key, cancel);
    }
    this.#dispatch();
  }

  async #attempt(key: string): Promise<number | void> {
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.delete(key);
    try {
      return await this.#reconcile(key);
    } catch (error) {
      if (!this.#context.signal.aborted) this.#context.logger.warn("reconcile failed; retrying", { key, error });
      this.#failures.set(key, failures + 1);
      return retryDelayMs(failures);
    }
  }
}
