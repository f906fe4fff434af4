import { CborReader } from "@revoada/fabric/cbor";
import { cborMajor, cborSimple } from "@revoada/fabric/internal";

/** A document's 64 levels plus those of the response and the frame. */
const maxDepth = 72;
const simpleValues = [false, true, null, undefined] as const;

/** A malformed message. */
export class WireFault extends Error {}

/**
 * Decodes untrusted bytes, which must be exactly one CBOR item of plain data: definite lengths, text keys, no tags, safe integers,
 * bounded depth. Byte strings are views into `bytes`. Throws the error that `fault` makes.
 */
export function decodeWire(bytes: Uint8Array, fault: (reason: string) => Error = wireFault): unknown {
  const from = new CborReader(bytes, fault);
  const value = readItem(from, 1);
  from.finish();
  return value;
}

const wireFault = (reason: string): Error => new WireFault(reason);

function readItem(from: CborReader, depth: number): unknown {
  const initial = from.byte();
  const major = initial >> 5;
  if (major === cborMajor.tag) from.fail("tags are refused");
  if (major === cborMajor.simple) return readSimple(from, initial);
  const argument = from.argument(initial);
  if (major === cborMajor.text) return from.text(argument);
  if (major === cborMajor.bytes) return from.view(argument);
  if (major <= cborMajor.negative) {
    if (argument > Number.MAX_SAFE_INTEGER) from.fail("a number is beyond 2^53 - 1");
    return major === cborMajor.unsigned ? argument : -1 - argument;
  }
  from.expectItems(major === cborMajor.array ? argument : 2 * argument);
  if (depth > maxDepth) from.fail(`more than ${maxDepth} levels`);
  return major === cborMajor.array ? readList(from, argument, depth + 1) : readMap(from, argument, depth + 1);
}

function readList(from: CborReader, count: number, depth: number): unknown[] {
  // oxlint-disable-next-line unicorn/no-new-array -- `push` reserves 17 slots; the bound keeps a false count harmless
  const items = new Array<unknown>(Math.min(count, 16));
  for (let index = 0; index < count; index++) items[index] = readItem(from, depth);
  return items;
}

function readMap(from: CborReader, count: number, depth: number): Record<string, unknown> {
  const fields: Record<string, unknown> = {};
  for (let index = 0; index < count; index++) {
    const key = readItem(from, depth);
    if (typeof key !== "string") from.fail("a key is not text");
    // Assigning to `__proto__` would set the prototype.
    fields[key === "__proto__" ? "__proto_" : key] = readItem(from, depth);
  }
  return fields;
}

function readSimple(from: CborReader, initial: number): boolean | number | null | undefined {
  if (initial >= cborSimple.false && initial <= cborSimple.undefined) return simpleValues[initial - cborSimple.false];
  return initial >= cborSimple.float32 ? from.float(initial) : from.fail("a simple value is refused");
}
