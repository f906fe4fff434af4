import type { AddressHint } from "../seams/discovery.ts";
import { Notifier } from "./notifier.ts";
import { setBounded } from "./set-bounded.ts";

const limitUnlessTold = 1024;

/**
 * The streams of a `Discovery`: passes each hint to all consumers and keeps up to `limit` hints for later ones.
 *
 * A later hint replaces an earlier one about the same node, or, without a node, about the same addresses.
 */
export class HintFeed {
  readonly #limit: number;
  readonly #found = new Map<string, AddressHint>();
  readonly #readers = new Set<HintReader>();
  #isOver = false;

  constructor(options: { readonly limit?: number } = {}) {
    this.#limit = options.limit ?? limitUnlessTold;
  }

  /** Publishes a hint. At the limit, evicts the least recently seen one. */
  offer(hint: AddressHint): void {
    if (this.#isOver || hint.addresses.length === 0) return;
    setBounded(this.#found, subjectOf(hint), hint, this.#limit);
    for (const reader of this.#readers) reader.take(hint, this.#limit);
  }

  /** A stream as `Discovery.hints` describes it. */
  hints(options: { readonly signal: AbortSignal }): AsyncIterable<AddressHint> {
    const reader = new HintReader([...this.#found.values()], options.signal, (ended) => this.#readers.delete(ended));
    if (this.#isOver) reader.end();
    else if (!options.signal.aborted) this.#readers.add(reader);
    return reader;
  }

  /** Ends every stream. */
  end(): void {
    this.#isOver = true;
    for (const reader of [...this.#readers]) reader.end();
  }
}

/** The deduplication key of a hint. */
function subjectOf({ id, addresses }: AddressHint): string {
  return id ?? addresses.toSorted().join(" ");
}

class HintReader implements AsyncIterable<AddressHint>, AsyncIterator<AddressHint> {
  readonly #waiting = new Map<string, AddressHint>();
  readonly #signal: AbortSignal;
  readonly #onEnd: (reader: HintReader) => void;
  readonly #abort = (): void => {
    this.#waiting.clear();
    this.end();
  };
  readonly #changed = new Notifier();
  #isOver = false;

  constructor(found: readonly AddressHint[], signal: AbortSignal, onEnd: (reader: HintReader) => void) {
    this.#signal = signal;
    this.#onEnd = onEnd;
    for (const hint of found) this.#waiting.set(subjectOf(hint), hint);
    if (signal.aborted) this.#abort();
    else signal.addEventListener("abort", this.#abort, { once: true });
  }

  [Symbol.asyncIterator](): AsyncIterator<AddressHint> {
    return this;
  }

  async next(): Promise<IteratorResult<AddressHint>> {
    for (;;) {
      const [first] = this.#waiting;
      if (first !== undefined) {
        this.#waiting.delete(first[0]);
        return { done: false, value: first[1] };
      }
      if (this.#isOver) return { done: true, value: undefined };
      await this.#changed.next();
    }
  }

  async return(): Promise<IteratorResult<AddressHint>> {
    this.#abort();
    return { done: true, value: undefined };
  }

  take(hint: AddressHint, limit: number): void {
    setBounded(this.#waiting, subjectOf(hint), hint, limit);
    this.#changed.notify();
  }

  /** Closes the feed. Queued hints can still be read. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#signal.removeEventListener("abort", this.#abort);
    this.#onEnd(this);
    this.#changed.notify();
  }
}
