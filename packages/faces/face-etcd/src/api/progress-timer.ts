import { ignore, sleep } from "@revoada/utils";
import type { Store } from "../store/store.ts";
import type { Watcher } from "./watcher.ts";

/** A client resumes from the last revision that it was told, which should outlast compactions. */
const defaultIntervalMs = 5_000;
/** etcd's interval. An unchanged revision is repeated only this often. */
const defaultRepeatMs = 600_000;

/** Times the notifications of all watches with `progress_notify`. It runs only while there is one. */
export class ProgressTimer {
  readonly #store: Store;
  readonly #intervalMs: number;
  readonly #ticksPerRepeat: number;
  readonly #watchers = new Set<Watcher>();
  #isRunning = false;

  /** With `intervalMs`, an unchanged revision is repeated as often. */
  constructor(store: Store, intervalMs: number | undefined) {
    this.#store = store;
    this.#intervalMs = intervalMs ?? defaultIntervalMs;
    this.#ticksPerRepeat = (intervalMs ?? defaultRepeatMs) / this.#intervalMs;
  }

  add(watcher: Watcher): void {
    this.#watchers.add(watcher);
    if (!this.#isRunning) void this.#run();
  }

  delete(watcher: Watcher): void {
    this.#watchers.delete(watcher);
  }

  async #run(): Promise<void> {
    const { context } = this.#store;
    this.#isRunning = true;
    for (let tick = 1; this.#watchers.size > 0; tick++) {
      await sleep(this.#intervalMs, context);
      if (context.signal.aborted) return;
      // While no replica answers, there is no progress to report.
      const status = await this.#store.status().catch(ignore("no replica answers yet"));
      if (status === undefined) continue;
      const revision = tick % this.#ticksPerRepeat === 0 ? Infinity : status.revision;
      for (const watcher of this.#watchers) watcher.tick(revision);
    }
    this.#isRunning = false;
  }
}
