/** The maximum scheduling delay. */
const horizonMs = 131_072;

/**
 * A timing wheel with millisecond slots, first in, first out.
 *
 * Much cheaper than a heap at a million events per second.
 */
export class Calendar {
  readonly #days: ((() => void)[] | undefined)[] = Array.from({ length: horizonMs });
  #nowMs = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Schedules a callback, at least one millisecond ahead. */
  after(delayMs: number, happen: () => void): void {
    const whole = Math.max(1, Math.round(delayMs));
    if (whole >= horizonMs) throw new RangeError(`${whole} ms ahead is beyond the calendar`);
    const day = (this.#nowMs + whole) % horizonMs;
    const list = this.#days[day];
    if (list === undefined) this.#days[day] = [happen];
    else list.push(happen);
  }

  /** Advances time by one millisecond. */
  step(): void {
    this.#nowMs += 1;
    const day = this.#nowMs % horizonMs;
    const list = this.#days[day];
    if (list === undefined) return;
    this.#days[day] = undefined;
    for (const happen of list) happen();
  }
}
