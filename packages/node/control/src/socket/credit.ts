/** Flow control: the number of items that a sender may still send. */
export class Credit {
  #left: number;
  #ended: { readonly reason: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(initial: number) {
    this.#left = initial;
  }

  /** Adds credit, capped at `most`. */
  grant(count: number, most: number): void {
    this.#left = Math.min(most, this.#left + count);
    this.#wake?.();
  }

  end(reason: unknown): void {
    this.#ended ??= { reason };
    this.#wake?.();
  }

  /** Waits for one credit. Only one caller may wait. Rejects with the reason given to {@link Credit.end}. */
  async take(): Promise<void> {
    while (this.#left === 0 && this.#ended === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#ended !== undefined) throw this.#ended.reason;
    this.#left--;
  }
}

/** Unacknowledged items that every stream may have. */
export const streamWindow = 16;

/** Validates an untrusted credit count. */
export function isGrant(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 1 && value <= streamWindow;
}
