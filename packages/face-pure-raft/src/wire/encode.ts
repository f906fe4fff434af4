import { writeAscii } from "@revoada/fabric";

const firstBytes = 1_024;
/** A larger buffer is released after use. */
const keptBytes = 128 * 1024;
const maxHeadBytes = 9;
/** Up to this length a loop is faster than a call into Node. */
const shortText = 128;
const maxUint32 = 0xffff_ffff;

/** Appends plain values as CBOR to one buffer, so that the frames of a batch need no buffers of their own. Keys keep their order. */
export class WireWriter {
  #buffer = Buffer.allocUnsafe(firstBytes);
  /** The bytes written so far. Setting it back discards the later ones. */
  length = 0;

  /** Appends a value after its length in 4 big-endian bytes, and returns that length. */
  frame(value: unknown): number {
    const start = this.length;
    this.#reserve(4);
    this.length += 4;
    this.value(value);
    const length = this.length - start - 4;
    this.#buffer.writeUInt32BE(length, start);
    return length;
  }

  value(value: unknown): void {
    this.#reserve(maxHeadBytes);
    if (typeof value === "string") this.#text(value);
    else if (typeof value === "number") this.#number(value);
    else if (typeof value === "boolean") this.#buffer[this.length++] = value ? 0xf5 : 0xf4;
    else if (typeof value === "bigint") this.#bigint(value);
    else if (typeof value !== "object" || value === null) this.#buffer[this.length++] = value === null ? 0xf6 : 0xf7;
    else if (Array.isArray(value)) {
      this.#head(4, value.length);
      for (let index = 0; index < value.length; index++) this.value(value[index]);
    } else if (value instanceof Uint8Array) this.#string(2, value);
    else this.#map(value as Readonly<Record<string, unknown>>);
  }

  /** Returns a copy of the written bytes, and starts over. */
  take(): Uint8Array {
    const bytes = Buffer.allocUnsafe(this.length);
    this.#buffer.copy(bytes, 0, 0, this.length);
    this.length = 0;
    if (this.#buffer.length > keptBytes) this.#buffer = Buffer.allocUnsafe(firstBytes);
    return bytes;
  }

  #map(fields: Readonly<Record<string, unknown>>): void {
    // `for…in` allocates nothing and reads the values by position.
    let count = 0;
    for (const _ in fields) count++;
    this.#head(5, count);
    for (const key in fields) {
      this.#text(key);
      this.value(fields[key]);
    }
  }

  /** Integers of more than 32 bits are written as floats, because older releases decode them as `bigint`. */
  #number(value: number): void {
    if (Number.isInteger(value) && Math.abs(value) <= maxUint32)
      return value < 0 ? this.#head(1, -1 - value) : this.#head(0, value);
    this.#buffer[this.length] = 0xfb;
    this.length = this.#buffer.writeDoubleBE(value, this.length + 1);
  }

  #bigint(value: bigint): void {
    this.#buffer[this.length] = value < 0n ? 0x3b : 0x1b;
    this.length = this.#buffer.writeBigUInt64BE(value < 0n ? -1n - value : value, this.length + 1);
  }

  #text(text: string): void {
    const { length: start } = this;
    if (text.length <= shortText) {
      this.#reserve(maxHeadBytes + text.length);
      this.#head(3, text.length);
      this.length += text.length;
      if (writeAscii(text, this.#buffer, this.length - text.length) === text.length) return;
    }
    this.length = start;
    this.#string(3, Buffer.from(text));
  }

  #string(major: number, content: Uint8Array): void {
    this.#reserve(maxHeadBytes + content.length);
    this.#head(major, content.length);
    this.#buffer.set(content, this.length);
    this.length += content.length;
  }

  #head(major: number, argument: number): void {
    const width = argument < 24 ? 0 : argument <= 0xff ? 1 : argument <= 0xffff ? 2 : 4;
    this.#buffer[this.length++] = (major << 5) | (width === 0 ? argument : 24 + (width >> 1));
    for (let shift = 8 * (width - 1); shift >= 0; shift -= 8) this.#buffer[this.length++] = argument >>> shift;
  }

  #reserve(count: number): void {
    if (this.length + count <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, this.length + count));
    this.#buffer.copy(larger, 0, 0, this.length);
    this.#buffer = larger;
  }
}

/** The bytes of a plain value. */
export function encodeWire(value: unknown): Uint8Array {
  const writer = new WireWriter();
  writer.value(value);
  return writer.take();
}

/** Omits undefined fields, which the receiver would reject. */
export function compact(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const defined: Record<string, unknown> = {};
  for (const name in fields) if (fields[name] !== undefined) defined[name] = fields[name];
  return defined;
}
