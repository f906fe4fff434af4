import type { Clock } from "@revoada/fabric";

/** Schedules the empty append that tells followers of a commit if no further entries do. */
export class CommitNotice {
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #send: () => void;
  #isDue = false;
  #cancelDelayed: (() => void) | undefined;

  constructor(clock: Clock, delayMs: number, send: () => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#send = send;
  }

  /** Restarts the delay: the entries of a later commit have carried the earlier one. An urgent notice is sent in the next turn. */
  schedule(isUrgent: boolean): void {
    if (this.#isDue) return;
    this.#cancelDelayed?.();
    if (!isUrgent && this.#delayMs > 0) {
      this.#cancelDelayed = this.#clock.schedule(this.#delayMs, this.#send);
      return;
    }
    this.#isDue = true;
    this.#clock.nextTurn(() => {
      this.#isDue = false;
      this.#send();
    });
  }
}
