import { CborReader, type CborWriter } from "@revoada/fabric/cbor";
import { cborMajor } from "@revoada/fabric/internal";
import { readUint32, writeUint32 } from "@revoada/utils";
import { Refusal } from "./refusal.ts";

// The subset of CBOR (RFC 8949) used by frames: unsigned integers, byte strings and definite-length lists, each in its
// shortest form. Frames dominate a node's traffic, and this is ten times as fast as a general codec.

const prefixBytes = 8;
const fault = (reason: string): Error => new Refusal("malformed", reason);

/** Reads untrusted bytes sequentially. Throws a `Refusal` on any mismatch. */
export class FrameReader {
  readonly #from: CborReader;

  constructor(bytes: Uint8Array) {
    this.#from = new CborReader(bytes, fault);
  }

  /** Reads a CBOR head of this major type, which must be minimally encoded. */
  #head(major: number, mismatch: string): number {
    const initial = this.#from.byte();
    if (initial >> 5 !== major) this.#from.fail(mismatch);
    const value = this.#from.shortestArgument(initial);
    return value <= Number.MAX_SAFE_INTEGER ? value : this.#from.fail(mismatch);
  }

  /** An integer from 0 to 2^53 - 1. */
  counter(): number {
    return this.#head(cborMajor.unsigned, "not a counter");
  }

  /** The length of a list of at most `most` elements, which follow. */
  list(most: number): number {
    const length = this.#head(cborMajor.array, "not a list");
    if (length > most) throw new Refusal("oversize", `a list of ${length} where ${most} are allowed`);
    return length;
  }

  /** The beginning of a list of exactly `length` elements. */
  tuple(length: number): void {
    const found = this.list(length);
    if (found !== length) throw new Refusal("malformed", `a list of ${found} where ${length} are due`);
  }

  /** A list of at most `most` elements, each read by `element`. */
  listOf<T>(most: number, element: () => T): readonly T[] {
    const length = this.list(most);
    const list: T[] = [];
    for (let index = 0; index < length; index++) list.push(element());
    return list;
  }

  /** Copies a range, so that keeping it does not retain the frame. */
  copyOf(start: number, end: number): Uint8Array {
    // `Buffer.slice` would return a view.
    return Uint8Array.prototype.slice.call(this.#from.bytes, start, end);
  }

  #exactly(length: number): void {
    if (this.#head(cborMajor.bytes, "not bytes") !== length) throw new Refusal("malformed", `not ${length} bytes`);
  }

  bytes(length: number): Uint8Array {
    const start = this.skipBytes(length);
    return this.copyOf(start, this.#from.offset);
  }

  /** Skips a byte string of exactly this length and returns its offset. */
  skipBytes(length: number): number {
    this.#exactly(length);
    return this.#from.take(length);
  }

  /** Skips a byte string of at most this length and returns its offset. It ends at {@link position}. */
  skipBytesUpTo(most: number): number {
    const length = this.#head(cborMajor.bytes, "not bytes");
    if (length > most) throw new Refusal("oversize", `${length} bytes where ${most} are allowed`);
    return this.#from.take(length);
  }

  /** The offset of the next byte. */
  get position(): number {
    return this.#from.offset;
  }

  /** Whether the next byte string equals the given one. */
  same(expected: Uint8Array): boolean {
    this.#exactly(expected.length);
    return this.#from.matches(expected.length, expected);
  }

  /** The first 8 bytes of an id, in hex. */
  prefix(): string {
    return this.#from.bytes.subarray(this.skipBytes(prefixBytes), this.#from.offset).toHex();
  }

  /** Announces 8 bytes that are read as two times {@link int32}. */
  eight(): void {
    this.#exactly(8);
  }

  int32(): number {
    return readUint32(this.#from.bytes, this.#from.take(4)) | 0;
  }

  /** Refuses trailing bytes. */
  finish(): void {
    this.#from.finish();
  }
}

function digitOf(code: number): number {
  return code < 58 ? code - 48 : code - 87;
}

/** Writes the first 8 bytes of an id, given in lower-case hex. */
export function writePrefix(to: CborWriter, text: string): void {
  const at = to.head(cborMajor.bytes, prefixBytes).skip(prefixBytes);
  // A digest has a prefix for each member, and `setFromHex` on a subarray takes twice as long: 250 ns against 130.
  for (let index = 0; index < prefixBytes; index++)
    to.bytes[at + index] = (digitOf(text.charCodeAt(2 * index)) << 4) | digitOf(text.charCodeAt(2 * index + 1));
}

/** Writes 8 bytes, given as two integers of 32 bits. */
export function writeEight(to: CborWriter, high: number, low: number): void {
  const at = to.head(cborMajor.bytes, 8).skip(8);
  writeUint32(to.bytes, at, high);
  writeUint32(to.bytes, at + 4, low);
}
