import { TaskFailures } from "@revoada/utils";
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
  readonly #failures = new Map<string, { count: number; readonly log: TaskFailures }>();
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
    try {
      const delayMs = await this.#reconcile(key);
      this.#failures.get(key)?.log.clear();
      this.#failures.delete(key);
      return delayMs;
    } catch (error) {
      const failures = this.#failures.getOrInsertComputed(key, () => ({ count: 0, log: this.#failureLog(key) }));
      failures.log.record(error);
      return retryDelayMs(failures.count++);
    }
  }

  #failureLog(key: string): TaskFailures {
    const { clock, logger, signal } = this.#context;
    return new TaskFailures("reconcile failed; retrying", {
      clock,
      logger: logger.child({ key }),
      signal,
      expectedLevel: "warn",
    });
  }
}
