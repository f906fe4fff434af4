import type { Clock } from "@revoada/fabric";

/** How long calls may keep the event loop before timers and other input are served. One step may take longer. */
const sliceMs = 10;
/**
 * On an overloaded host most of a slice passes while the process is preempted. Ending it on time would shrink the batches of writes, which makes each
 * write more expensive. So a slice with few steps is extended, up to a limit.
 */
const minSteps = 4;
const maxSliceMs = 40;

/** Bytes of requests that one step handles. Smaller requests count as `minItemBytes`. */
export const stepBytes = 16_384;
export const minItemBytes = 512;

/** Runs the work of all connections round-robin in time slices, so that load cannot delay heartbeats. */
export class WorkSlices {
  readonly #clock: Clock;
  readonly #steps: (() => boolean)[] = [];
  #running = false;
  /** The slice of this event loop turn, once it has started. */
  #slice: { readonly startMs: number; steps: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `step`, which must not throw, until it returns false. Begins at once where this turn has time left. */
  add(step: () => boolean): void {
    this.#steps.push(step);
    if (!this.#running) void this.#run();
  }

  /** Resolves when the caller may run one step. */
  admit(): Promise<void> {
    return new Promise((resolve) =>
      this.add(() => {
        resolve();
        return false;
      }),
    );
  }

  async #run(): Promise<void> {
    this.#running = true;
    for (let step = this.#steps.shift(); step !== undefined; step = this.#steps.shift()) {
      while (!this.#admitStep()) await new Promise<void>((resolve) => this.#clock.nextTurn(resolve));
      if (step()) this.#steps.push(step);
      // Lets calls go on to their first wait, so that the slice counts it.
      await Promise.resolve();
    }
    this.#running = false;
  }

  #admitStep(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#slice === undefined) {
      this.#slice = { startMs: nowMs, steps: 0 };
      this.#clock.nextTurn(() => {
        this.#slice = undefined;
      });
    }
    return nowMs - this.#slice.startMs < (this.#slice.steps++ < minSteps ? maxSliceMs : sliceMs);
  }
}
