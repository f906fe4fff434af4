/*
 * The CBOR subset of Raft messages: lists of counters, booleans, ASCII text and bytes, with the same encoding as cbor-x. Every commit and read sends
 * and receives several messages, and this builds no intermediate values.
 */
import { decodeUtf8, writeAscii } from "@revoada/fabric";
import { RaftBadFrameError } from "../errors.ts";

const major = { counter: 0, bytes: 2, text: 3, list: 4 } as const;
const simple = { false: 0xf4, true: 0xf5, float64: 0xfb } as const;
const float = new DataView(new ArrayBuffer(8));

/** The largest encoding of a counter, or of the head of another item. */
export const maxHeadBytes = 9;

/** Appends items to a buffer that is large enough for all of them. */
export class ItemWriter {
  readonly #buffer: Buffer;
  #length = 0;

  constructor(capacity: number) {
    this.#buffer = Buffer.allocUnsafe(capacity);
  }

  /** Starts a list. Its items follow. */
  list(count: number): this {
    return this.#head(major.list, count);
  }

  /** Counters of more than 32 bits are floats, because cbor-x decodes such integers as `bigint`. */
  counter(value: number): this {
    if (value <= 0xffff_ffff) return this.#head(major.counter, value);
    this.#buffer[this.#length] = simple.float64;
    this.#length = this.#buffer.writeDoubleBE(value, this.#length + 1);
    return this;
  }

  boolean(value: boolean): this {
    this.#buffer[this.#length++] = value ? simple.true : simple.false;
    return this;
  }

  ascii(text: string): this {
    this.#head(major.text, text.length);
    this.#length += writeAscii(text, this.#buffer, this.#length);
    return this;
  }

  bytes(content: Uint8Array): this {
    this.#head(major.bytes, content.length);
    this.#buffer.set(content, this.#length);
    this.#length += content.length;
    return this;
  }

  /** Appends bytes that the caller must fill. */
  reserveBytes(length: number): Buffer {
    this.#head(major.bytes, length);
    this.#length += length;
    return this.#buffer.subarray(this.#length - length, this.#length);
  }

  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  #head(type: number, argument: number): this {
    const width = argument < 24 ? 0 : argument <= 0xff ? 1 : argument <= 0xffff ? 2 : 4;
    this.#buffer[this.#length++] = (type << 5) | (width === 0 ? argument : 24 + (width >> 1));
    for (let shift = 8 * (width - 1); shift >= 0; shift -= 8) this.#buffer[this.#length++] = argument >>> shift;
    return this;
  }
}

/** Reads untrusted items in order. Throws `RAFT_BAD_FRAME` if the next one has another type. */
export class ItemReader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Returns the number of items that follow. */
  list(): number {
    return this.#head(major.list, "a list");
  }

  counter(): number {
    if (this.#bytes[this.#offset] !== simple.float64) return this.#head(major.counter, "a counter");
    const start = this.#take(maxHeadBytes) + 1;
    for (let at = 0; at < 8; at++) float.setUint8(at, this.#bytes[start + at] as number);
    const value = float.getFloat64(0);
    return Number.isSafeInteger(value) && value > 0 ? value : this.#fail("a counter");
  }

  boolean(): boolean {
    const initial = this.#bytes[this.#take(1)];
    return initial === simple.true || initial === simple.false ? initial === simple.true : this.#fail("a boolean");
  }

  oneOf<T>(choices: readonly T[]): T {
    return choices[this.counter()] ?? this.#fail("a known choice");
  }

  text(): string {
    return decodeUtf8(this.#bytes, this.#take(this.#head(major.text, "text")), this.#offset);
  }

  /** Returns a view. */
  bytes(): Uint8Array {
    const length = this.#head(major.bytes, "bytes");
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + this.#take(length), length);
  }

  /** Reads bytes and returns whether they equal `expected`. */
  matches(expected: Uint8Array): boolean {
    const length = this.#head(major.bytes, "bytes");
    const start = this.#take(length);
    let at = 0;
    while (at < length && this.#bytes[start + at] === expected[at]) at++;
    return at === length && length === expected.length;
  }

  finish(): void {
    if (this.#offset !== this.#bytes.length) this.#fail("the end");
  }

  #head(type: number, expected: string): number {
    const initial = this.#bytes[this.#take(1)] as number;
    const additional = initial & 31;
    if (initial >> 5 !== type || additional > 26) this.#fail(expected);
    if (additional < 24) return additional;
    let value = 0;
    for (let at = this.#take(1 << (additional - 24)); at < this.#offset; at++)
      value = value * 256 + (this.#bytes[at] as number);
    return value;
  }

  /** Advances by `count` bytes and returns where they start. */
  #take(count: number): number {
    const start = this.#offset;
    if (count > this.#bytes.length - start) this.#fail(`${count} more bytes`);
    this.#offset += count;
    return start;
  }

  #fail(expected: string): never {
    throw new RaftBadFrameError(`expected ${expected} at byte ${this.#offset}`);
  }
}
