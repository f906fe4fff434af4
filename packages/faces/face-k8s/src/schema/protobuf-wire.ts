/**
 * The wire format of protocol buffers: tags, variable-length integers and lengths.
 */
import { BodyInvalidError } from "./errors.ts";

/** How a field is written: 0 a varint, 1 eight bytes, 2 bytes with their length, 5 four bytes. */
export type WireType = 0 | 1 | 2 | 5;

const decoder = new TextDecoder("utf-8", { fatal: true });
const encoder = new TextEncoder();

/** Reads a message sequentially. Throws {@link BodyInvalidError} if it is truncated or malformed. */
export class ProtobufReader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** The number and wire type of the next field; undefined at the end. */
  next(): { readonly number: number; readonly wire: WireType } | undefined {
    if (this.#offset >= this.#bytes.length) return undefined;
    const tag = Number(this.varint());
    const wire = tag & 7;
    const number = tag >>> 3;
    if (number === 0 || (wire !== 0 && wire !== 1 && wire !== 2 && wire !== 5))
      throw new BodyInvalidError(`proto: illegal tag ${tag}`);
    return { number, wire };
  }

  varint(): bigint {
    let low = 0;
    let factor = 1;
    // Most integers fit into 28 bits, where numbers are faster than bigints.
    for (let count = 0; count < 4; count += 1) {
      const byte = this.#byte();
      low += (byte & 127) * factor;
      if (byte < 128) return BigInt(low);
      factor *= 128;
    }
    let value = BigInt(low);
    for (let shift = 28n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asUintN(64, value);
    }
    throw new BodyInvalidError("proto: integer overflow");
  }

  bytes(): Uint8Array {
    const length = Number(this.varint());
    return this.#take(length);
  }

  text(): string {
    try {
      return decoder.decode(this.bytes());
    } catch (error) {
      throw new BodyInvalidError("proto: invalid UTF-8", { cause: error });
    }
  }

  double(): number {
    const bytes = this.#take(8);
    return new DataView(bytes.buffer, bytes.byteOffset, 8).getFloat64(0, true);
  }

  /** Skips an unknown field. */
  skip(wire: WireType): void {
    if (wire === 0) this.varint();
    else if (wire === 2) this.bytes();
    else this.#take(wire === 1 ? 8 : 4);
  }

  #byte(): number {
    const byte = this.#bytes[this.#offset];
    if (byte === undefined) throw new BodyInvalidError("unexpected EOF");
    this.#offset += 1;
    return byte;
  }

  #take(length: number): Uint8Array {
    const end = this.#offset + length;
    if (end > this.#bytes.length) throw new BodyInvalidError("unexpected EOF");
    const taken = this.#bytes.subarray(this.#offset, end);
    this.#offset = end;
    return taken;
  }
}

/** Writes one message. */
export class ProtobufWriter {
  readonly #chunks: Uint8Array[] = [];
  #length = 0;

  varint(number: number, value: bigint): void {
    this.#integer(BigInt(number) << 3n);
    this.#integer(BigInt.asUintN(64, value));
  }

  bytes(number: number, value: Uint8Array): void {
    this.#integer((BigInt(number) << 3n) | 2n);
    this.#integer(BigInt(value.length));
    this.#push(value);
  }

  text(number: number, value: string): void {
    this.bytes(number, encoder.encode(value));
  }

  double(number: number, value: number): void {
    this.#integer((BigInt(number) << 3n) | 1n);
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setFloat64(0, value, true);
    this.#push(bytes);
  }

  finish(): Uint8Array {
    const result = new Uint8Array(this.#length);
    let offset = 0;
    for (const chunk of this.#chunks) {
      result.set(chunk, offset);
      offset += chunk.length;
    }
    return result;
  }

  #integer(value: bigint): void {
    const bytes: number[] = [];
    let rest = value;
    for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
    bytes.push(Number(rest));
    this.#push(Uint8Array.from(bytes));
  }

  #push(chunk: Uint8Array): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
  }
}
