import type { Clock } from "@revoada/fabric";

const sliceMs = 10;

/** Limits the share of an event loop turn that a task uses. Promises that resolve without I/O never end a turn, so they would delay heartbeats. */
export class TimeSlice {
  readonly #clock: Clock;
  #turn: { readonly endMs: number; readonly next: Promise<void> } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined while this turn has time left. Otherwise a promise for the next turn. */
  pause(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    this.#turn ??= {
      endMs: nowMs + sliceMs,
      next: new Promise((resolve) =>
        this.#clock.nextTurn(() => {
          this.#turn = undefined;
          resolve();
        }),
      ),
    };
    return nowMs < this.#turn.endMs ? undefined : this.#turn.next;
  }
}
