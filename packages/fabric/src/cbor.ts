/*
 * Deterministic CBOR (RFC 8949 §4.2.1, with 64-bit floats) for plain data. Every write is encoded and decoded several times on every replica, and
 * general-purpose libraries either are not deterministic or allocate per token. The tests of `@revoada/format` compare the bytes with cborg's.
 */
import { copyBytes, decodeUtf8 } from "./bytes.ts";
import { compareBytes } from "./compare-bytes.ts";
import { InvalidValueError } from "./errors.ts";

const major = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5 } as const;
const simple = { false: 0xf4, true: 0xf5, null: 0xf6, float16: 0xf9, float32: 0xfa, float64: 0xfb } as const;
const maxDepth = 1_000;
const maxHeadBytes = 9;
const scratchBytes = 65_536;
/** Up to this length a loop is faster than a call to `TextEncoder`. */
const shortText = 48;

const utf8 = new TextEncoder();
const nonAscii = /[\u0080-\uffff]/;
const word = new DataView(new ArrayBuffer(8));

class Writer {
  bytes = new Uint8Array(scratchBytes);
  length = 0;

  value(value: unknown, depth: number): void {
    this.#reserve(maxHeadBytes);
    if (typeof value === "number") this.#number(value);
    else if (typeof value === "string") this.#text(value);
    else if (typeof value === "boolean") this.bytes[this.length++] = value ? simple.true : simple.false;
    else if (typeof value === "bigint") this.#bigint(value);
    else if (typeof value !== "object") throw new InvalidValueError("value", value, "plain data");
    else if (value === null) this.bytes[this.length++] = simple.null;
    else if (depth >= maxDepth) throw new InvalidValueError("value", value, `at most ${maxDepth} levels`);
    else if (Array.isArray(value)) {
      this.#head(major.array, value.length);
      for (const item of value) this.value(item, depth + 1);
    } else if (value instanceof Uint8Array) this.#string(major.bytes, value);
    else this.#map(value as Readonly<Record<string, unknown>>, depth);
  }

  #map(fields: Readonly<Record<string, unknown>>, depth: number): void {
    let keys = Object.keys(fields);
    if (keys.some((key) => fields[key] === undefined)) keys = keys.filter((key) => fields[key] !== undefined);
    // A Date, Map or Set has no enumerable fields and would become an empty map.
    if (keys.length === 0 && Object.prototype.toString.call(fields) !== "[object Object]")
      throw new InvalidValueError("value", fields, "plain data");
    sortKeys(keys);
    this.#head(major.map, keys.length);
    for (const key of keys) {
      this.#text(key);
      this.value(fields[key], depth + 1);
    }
  }

  #number(value: number): void {
    if (Number.isSafeInteger(value))
      return value < 0 ? this.#head(major.negative, -1 - value) : this.#head(major.unsigned, value);
    if (!Number.isFinite(value)) throw new InvalidValueError("value", value, "a finite number");
    word.setFloat64(0, value);
    this.#word(simple.float64);
  }

  #bigint(value: bigint): void {
    if (Number.isSafeInteger(Number(value))) return this.#number(Number(value));
    const argument = value < 0n ? -1n - value : value;
    if (argument >> 64n !== 0n) throw new InvalidValueError("value", value, "an integer of at most 64 bits");
    word.setBigUint64(0, argument);
    this.#word(((value < 0n ? major.negative : major.unsigned) << 5) | 27);
  }

  /** Assumes ASCII, where the length in bytes is known in advance, and starts over if the text is not. */
  #text(text: string): void {
    this.#reserve(maxHeadBytes + text.length);
    const start = this.length;
    this.#head(major.text, text.length);
    const { bytes, length: at } = this;
    let read = 0;
    if (text.length > shortText) read = utf8.encodeInto(text, bytes.subarray(at, at + text.length)).read;
    else for (; read < text.length && text.charCodeAt(read) < 0x80; read++) bytes[at + read] = text.charCodeAt(read);
    if (read === text.length) this.length += read;
    else {
      this.length = start;
      this.#string(major.text, utf8.encode(text));
    }
  }

  #string(type: number, content: Uint8Array): void {
    this.#reserve(maxHeadBytes + content.length);
    this.#head(type, content.length);
    this.bytes.set(content, this.length);
    this.length += content.length;
  }

  #head(type: number, argument: number): void {
    if (argument < 24) this.bytes[this.length++] = (type << 5) | argument;
    else if (argument <= 0xffff_ffff) {
      const size = argument <= 0xff ? 0 : argument <= 0xffff ? 1 : 2;
      this.bytes[this.length++] = (type << 5) | (24 + size);
      for (let shift = (8 << size) - 8; shift >= 0; shift -= 8) this.bytes[this.length++] = argument >>> shift;
    } else {
      word.setBigUint64(0, BigInt(argument));
      this.#word((type << 5) | 27);
    }
  }

  #word(initial: number): void {
    this.bytes[this.length++] = initial;
    for (let index = 0; index < 8; index++) this.bytes[this.length++] = word.getUint8(index);
  }

  #reserve(count: number): void {
    if (this.length + count <= this.bytes.length) return;
    const larger = new Uint8Array(2 * (this.length + count));
    larger.set(this.bytes.subarray(0, this.length));
    this.bytes = larger;
  }
}

/** Sorts by encoded length, then bytewise. Most maps are small, and `Array.sort` allocates about a kilobyte per call. */
function sortKeys(keys: string[]): void {
  if (keys.length < 2) return;
  if (keys.some((key) => nonAscii.test(key))) keys.sort(compareKeys);
  else if (keys.length > 16) keys.sort(compareAsciiKeys);
  else {
    for (let sorted = 1; sorted < keys.length; sorted++) {
      const key = keys[sorted] as string;
      let at = sorted;
      for (; at > 0 && compareAsciiKeys(key, keys[at - 1] as string) < 0; at--) keys[at] = keys[at - 1] as string;
      keys[at] = key;
    }
  }
}

