import { Credit } from "./credit.ts";

/** A queue for one consumer, bounded by the sender's credit. */
export class Inbox<T> {
  readonly #items: T[] = [];
  readonly #arrived = new Credit(0);
  readonly #window: number;
  #failure: { readonly error: unknown } | undefined;
  #complete = false;

  constructor(window: number) {
    this.#window = window;
  }

  /** Returns false if the sender exceeded its credit. */
  push(item: T): boolean {
    if (this.#complete || this.#failure !== undefined) return true;
    if (this.#items.length >= this.#window) return false;
    this.#items.push(item);
    this.#arrived.grant(1, Number.MAX_SAFE_INTEGER);
    return true;
  }

  /** Ends the stream. */
  end(): void {
    this.#complete = true;
    this.#arrived.grant(1, Number.MAX_SAFE_INTEGER);
  }

  /** Fails the stream after the queued items, or at once with `drop`. */
  fail(error: unknown, options: { readonly drop: boolean }): void {
    this.#failure ??= { error };
    if (options.drop) this.#items.length = 0;
    this.#arrived.grant(1, Number.MAX_SAFE_INTEGER);
  }

  /** Yields the items and calls `onTaken` for each, to return its credit. */
  async *take(onTaken: () => void): AsyncGenerator<T, void, undefined> {
    for (;;) {
      // There is one arrival per item and one for the end. Dropped items leave their arrivals.
      await this.#arrived.take();
      if (this.#items.length > 0) {
        const item = this.#items.shift() as T;
        onTaken();
        yield item;
      } else if (this.#failure !== undefined) {
        throw this.#failure.error;
      } else if (this.#complete) {
        return;
      }
    }
  }
}
