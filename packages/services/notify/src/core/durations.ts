/** Measures for how long each key has been present without a break. */
export class Durations {
  #sinceMs = new Map<string, number>();
  #nowMs = 0;

  /** Forgets all other keys. */
  observe(keys: readonly string[], nowMs: number): void {
    this.#sinceMs = new Map(keys.map((key) => [key, this.#sinceMs.get(key) ?? nowMs]));
    this.#nowMs = nowMs;
  }

  of(key: string): number {
    return this.#nowMs - (this.#sinceMs.get(key) ?? this.#nowMs);
  }
}
