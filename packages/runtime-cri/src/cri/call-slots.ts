/** A call that takes longer is probably waiting rather than computing, and must not hold up other pods. */
const maxHoldMs = 3_000;

/** Limits how many calls run at once. They are admitted in order. */
export class CallSlots {
  readonly #waiting: (() => void)[] = [];
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  async take(): Promise<Disposable> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const slot = new DisposableStack();
    slot.adopt(
      setTimeout(() => slot.dispose(), maxHoldMs),
      clearTimeout,
    );
    slot.defer(() => {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free += 1;
      else next();
    });
    return slot;
  }
}
