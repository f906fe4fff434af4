import { InvalidValueError } from "../errors.ts";
import { writeAscii } from "../util/bytes.ts";
import { cborMajor, cborSimple, maxHeadBytes } from "./head.ts";

/** Room for the fields that follow a long string. */
const tailBytes = 4_096;
/** Up to this length a loop is faster than a call to `TextEncoder`. */
const shortText = 128;

const utf8 = new TextEncoder();
const shortBytes = new Uint8Array(3 * shortText);
const word = new DataView(new ArrayBuffer(8));

/** Appends CBOR items to a buffer that grows. Heads have their shortest form. */
export class CborWriter {
  /** The bytes written so far. Setting it back discards the later ones. */
  length = 0;
  /** The buffer. Growing replaces it. */
  bytes: Uint8Array;

  /** `bytes` should be no `Buffer`: a second class of array slows every writer down. */
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** Starts over in `bytes`. */
  reset(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.length = 0;
  }

  /** Appends `count` bytes that the caller must fill, and returns where they start. */
  skip(count: number): number {
    const start = this.length;
    this.#reserve(count);
    this.length = start + count;
    return start;
  }

  byte(value: number): this {
    this.#reserve(1)[this.length++] = value;
    return this;
  }

  head(major: number, argument: number): this {
    return argument < 24 ? this.byte((major << 5) | argument) : this.#longHead(major, argument);
  }

  /** Starts a list. Its items follow. */
  list(count: number): this {
    return this.head(cborMajor.array, count);
  }

  boolean(value: boolean): this {
    return this.byte(value ? cborSimple.true : cborSimple.false);
  }

  /** Writes a safe integer. */
  integer(value: number): this {
    return value < 0 ? this.head(cborMajor.negative, -1 - value) : this.head(cborMajor.unsigned, value);
  }

  /** Writes a number as cbor-x does: as a float beyond 32 bits, because it decodes such integers as `bigint`. */
  number(value: number): this {
    if (value >>> 0 === value) return this.head(cborMajor.unsigned, value);
    return Number.isInteger(value) && Math.abs(value) <= 0xffff_ffff ? this.integer(value) : this.float(value);
  }

  float(value: number): this {
    word.setFloat64(0, value);
    return this.#word(cborSimple.float64);
  }

  /** Writes an integer in 8 bytes. Throws `FABRIC_INVALID_VALUE` if it needs more. */
  bigint(value: bigint): this {
    const argument = value < 0n ? -1n - value : value;
    if (argument >> 64n !== 0n) throw new InvalidValueError("value", value, "an integer of at most 64 bits");
    word.setBigUint64(0, argument);
    return this.#word(((value < 0n ? cborMajor.negative : cborMajor.unsigned) << 5) | 27);
  }

  byteString(content: Uint8Array): this {
    return this.#string(cborMajor.bytes, content);
  }

  /** Assumes ASCII, where the length in bytes is known in advance, and starts over if the text is not. */
  text(text: string): this {
    const { length } = text;
    const start = this.length;
    const bytes = this.#reserve(maxHeadBytes + length);
    const at = this.head(cborMajor.text, length).length;
    this.length = at + length;
    const read =
      length > shortText
        ? utf8.encodeInto(text, new Uint8Array(bytes.buffer, bytes.byteOffset + at, length)).read
        : writeAscii(text, bytes, at);
    if (read === length) return this;
    this.length = start;
    if (length > shortText) return this.#string(cborMajor.text, utf8.encode(text));
    return this.#string(cborMajor.text, shortBytes.subarray(0, utf8.encodeInto(text, shortBytes).written));
  }

  #string(major: number, content: Uint8Array): this {
    const at = this.head(major, content.length).skip(content.length);
    this.bytes.set(content, at);
    return this;
  }

  #longHead(major: number, argument: number): this {
    if (argument > 0xffff_ffff) {
      word.setUint32(0, argument / 0x1_0000_0000);
      word.setUint32(4, argument >>> 0);
      return this.#word((major << 5) | 27);
    }
    const size = argument <= 0xff ? 0 : argument <= 0xffff ? 1 : 2;
    const bytes = this.#reserve(maxHeadBytes);
    let at = this.length;
    bytes[at++] = (major << 5) | (24 + size);
    for (let shift = (8 << size) - 8; shift >= 0; shift -= 8) bytes[at++] = argument >>> shift;
    this.length = at;
    return this;
  }

  #word(initial: number): this {
    const at = this.byte(initial).skip(8);
    for (let index = 0; index < 8; index++) this.bytes[at + index] = word.getUint8(index);
    return this;
  }

  #reserve(count: number): Uint8Array {
    return this.length + count <= this.bytes.length ? this.bytes : this.#grow(count);
  }

  #grow(count: number): Uint8Array {
    const larger = new Uint8Array(Math.max(2 * this.bytes.length, this.length + count + tailBytes));
    larger.set(this.bytes.subarray(0, this.length));
    this.bytes = larger;
    return larger;
  }
}
