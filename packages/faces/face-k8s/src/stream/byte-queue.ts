import { Notifier } from "@revoada/utils";

/** A single-reader byte queue that blocks writers above `limitBytes`. */
export class ByteQueue {
  readonly #limitBytes: number;
  readonly #chunks: Uint8Array[] = [];
  #length = 0;
  #isEnded = false;
  readonly #changed = new Notifier();

  constructor(limitBytes: number = 1024 * 1024) {
    this.#limitBytes = limitBytes;
  }

  /** Writes with backpressure. Data after `end` is dropped. */
  async push(bytes: Uint8Array): Promise<void> {
    if (this.#isEnded || bytes.length === 0) return;
    this.#chunks.push(bytes);
    this.#length += bytes.length;
    this.#changed.notify();
    while (this.#length > this.#limitBytes && !this.#isEnded) await this.#changed.next();
  }

  /** Ends the queue; buffered data can still be read. */
  end(): void {
    this.#isEnded = true;
    this.#changed.notify();
  }

  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const chunk = this.#chunks.shift();
      if (chunk !== undefined) {
        this.#length -= chunk.length;
        this.#changed.notify();
        yield chunk;
      } else if (this.#isEnded) return;
      else await this.#changed.next();
    }
  }
}
