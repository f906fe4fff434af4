import type { Clock } from "@revoada/fabric";

/** Schedules the empty append that tells followers of a commit if no further entries do. */
export class CommitNotice {
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #send: () => void;
  #isDue = false;
  #dueMs = 0;
  #hasTimer = false;

  constructor(clock: Clock, delayMs: number, send: () => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#send = send;
  }

  /** Restarts the delay: the entries of a later commit have carried the earlier one. Without a delay, the notice is sent in the next turn. */
  schedule(): void {
    if (this.#isDue) return;
    if (this.#delayMs > 0) {
      this.#dueMs = this.#clock.monotonicMs() + this.#delayMs;
      // Replacing the timer at each commit would cost more than letting it fire early.
      if (!this.#hasTimer) this.#clock.schedule(this.#delayMs, this.#fire);
      this.#hasTimer = true;
      return;
    }
    this.#isDue = true;
    this.#clock.nextTurn(() => {
      this.#isDue = false;
      this.#send();
    });
  }

  readonly #fire = (): void => {
    const leftMs = this.#dueMs - this.#clock.monotonicMs();
    this.#hasTimer = leftMs >= 1;
    if (this.#hasTimer) this.#clock.schedule(leftMs, this.#fire);
    else this.#send();
  };
}
