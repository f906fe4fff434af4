import type { Part } from "../survey/part.ts";

/** A program that was stopped beside others. */
export interface Stop {
  readonly label: string;
  readonly fromMs: number;
  /** When it was started again. Infinity while it is stopped. */
  readonly toMs: number;
}

/** The latest stop of each of an app's programs. It knows none from before its first look. */
export class StopLog {
  readonly #stops = new Map<string, Stop>();
  #running: ReadonlySet<string> = new Set();

  get stops(): readonly Stop[] {
    return [...this.#stops.values()];
  }

  observe(parts: readonly Part[], nowMs: number): void {
    const stopped = parts.filter(({ state, isJob }) => state === "stopped" && !isJob);
    for (const [id, stop] of this.#stops) {
      if (!parts.some((part) => part.id === id)) this.#stops.delete(id);
      else if (stop.toMs > nowMs && !stopped.some((part) => part.id === id))
        this.#stops.set(id, { ...stop, toMs: nowMs });
    }
    for (const { id, label } of stopped)
      if (this.#running.has(id)) this.#stops.set(id, { label, fromMs: nowMs, toMs: Infinity });
    this.#running = new Set(parts.flatMap(({ id, state }) => (state === "stopped" ? [] : id)));
  }

  clear(): void {
    this.#stops.clear();
  }
}
