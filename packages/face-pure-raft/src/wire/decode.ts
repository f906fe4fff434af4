import { decodeUtf8 } from "@revoada/fabric";

/** A document's 64 levels plus those of the response and the frame. */
const maxDepth = 72;
const simpleValues = [false, true, null, undefined] as const;
const float = new DataView(new ArrayBuffer(8));

/** A malformed message. */
export class WireFault extends Error {}

/**
 * Decodes untrusted bytes, which must be exactly one CBOR item of plain data: definite lengths, text keys, no tags, safe integers,
 * bounded depth. Byte strings are views into `bytes`. Throws {@link WireFault}.
 */
export function decodeWire(bytes: Uint8Array): unknown {
  return new WireReader(bytes).message();
}

class WireReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  message(): unknown {
    const value = this.#item(1);
    if (this.#offset !== this.#end) throw new WireFault("bytes follow the item");
    return value;
  }

  #item(depth: number): unknown {
    const bytes = this.#bytes;
    const initial = bytes[this.#take(1)] as number;
    const major = initial >> 5;
    const minor = initial & 31;
    if (major === 6) throw new WireFault("tags are refused");
    if (minor > 27) throw new WireFault("indefinite lengths are refused");
    if (major === 7) return this.#simple(minor);
    const argument = minor < 24 ? minor : this.#unsigned(1 << (minor - 24));
    if (major === 3) return decodeUtf8(bytes, this.#take(argument), this.#offset);
    if (major === 2) return new Uint8Array(bytes.buffer, bytes.byteOffset + this.#take(argument), argument);
    if (major < 2) {
      if (argument > Number.MAX_SAFE_INTEGER) throw new WireFault("a number is beyond 2^53 - 1");
      return major === 0 ? argument : -1 - argument;
    }
    if ((major === 4 ? argument : 2 * argument) > this.#end - this.#offset)
      throw new WireFault("a list or map claims more items than there are bytes");
    if (depth > maxDepth) throw new WireFault(`more than ${maxDepth} levels`);
    return major === 4 ? this.#list(argument, depth + 1) : this.#map(argument, depth + 1);
  }

  #list(count: number, depth: number): unknown[] {
    // oxlint-disable-next-line unicorn/no-new-array -- `push` reserves 17 slots; the bound keeps a false count harmless
    const items = new Array<unknown>(Math.min(count, 16));
    for (let index = 0; index < count; index++) items[index] = this.#item(depth);
    return items;
  }

  #map(count: number, depth: number): Record<string, unknown> {
    const fields: Record<string, unknown> = {};
    for (let index = 0; index < count; index++) {
      const key = this.#item(depth);
      if (typeof key !== "string") throw new WireFault("a key is not text");
      // Assigning to `__proto__` would set the prototype.
      fields[key === "__proto__" ? "__proto_" : key] = this.#item(depth);
    }
    return fields;
  }

  #simple(minor: number): boolean | number | null | undefined {
    if (minor >= 20 && minor < 24) return simpleValues[minor - 20];
    if (minor < 26) throw new WireFault("a simple value is refused");
    const width = minor === 26 ? 4 : 8;
    const start = this.#take(width);
    for (let index = 0; index < width; index++) float.setUint8(index, this.#bytes[start + index] as number);
    return width === 4 ? float.getFloat32(0) : float.getFloat64(0);
  }

  #unsigned(width: number): number {
    let value = 0;
    for (let at = this.#take(width); at < this.#offset; at++) value = value * 256 + (this.#bytes[at] as number);
    return value;
  }

  /** Advances by `count` bytes and returns where they start. */
  #take(count: number): number {
    const start = this.#offset;
    if (count > this.#end - start) throw new WireFault("the bytes end in the middle of an item");
    this.#offset = start + count;
    return start;
  }
}
