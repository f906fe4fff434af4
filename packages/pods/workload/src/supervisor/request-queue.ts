import type { SupervisorRequest } from "./protocol.ts";

type Verb = SupervisorRequest["verb"];

/**
 * Begins requests in order, with at most one start per turn of the event loop. A start blocks for tens of milliseconds, so a burst of them would
 * otherwise delay both the renewal of the session and the timer that enforces it.
 */
export class RequestQueue {
  readonly #isSessionOpen: () => boolean;
  readonly #waiting: { readonly verb: Verb; readonly begin: () => void }[] = [];
  #isPaused = false;

  constructor(isSessionOpen: () => boolean) {
    this.#isSessionOpen = isSessionOpen;
  }

  add(verb: Verb, begin: () => void): void {
    // A renewal overtakes the queue. A new session must not: waiting singletons were admitted under the old one, and have to be refused.
    const isRenewal = verb === "session" && this.#isSessionOpen() && this.#waiting.every((one) => one.verb !== verb);
    if (isRenewal) return begin();
    this.#waiting.push({ verb, begin });
    if (!this.#isPaused) this.#drain();
  }

  #drain(): void {
    this.#isPaused = false;
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      next.begin();
      if (next.verb !== "start") continue;
      this.#isPaused = true;
      setImmediate(() => this.#drain());
      return;
    }
  }
}
