/** Up to this size a copy costs less than a new view. */
const copiedBytes = 96;

/** Reads byte strings that start at a word boundary of a buffer. Short ones allocate nothing. */
export class WordReader {
  readonly #buffer: ArrayBuffer;
  readonly #words: Int32Array;
  readonly #copy = new Int32Array(copiedBytes / 4);
  /** Views of the copy, by length. */
  readonly #views: (Uint8Array | undefined)[] = Array.from({ length: copiedBytes + 1 }, () => undefined);

  constructor(buffer: ArrayBuffer) {
    this.#buffer = buffer;
    this.#words = new Int32Array(buffer);
  }

  /** Reads `length` bytes from word `address` on. They are valid only until the next call. */
  read(address: number, length: number): Uint8Array {
    if (length > copiedBytes) return new Uint8Array(this.#buffer, 4 * address, length);
    for (let word = 0; 4 * word < length; word++) this.#copy[word] = this.#words[address + word] as number;
    return (this.#views[length] ??= new Uint8Array(this.#copy.buffer, 0, length));
  }
}
