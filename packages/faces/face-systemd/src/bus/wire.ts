// The wire format of the D-Bus specification, section "Message Protocol".
// Structs and dictionary entries are arrays, a variant is `[signature, value]`, and the largest uint64 is `Infinity`.
// Others from 2^63 on are read as bigints: they are inverted masks, whose low bits matter.

export type Variant = readonly [signature: string, value: unknown];

export const messageTypes = { call: 1, reply: 2, error: 3, signal: 4 } as const;

export interface Message {
  readonly type: number;
  readonly serial: number;
  readonly flags?: number;
  readonly path?: string;
  readonly interface?: string;
  readonly member?: string;
  readonly errorName?: string;
  readonly replySerial?: number;
  readonly destination?: string;
  readonly sender?: string;
  readonly signature?: string;
  readonly body?: readonly unknown[];
}

/** In the order of their codes, from 1. */
const headerFields = [
  ["path", "o"],
  ["interface", "s"],
  ["member", "s"],
  ["errorName", "s"],
  ["replySerial", "u"],
  ["destination", "s"],
  ["sender", "s"],
  ["signature", "g"],
] as const;
const headerSignature = "(yyyyuua(yv))";
const littleEndianMark = 0x6c;
const maxUint64 = 2n ** 64n - 1n;
const maxDepth = 64;
const numbers = {
  y: "Uint8",
  n: "Int16",
  q: "Uint16",
  i: "Int32",
  u: "Uint32",
  h: "Uint32",
  b: "Uint32",
  d: "Float64",
} as const;

function alignmentOf(type: string): number {
  return 2 ** ["ygv", "nq", "biuhsoa", "xtd({"].findIndex((codes) => codes.includes(type.charAt(0)));
}

/** Splits a signature into complete types: `sa(sv)` into `s` and `a(sv)`. */
export function splitSignature(signature: string): string[] {
  const types: string[] = [];
  let start = 0;
  let depth = 0;
  for (const [index, code] of [...signature].entries()) {
    depth += Number("({".includes(code)) - Number(")}".includes(code));
    // Else `)(` would be a type without any bytes, and an array of it endless.
    if (depth < 0) break;
    if (depth !== 0 || code === "a") continue;
    types.push(signature.slice(start, index + 1));
    start = index + 1;
  }
  if (start < signature.length || /[^ygvnqbiuhsoaxtd(){}]|[({][)}]/.test(signature))
    throw new SyntaxError(`invalid signature ${signature}`);
  return types;
}

class Writer {
  #bytes = Buffer.alloc(512);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;

