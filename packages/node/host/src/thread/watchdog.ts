import type { Clock } from "@revoada/fabric";
import { alignedDelayMs, ignore } from "@revoada/utils";

/** When a thread is ended. */
export interface ThreadLimits {
  /** Its heap and its buffers together. */
  readonly memoryMiB: number;
  /** The CPU time for which it may hold its event loop. */
  readonly stallMs: number;
}

/** A thread, as another one can observe it. */
export interface WatchedThread {
  /** How long its event loop has waited and worked so far. Reading this does not wake it. */
  loopMs(): { readonly idle: number; readonly active: number };
  /** The CPU time of the whole process, because that of another thread cannot be read synchronously. */
  cpuMs(): number;
  /** Answers even while the thread loops. */
  memoryMiB(): Promise<number>;
  ping(): Promise<void>;
  collectGarbage(): Promise<void>;
  /** Called at each check. */
  onCheck(): void;
  fail(reason: "stall" | "memory", detail: string): void;
}

const busyCheckMs = 50;
const idleCheckMs = 250;
/** In less work than this, a thread cannot have allocated much. */
const busyMs = 10;
/** A thread that gets or uses no CPU has this many times longer. */
const blockedFactor = 6;
/** Garbage may exceed the limit by this factor while a collection is awaited. */
const garbageFactor = 1.5;

/** Checks a thread against its limits, from outside. */
export class Watchdog implements Disposable {
  readonly #thread: WatchedThread;
  readonly #limits: ThreadLimits;
  readonly #clock: Pick<Clock, "schedule" | "monotonicMs">;
  #cancel: () => void;
  #idleMs = 0;
  #cpuMs = 0;
  #measuredAtActiveMs = 0;
  /** Undefined unless a ping is unanswered. */
  #stalledMs: number | undefined;
  #isCollecting = false;

  constructor(thread: WatchedThread, limits: ThreadLimits, clock: Pick<Clock, "schedule" | "monotonicMs">) {
    this.#thread = thread;
    this.#limits = limits;
    this.#clock = clock;
    this.#cancel = this.#schedule(idleCheckMs);
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }

  #schedule(intervalMs: number): () => void {
    return this.#clock.schedule(intervalMs, () => {
      const { idle, active } = this.#thread.loopMs();
      const hasWaited = idle > this.#idleMs;
      const isBusy = !hasWaited || active - this.#measuredAtActiveMs > busyMs;
      this.#idleMs = idle;
      this.#cancel = this.#schedule(isBusy ? busyCheckMs : alignedDelayMs(idleCheckMs, this.#clock));
      this.#thread.onCheck();
      if (!hasWaited) this.#checkStall(intervalMs);
      if (!isBusy) return;
      this.#measuredAtActiveMs = active;
      // The measurement fails only if the thread has ended.
      this.#checkMemory().catch(ignore("the thread has ended"));
    });
  }

  /** A check counts for at most its interval, however late it comes, so neither a paused process nor a loaded machine looks like a loop. */
  #checkStall(intervalMs: number): void {
    const usedMs = this.#thread.cpuMs() - this.#cpuMs;
    this.#cpuMs += usedMs;
    if (this.#stalledMs === undefined) {
      this.#stalledMs = 0;
      void this.#thread.ping().then(() => (this.#stalledMs = undefined));
      return;
    }
    this.#stalledMs += Math.max(intervalMs / blockedFactor, Math.min(usedMs, intervalMs));
    const { stallMs } = this.#limits;
    if (this.#stalledMs >= stallMs) this.#thread.fail("stall", `held its event loop for more than ${stallMs} ms`);
  }

  async #checkMemory(): Promise<void> {
    const { memoryMiB } = this.#limits;
    let usedMiB = await this.#thread.memoryMiB();
    if (usedMiB > memoryMiB && usedMiB < garbageFactor * memoryMiB) {
      if (this.#isCollecting) return;
      this.#isCollecting = true;
      await this.#thread.collectGarbage();
      usedMiB = await this.#thread.memoryMiB();
      this.#isCollecting = false;
    }
    if (usedMiB > memoryMiB)
      this.#thread.fail("memory", `used ${Math.ceil(usedMiB)} MiB of memory, and its limit is ${memoryMiB} MiB`);
  }
}
