import { whenAborted } from "./abort.ts";

/** A promise that is settled from outside. The first outcome counts, and synchronously releases what the wait holds. */
export class Settlement<T> {
  readonly #outcome = Promise.withResolvers<T>();
  readonly promise: Promise<T> = this.#outcome.promise;
  isSettled = false;
  readonly #cleanups: (() => void)[] = [];

  /** Rejects with the signal's reason when it aborts. */
  constructor(signal?: AbortSignal) {
    if (signal !== undefined) this.onSettled(whenAborted(signal, () => this.reject(signal.reason)));
  }

  /** Calls `start` unless the signal has aborted. An exception rejects the promise. */
  static run<T>(signal: AbortSignal | undefined, start: (wait: Settlement<T>) => void): Promise<T> {
    const wait = new Settlement<T>(signal);
    try {
      if (!wait.isSettled) start(wait);
    } catch (error) {
      wait.reject(error);
    }
    return wait.promise;
  }

  onSettled(cleanup: () => void): void {
    if (this.isSettled) cleanup();
    else this.#cleanups.push(cleanup);
  }

  resolve(value: T): void {
    if (this.#settle()) this.#outcome.resolve(value);
  }

  reject(error: unknown): void {
    if (this.#settle()) this.#outcome.reject(error);
  }

  #settle(): boolean {
    if (this.isSettled) return false;
    this.isSettled = true;
    for (const cleanup of this.#cleanups.splice(0)) cleanup();
    return true;
  }
}
