import { EventEmitter, once } from "node:events";

/** A condition variable. */
export class Notifier {
  readonly #emitter = new EventEmitter().setMaxListeners(0);

  notify(): void {
    this.#emitter.emit("change");
  }

  /** Resolves once `condition` holds, checking it after each notification. Rejects when the signal aborts. */
  async until(condition: () => boolean, signal: AbortSignal): Promise<void> {
    while (!condition()) await once(this.#emitter, "change", { signal });
  }
}
