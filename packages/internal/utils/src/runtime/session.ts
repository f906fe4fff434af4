/** Singletons get SIGTERM this long before the deadline, unless another grace period is given. */
export const termBeforeEndMs = 5_000;
/** They are killed this long before it. */
export const killBeforeEndMs = 3_000;

const nanosecondsPerMs = 1_000_000n;

/** A monotonic clock shared by all processes of a machine. */
export interface SessionTime {
  /** `process.hrtime.bigint()`. */
  readonly nowNs: () => bigint;
  /** Runs `callback` once after `delayMs`. The returned function cancels it. */
  readonly schedule: (delayMs: number, callback: () => void) => () => void;
}

/** The time of this machine. */
export const machineTime: SessionTime = {
  nowNs: () => process.hrtime.bigint(),
  schedule(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
};

/**
 * The deadline for this node's singletons. It is an absolute `process.hrtime.bigint()`, so a delayed message cannot
 * extend it.
 */
export class Session {
  readonly #time: SessionTime;
  readonly #onEnding: (graceMs: number) => void;
  #untilNs = 0n;
  #termBeforeMs = termBeforeEndMs;
  #cancel: () => void = () => undefined;

  /** Calls `onEnding` with the remaining grace period when the singletons must stop. */
  constructor(time: SessionTime, onEnding: (graceMs: number) => void) {
    this.#time = time;
    this.#onEnding = onEnding;
  }

  /** True while a program may be started. */
  isOpen(): boolean {
    return this.#leftMs() > this.#termBeforeMs;
  }

  /** Sets the deadline. `graceMs` is the time between SIGTERM and the kill. */
  extend(untilNs: bigint, graceMs: number = termBeforeEndMs - killBeforeEndMs): void {
    this.#untilNs = untilNs;
    this.#termBeforeMs = killBeforeEndMs + graceMs;
    this.#wait();
  }

  /** Stops waiting for the deadline. */
  cancel(): void {
    this.#cancel();
  }

  #leftMs(): number {
    return Number((this.#untilNs - this.#time.nowNs()) / nanosecondsPerMs);
  }

  #wait(): void {
    this.#cancel();
    const leftMs = this.#leftMs();
    if (leftMs <= this.#termBeforeMs) return this.#onEnding(Math.max(0, leftMs - killBeforeEndMs));
    this.#cancel = this.#time.schedule(Math.min(leftMs - this.#termBeforeMs, 60_000), () => this.#wait());
  }
}