  get bytes(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Returns the offset of `size` new bytes. */
  reserve(size: number, alignment: number): number {
    const offset = Math.ceil(this.#length / alignment) * alignment;
    this.#length = offset + size;
    if (this.#length > this.#bytes.length) {
      this.#bytes = Buffer.concat([this.#bytes], this.#length * 2);
      this.#view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset);
    }
    return offset;
  }

  write(type: string, value: unknown): void {
    const items = value as readonly unknown[];
    if (type === "s" || type === "o" || type === "g") {
      const text = Buffer.from((value as string).replaceAll("\0", ""));
      this.write(type === "g" ? "y" : "u", text.length);
      const offset = this.reserve(text.length + 1, 1);
      this.#bytes.set(text, offset);
    } else if (type === "v") {
      this.write("g", items[0]);
      this.write(items[0] as string, items[1]);
    } else if (type.startsWith("a")) {
      const offset = this.reserve(4, 4);
      const start = this.reserve(0, alignmentOf(type.slice(1)));
      for (const item of items) this.write(type.slice(1), item);
      this.#view.setUint32(offset, this.#length - start, true);
    } else if (type.length > 1) {
      this.reserve(0, 8);
      for (const [index, field] of splitSignature(type.slice(1, -1)).entries()) this.write(field, items[index]);
    } else {
      const offset = this.reserve(alignmentOf(type), alignmentOf(type));
      const number = Number(value);
      if (type === "t" || type === "x")
        this.#view.setBigUint64(offset, number >= 2 ** 64 ? maxUint64 : BigInt(Math.round(number)), true);
      else this.#view[`set${numbers[type as keyof typeof numbers]}`](offset, number, true);
    }
  }
}

class Reader {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #offset = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  read(type: string, depth = 0): unknown {
    if (depth > maxDepth) throw new SyntaxError("the message is nested too deeply");
    if (type === "s" || type === "o" || type === "g") {
      const length = this.read(type === "g" ? "y" : "u") as number;
      const start = this.#take(length + 1, 1);
      return this.#bytes.toString("utf8", start, start + length);
    }
    if (type === "v") {
      const [inner, extra] = splitSignature(this.read("g") as string);
      if (inner === undefined || extra !== undefined) throw new SyntaxError("a variant must have one type");
      return [inner, this.read(inner, depth + 1)];
    }
    if (type.startsWith("a")) {
      const end = (this.read("u") as number) + this.#take(0, alignmentOf(type.slice(1)));
      const items = [];
      while (this.#offset < end) items.push(this.read(type.slice(1), depth + 1));
      return items;
    }
    if (type.length === 1) return this.#readNumber(type);
    this.#take(0, 8);
    return splitSignature(type.slice(1, -1)).map((field) => this.read(field, depth + 1));
  }

  #readNumber(type: string): number | bigint | boolean {
    const offset = this.#take(alignmentOf(type), alignmentOf(type));
    const isLittle = this.#bytes[0] === littleEndianMark;
    if (type === "x" || type === "t") {
      const value = this.#view[type === "x" ? "getBigInt64" : "getBigUint64"](offset, isLittle);
      return value === maxUint64 ? Infinity : value >= 2n ** 63n ? value : Number(value);
    }
    const value = this.#view[`get${numbers[type as keyof typeof numbers]}`](offset, isLittle);
    return type === "b" ? value !== 0 : value;
  }

  #take(size: number, alignment: number): number {
    const start = Math.ceil(this.#offset / alignment) * alignment;
    this.#offset = start + size;
    if (this.#offset > this.#bytes.length) throw new SyntaxError("the message is truncated");
    return start;
  }
}

export function encodeMessage(message: Message): Buffer {
  const header = new Writer();
  const body = new Writer();
  body.write(`(${message.signature ?? ""})`, message.body);
  const fields = headerFields.flatMap(([name, type], index) =>
    message[name] ? [[index + 1, [type, message[name]]]] : [],
  );
  header.write(headerSignature, [
    littleEndianMark,
    message.type,
    message.flags ?? 0,
    1,
    body.bytes.length,
    message.serial,
    fields,
  ]);
  header.reserve(0, 8);
  return Buffer.concat([header.bytes, body.bytes]);
}

/** The length of the message that begins with these bytes, of which there must be 16. */
export function messageLength(bytes: Buffer): number {
  const read = (offset: number): number =>
    bytes[0] === littleEndianMark ? bytes.readUInt32LE(offset) : bytes.readUInt32BE(offset);
  return 16 + Math.ceil(read(12) / 8) * 8 + read(4);
}

/** Throws a `SyntaxError` for a malformed message. */
export function decodeMessage(bytes: Buffer): Message {
  const reader = new Reader(bytes);
  const [, type, flags, version, , serial, fields] = reader.read(headerSignature) as [
    number,
    number,
    number,
    number,
    number,
    number,
    [number, Variant][],
  ];
  if (version !== 1) throw new SyntaxError(`unknown protocol version ${version}`);
  const header: Partial<Message> = Object.fromEntries(
    fields.flatMap(([code, [signature, value]]) => {
      const field = headerFields[code - 1];
      return field?.[1] === signature ? [[field[0], value]] : [];
    }),
  );
  return { ...header, type, flags, serial, body: reader.read(`(${header.signature ?? ""})`) as unknown[] };
}
