import { CborWriter } from "@revoada/fabric/cbor";
import { cborMajor, cborSimple } from "@revoada/fabric/internal";
import { allocateBytes, writeUint32 } from "@revoada/utils";

const firstBytes = 1_024;
/** A larger buffer is released after use. */
const keptBytes = 128 * 1024;

/** A buffer for {@link writeFrame}, so that the frames of a batch need no buffers of their own. */
export function wireWriter(): CborWriter {
  return new CborWriter(allocateBytes(firstBytes));
}

/** Appends a value after its length in 4 big-endian bytes, and returns that length. */
export function writeFrame(out: CborWriter, value: unknown): number {
  const start = out.skip(4);
  writeValue(out, value);
  const length = out.length - start - 4;
  writeUint32(out.bytes, start, length);
  return length;
}

/** Returns a copy of the written bytes, and starts over. */
export function takeWritten(out: CborWriter): Uint8Array {
  const bytes = Buffer.allocUnsafe(out.length);
  bytes.set(out.bytes.subarray(0, out.length));
  out.reset(out.bytes.length > keptBytes ? allocateBytes(firstBytes) : out.bytes);
  return bytes;
}

function writeValue(out: CborWriter, value: unknown): void {
  if (typeof value === "string") out.text(value);
  else if (typeof value === "number") out.number(value);
  else if (typeof value === "boolean") out.boolean(value);
  else if (typeof value === "bigint") out.bigint(value);
  else if (typeof value !== "object") out.byte(cborSimple.undefined);
  else if (value === null) out.byte(cborSimple.null);
  else if (Array.isArray(value)) {
    out.list(value.length);
    for (let index = 0; index < value.length; index++) writeValue(out, value[index]);
  } else if (value instanceof Uint8Array) out.byteString(value);
  else writeMap(out, value as Readonly<Record<string, unknown>>);
}

/** Keys keep their order. */
function writeMap(out: CborWriter, fields: Readonly<Record<string, unknown>>): void {
  // `for…in` allocates nothing and reads the values by position.
  let count = 0;
  for (const _ in fields) count++;
  out.head(cborMajor.map, count);
  for (const key in fields) writeValue(out.text(key), fields[key]);
}

/** The bytes of a plain value. */
export function encodeWire(value: unknown): Uint8Array {
  const out = wireWriter();
  writeValue(out, value);
  return takeWritten(out);
}

/** The fields of an object, without `undefined` among their values. */
type Defined<Fields> = { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> };

/** Omits undefined fields, which the receiver would reject. */
export function compact<Fields extends object>(fields: Fields): Defined<Fields> {
  const defined: Partial<Fields> = {};
  for (const name in fields) if (fields[name] !== undefined) defined[name] = fields[name];
  return defined as Defined<Fields>;
}