function compareAsciiKeys(left: string, right: string): number {
  return left.length - right.length || (left < right ? -1 : 1);
}

function compareKeys(left: string, right: string): number {
  const [one, other] = [utf8.encode(left), utf8.encode(right)];
  return one.length - other.length || compareBytes(one, other);
}

/** Taken while it is in use, because a getter of the value may encode too. */
let idleWriter: Writer | undefined;

/**
 * Encodes plain data as deterministic CBOR: equal values have equal bytes. Omits fields that are `undefined`. Throws `FABRIC_INVALID_VALUE` for
 * anything that {@link decodeCbor} could not return.
 */
export function encodeCbor(value: unknown): Uint8Array {
  const writer = idleWriter ?? new Writer();
  idleWriter = undefined;
  writer.length = 0;
  writer.value(value, 0);
  if (writer.bytes.length === scratchBytes) idleWriter = writer;
  return copyBytes(writer.bytes, 0, writer.length);
}

class Reader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  document(): unknown {
    const value = this.#value(0);
    return this.#offset === this.#bytes.length ? value : this.#fail("the end");
  }

  #value(depth: number): unknown {
    const initial = this.#bytes[this.#take(1)] as number;
    const type = initial >> 5;
    if (type > major.map) return this.#simple(initial);
    const argument = this.#argument(initial & 31);
    switch (type) {
      case major.unsigned:
        return argument <= Number.MAX_SAFE_INTEGER ? argument : this.#lastWord().getBigUint64(0);
      case major.negative:
        return argument < Number.MAX_SAFE_INTEGER ? -1 - argument : -1n - this.#lastWord().getBigUint64(0);
      case major.bytes:
        return copyBytes(this.#bytes, this.#take(argument), this.#offset);
      case major.text:
        return decodeUtf8(this.#bytes, this.#take(argument), this.#offset);
      default:
        if (depth >= maxDepth) this.#fail(`at most ${maxDepth} levels`);
        return type === major.array ? this.#array(argument, depth + 1) : this.#map(argument, depth + 1);
    }
  }

  #array(count: number, depth: number): unknown[] {
    // oxlint-disable-next-line unicorn/no-new-array -- `push` reserves 17 slots; the bound keeps a false count harmless
    const items = new Array<unknown>(Math.min(count, 16));
    for (let index = 0; index < count; index++) items[index] = this.#value(depth);
    return items;
  }

  #map(count: number, depth: number): Record<string, unknown> {
    const fields: Record<string, unknown> = {};
    for (let index = 0; index < count; index++) {
      const key = this.#value(depth);
      if (typeof key !== "string" || Object.hasOwn(fields, key)) this.#fail("a unique text key");
      const value = this.#value(depth);
      if (key !== "__proto__") fields[key] = value;
      else Object.defineProperty(fields, key, { value, configurable: true, enumerable: true, writable: true });
    }
    return fields;
  }

  #simple(initial: number): boolean | number | null {
    if (initial === simple.null) return null;
    if (initial === simple.true || initial === simple.false) return initial === simple.true;
    const value = this.#float(initial);
    return Number.isFinite(value) ? value : this.#fail("a finite number");
  }

  #float(initial: number): number {
    if (initial < simple.float16 || initial > simple.float64) this.#fail("plain data");
    const width = 2 << (initial - simple.float16);
    this.#take(width);
    const bits = this.#lastWord(width);
    if (initial !== simple.float16) return initial === simple.float32 ? bits.getFloat32(0) : bits.getFloat64(0);
    const half = bits.getUint16(0);
    const [exponent, fraction] = [(half >> 10) & 31, half & 1023];
    if (exponent === 31) return Number.NaN;
    return (half >> 15 === 1 ? -1 : 1) * (exponent === 0 ? 2 * fraction : 1024 + fraction) * 2 ** (exponent - 25);
  }

  /** Inexact above 2^53. */
  #argument(additional: number): number {
    if (additional < 24) return additional;
    if (additional > 27) this.#fail("a definite length");
    const width = 1 << (additional - 24);
    let value = 0;
    for (let at = this.#take(width); at < this.#offset; at++) value = value * 256 + (this.#bytes[at] as number);
    const least = width === 1 ? 24 : width === 8 ? 0x1_0000_0000 : 1 << (4 * width);
    return value >= least ? value : this.#fail("the shortest form of an integer");
  }

  #lastWord(width = 8): DataView {
    for (let index = 0; index < width; index++)
      word.setUint8(index, this.#bytes[this.#offset - width + index] as number);
    return word;
  }

  /** Advances by `count` bytes and returns where they start. */
  #take(count: number): number {
    const start = this.#offset;
    if (count > this.#bytes.length - start) this.#fail(`${count} more bytes`);
    this.#offset += count;
    return start;
  }

  #fail(expected: string): never {
    throw new InvalidValueError("CBOR", this.#bytes, `${expected} at byte ${this.#offset}`);
  }
}

/**
 * Decodes one untrusted CBOR item; the result shares no bytes with the input. Throws `FABRIC_INVALID_VALUE` for tags, indefinite lengths, overlong
 * integers, non-finite floats, duplicate or non-text keys, and trailing bytes. The order of keys is not checked.
 */
export function decodeCbor(bytes: Uint8Array): unknown {
  return new Reader(bytes).document();
}
