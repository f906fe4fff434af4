/** A single-reader byte queue that blocks writers above `limitBytes`. */
export class ByteQueue {
  readonly #limitBytes: number;
  readonly #chunks: Uint8Array[] = [];
  #length = 0;
  #isEnded = false;
  #changed = Promise.withResolvers<void>();

  constructor(limitBytes: number = 1024 * 1024) {
    this.#limitBytes = limitBytes;
  }

  /** Writes with backpressure. Data after `end` is dropped. */
  async push(bytes: Uint8Array): Promise<void> {
    if (this.#isEnded || bytes.length === 0) return;
    this.#chunks.push(bytes);
    this.#length += bytes.length;
    this.#notify();
    while (this.#length > this.#limitBytes && !this.#isEnded) await this.#changed.promise;
  }

  /** Ends the queue; buffered data can still be read. */
  end(): void {
    this.#isEnded = true;
    this.#notify();
  }

  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const chunk = this.#chunks.shift();
      if (chunk !== undefined) {
        this.#length -= chunk.length;
        this.#notify();
        yield chunk;
      } else if (this.#isEnded) return;
      else await this.#changed.promise;
    }
  }

  #notify(): void {
    const { resolve } = this.#changed;
    this.#changed = Promise.withResolvers<void>();
    resolve();
  }
}
