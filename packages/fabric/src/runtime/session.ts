/** Before the session ends, programs that must not run twice get SIGTERM and then SIGKILL this early. */
export const termBeforeEndMs = 5_000;
export const killBeforeEndMs = 3_000;

const nanosecondsPerMs = 1_000_000n;

/** Time as all processes of one machine share it. */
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
 * The deadline up to which this node may run programs that must not run twice.
 *
 * It is an absolute `process.hrtime.bigint()`, which all processes of one machine share, so that a message that was held up does not move it.
 */
export class Session {
  readonly #time: SessionTime;
  readonly #onEnding: (graceMs: number) => void;
  #untilNs = 0n;
  #cancel: () => void = () => undefined;

  /** Calls `onEnding` when the time has come to stop the programs, with what is left until they have to be killed. */
  constructor(time: SessionTime, onEnding: (graceMs: number) => void) {
    this.#time = time;
    this.#onEnding = onEnding;
  }

  /** True while a program may be started. */
  isOpen(): boolean {
    return this.#leftMs() > termBeforeEndMs;
  }

  extend(untilNs: bigint): void {
    this.#untilNs = untilNs;
    this.#wait();
  }

  #leftMs(): number {
    return Number((this.#untilNs - this.#time.nowNs()) / nanosecondsPerMs);
  }

  #wait(): void {
    this.#cancel();
    const leftMs = this.#leftMs();
    if (leftMs <= termBeforeEndMs) return this.#onEnding(Math.max(0, leftMs - killBeforeEndMs));
    this.#cancel = this.#time.schedule(Math.min(leftMs - termBeforeEndMs, 60_000), () => this.#wait());
  }
}
