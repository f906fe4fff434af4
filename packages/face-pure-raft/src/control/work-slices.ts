import type { Clock } from "@revoada/fabric";

/** How long calls may keep the event loop before timers and other input are served. One step may take longer. */
const sliceMs = 10;

/** Runs the work of all connections round-robin in time slices, so that load cannot delay heartbeats. */
export class WorkSlices {
  readonly #clock: Clock;
  readonly #steps: (() => boolean)[] = [];
  #running = false;
  /** When the slice of this turn of the event loop ends; undefined in a turn without work so far. */
  #endMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `step`, which must not throw, until it returns false. Begins at once where this turn has time left. */
  add(step: () => boolean): void {
    this.#steps.push(step);
    if (!this.#running) void this.#run();
  }

  async #run(): Promise<void> {
    this.#running = true;
    for (let step = this.#steps.shift(); step !== undefined; step = this.#steps.shift()) {
      while (this.#isOver()) await new Promise<void>((resolve) => this.#clock.nextTurn(resolve));
      if (step()) this.#steps.push(step);
      // Lets calls go on to their first wait, so that the slice counts it.
      await Promise.resolve();
    }
    this.#running = false;
  }

  #isOver(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#endMs === undefined) {
      this.#endMs = nowMs + sliceMs;
      this.#clock.nextTurn(() => {
        this.#endMs = undefined;
      });
    }
    return nowMs >= this.#endMs;
  }
}
