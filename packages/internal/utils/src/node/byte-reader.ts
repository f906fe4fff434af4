import { ignore } from "@revoada/fabric/internal/util";
import type { ByteSource } from "@revoada/fabric/util";

/** Reads a stream in parts of a given length. */
export class ByteReader {
  readonly #chunks: AsyncGenerator<Uint8Array, void>;
  readonly #truncated: () => Error;
  #buffered: Uint8Array = new Uint8Array();

  /** `truncated` makes the error for a stream that ends within a part. */
  constructor(source: ByteSource, truncated: () => Error) {
    this.#truncated = truncated;
    this.#chunks = (async function* () {
      yield* source;
    })();
  }

  /** The next bytes without consuming them; fewer at the end of the stream. */
  async peek(length: number): Promise<Buffer> {
    while (this.#buffered.length < length) {
      const { done, value } = await this.#chunks.next();
      if (done === true) break;
      this.#buffered = this.#buffered.length === 0 ? value : Buffer.concat([this.#buffered, value]);
    }
    return Buffer.from(this.#buffered.subarray(0, length));
  }

  /** Streams exactly `length` bytes, or by default all that remain. */
  async *stream(length: number = Infinity): AsyncGenerator<Uint8Array> {
    while (length > 0) {
      if ((await this.peek(1)).length === 0) {
        if (length === Infinity) return;
        throw this.#truncated();
      }
      const part = this.#buffered.subarray(0, length);
      this.#buffered = this.#buffered.subarray(part.length);
      length -= part.length;
      yield part;
    }
  }

  async read(length: number): Promise<Buffer> {
    const parts: Uint8Array[] = [];
    for await (const part of this.stream(length)) parts.push(part);
    return Buffer.concat(parts);
  }

  /** Releases the source, without waiting for one that has stalled. */
  close(): void {
    this.#chunks.return().catch(ignore("nothing more is read"));
  }
}
