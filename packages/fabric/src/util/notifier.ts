import { onAbort } from "./abort.ts";

/** A condition variable. */
export class Notifier {
  readonly #waiters = new Set<() => void>();

  /** Wakes all that wait now. */
  notify(): void {
    for (const wake of this.#waiters) wake();
  }

  /** Resolves at the next notification, or as soon as the signal aborts. */
  next(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal?.aborted === true) return resolve();
      const wake = (): void => {
        this.#waiters.delete(wake);
        stopListening?.();
        resolve();
      };
      const stopListening = signal && onAbort(signal, wake);
      this.#waiters.add(wake);
    });
  }

  /** Resolves once `condition` holds, checking it after each notification. Rejects when the signal aborts. */
  async until(condition: () => boolean, signal?: AbortSignal): Promise<void> {
    while (!condition()) {
      await this.next(signal);
      signal?.throwIfAborted();
    }
  }
}
