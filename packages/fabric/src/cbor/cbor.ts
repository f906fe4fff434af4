/*
 * Deterministic CBOR (RFC 8949 §4.2.1, with 64-bit floats) for plain data. Every write is encoded and decoded several times on every replica, and
 * general-purpose libraries either are not deterministic or allocate per token. The tests of `@revoada/format` compare the bytes with cborg's.
 */
import { copyBytes, decodeUtf8, viewBytes, writeAscii } from "../util/bytes.ts";
import { compareBytes } from "../util/compare-bytes.ts";
import { InvalidValueError } from "../errors.ts";

const major = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5 } as const;
const simple = { false: 0xf4, true: 0xf5, null: 0xf6, float16: 0xf9, float32: 0xfa, float64: 0xfb } as const;
const maxDepth = 1_000;
const maxHeadBytes = 9;
const scratchBytes = 65_536;
/** Room for the fields that follow a long string. */
const tailBytes = 4_096;
/** Up to this length a loop is faster than a call to `TextEncoder`. */
const shortText = 128;

const utf8 = new TextEncoder();
const word = new DataView(new ArrayBuffer(8));

interface Field {
  readonly key: string;
  readonly value: unknown;
}

class Writer {
  bytes = new Uint8Array(scratchBytes);
  length = 0;
  /** The fields of the maps that are being written, outermost first. */
  readonly #fields: Field[] = [];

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
      for (let index = 0; index < value.length; index++) this.value(value[index], depth + 1);
    } else if (value instanceof Uint8Array) this.#string(major.bytes, value);
    else this.#map(value as Readonly<Record<string, unknown>>, depth);
  }

  #map(fields: Readonly<Record<string, unknown>>, depth: number): void {
    const stack = this.#fields;
    const start = stack.length;
    // `for…in` reads the values by position, where `Object.keys` would need a lookup for each.
    for (const key in fields) {
      const value = fields[key];
      if (value !== undefined && Object.prototype.hasOwnProperty.call(fields, key)) stack.push({ key, value });
    }
    const end = stack.length;
    // A Date, Map or Set has no enumerable fields and would become an empty map.
    if (start === end && Object.prototype.toString.call(fields) !== "[object Object]")
      throw new InvalidValueError("value", fields, "plain data");
    if (end - start > 1) sortFields(stack, start);
    this.#head(major.map, end - start);
    for (let index = start; index < end; index++) {
      const { key, value } = stack[index] as Field;
      this.#text(key);
      this.value(value, depth + 1);
    }
    while (stack.length > start) stack.pop();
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
    const { length } = text;
    this.#reserve(maxHeadBytes + length);
    const start = this.length;
    this.#head(major.text, length);
    const { bytes, length: at } = this;
    const read =
      length > shortText ? utf8.encodeInto(text, bytes.subarray(at, at + length)).read : writeAscii(text, bytes, at);
    if (read === length) this.length += read;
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
    const larger = new Uint8Array(Math.max(2 * this.bytes.length, this.length + count + tailBytes));
    larger.set(this.bytes.subarray(0, this.length));
    this.bytes = larger;
  }
}

/** Sorts the fields from `start` on by encoded length of the key, then bytewise. Most maps are small, and `Array.sort` allocates about a kilobyte per call. */
function sortFields(fields: Field[], start: number): void {
  let areAscii = true;
  for (let index = start; index < fields.length; index++) areAscii &&= isAscii((fields[index] as Field).key);
  if (!areAscii || fields.length - start > 16) {
    const compare = areAscii ? compareAsciiKeys : compareKeys;
    for (const field of fields.splice(start).toSorted((one, other) => compare(one.key, other.key))) fields.push(field);
    return;
  }
  for (let sorted = start + 1; sorted < fields.length; sorted++) {
    const field = fields[sorted] as Field;
    let at = sorted;
    for (; at > start && compareAsciiKeys(field.key, (fields[at - 1] as Field).key) < 0; at--)
      fields[at] = fields[at - 1] as Field;
    fields[at] = field;
  }
}

function isAscii(text: string): boolean {
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 0x7f) return false;
  return true;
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
  const scratch = writer.bytes;
  writer.length = 0;
  writer.value(value, 0);
  const { bytes, length } = writer;
  writer.bytes = scratch;
  idleWriter = writer;
  const isNearlyFull = bytes.length - length <= 2 * tailBytes;
  return bytes !== scratch && isNearlyFull ? bytes.subarray(0, length) : copyBytes(bytes, 0, length);
}

class Reader {
  readonly #bytes: Uint8Array;
  readonly #sharesBytes: boolean;
  #offset = 0;

  constructor(bytes: Uint8Array, sharesBytes: boolean) {
    this.#bytes = bytes;
    this.#sharesBytes = sharesBytes;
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
        return this.#byteString(this.#take(argument));
      case major.text:
        return decodeUtf8(this.#bytes, this.#take(argument), this.#offset);
      default:
        if (depth >= maxDepth) this.#fail(`at most ${maxDepth} levels`);
        return type === major.array ? this.#array(argument, depth + 1) : this.#map(argument, depth + 1);
    }
  }

  #byteString(start: number): Uint8Array {
    return this.#sharesBytes
      ? viewBytes(this.#bytes, start, this.#offset)
      : copyBytes(this.#bytes, start, this.#offset);
  }

  #array(count: number, depth: number): unknown[] {
    // oxlint-disable-next-line unicorn/no-new-array -- growing is slow; the bounds keep false counts harmless
    const items = new Array<unknown>(Math.min(count, depth <= 2 ? 1_024 : 16));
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
  return new Reader(bytes, false).document();
}

/** Like {@link decodeCbor}, but byte strings may be views into `bytes`. */
export function decodeCborInPlace(bytes: Uint8Array): unknown {
  return new Reader(bytes, true).document();
}
