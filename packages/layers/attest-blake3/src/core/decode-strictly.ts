import { CborReader } from "@revoada/fabric/cbor";
import { cborMajor, cborSimple } from "@revoada/fabric/internal";
import { compareBytes } from "@revoada/utils";
import { NotCanonicalError } from "../errors.ts";
import type { CanonicalValue } from "./canonical-value.ts";

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const fault = (reason: string): Error => new NotCanonicalError(reason);

interface Options {
  readonly maxDepth: number;
  readonly keep: (view: Uint8Array) => Uint8Array;
}

/**
 * Decodes one item that fills `bytes`, and refuses any encoding but the canonical one while reading: heads that could be shorter, indefinite lengths,
 * keys out of order (shorter first, then by bytes: RFC 8949 §4.2.1 for texts), and invalid UTF-8. So nothing has to be encoded again for a
 * comparison, and no memory is allocated for a claimed length.
 */
export function decodeStrictly(
  bytes: Uint8Array,
  maxDepth: number,
  keep: (view: Uint8Array) => Uint8Array,
): CanonicalValue {
  const from = new CborReader(bytes, fault);
  const value = readItem(from, 0, { maxDepth, keep });
  from.finish();
  return value;
}

function readItem(from: CborReader, depth: number, options: Options): CanonicalValue {
  const initial = from.byte();
  if (initial === cborSimple.null) return null;
  if (initial === cborSimple.true || initial === cborSimple.false) return initial === cborSimple.true;
  const major = initial >> 5;
  if (major === cborMajor.simple) from.fail("floats and simple values are not allowed");
  if (major === cborMajor.tag) from.fail("tags are not allowed");
  const argument = from.shortestArgument(initial);
  if (argument > Number.MAX_SAFE_INTEGER) from.fail("an integer is beyond 2^53 - 1");
  switch (major) {
    case cborMajor.unsigned:
      return argument;
    case cborMajor.negative:
      return argument < Number.MAX_SAFE_INTEGER ? -1 - argument : from.fail("an integer is beyond -(2^53 - 1)");
    case cborMajor.bytes:
      return options.keep(from.bytes.subarray(from.take(argument), from.offset));
    case cborMajor.text:
      return readText(from, argument);
    default:
      if (depth === options.maxDepth) from.fail(`more than ${options.maxDepth} levels`);
      from.expectItems(major === cborMajor.array ? argument : 2 * argument);
      return (major === cborMajor.array ? readList : readMap)(from, argument, depth + 1, options);
  }
}

function readList(from: CborReader, count: number, depth: number, options: Options): CanonicalValue {
  const items: CanonicalValue[] = [];
  for (let index = 0; index < count; index += 1) items.push(readItem(from, depth, options));
  return items;
}

function readMap(from: CborReader, count: number, depth: number, options: Options): CanonicalValue {
  const map: Record<string, CanonicalValue> = {};
  let before: Uint8Array | undefined;
  for (let index = 0; index < count; index += 1) {
    const start = from.offset;
    const initial = from.byte();
    if (initial >> 5 !== cborMajor.text) from.fail("a key is not a text");
    const key = readText(from, from.shortestArgument(initial));
    // An encoded text begins with its length, so shorter keys come first.
    const encoded = from.bytes.subarray(start, from.offset);
    if (before !== undefined && compareBytes(before, encoded) >= 0) from.fail("the keys of a map do not rise");
    before = encoded;
    const value = readItem(from, depth, options);
    // Assigning to `__proto__` would set the prototype.
    Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true });
  }
  return map;
}

function readText(from: CborReader, length: number): string {
  const text = from.text(length);
  // Only a text with a replacement character can have been invalid.
  if (!text.includes("\uFFFD")) return text;
  try {
    return decoder.decode(from.bytes.subarray(from.offset - length, from.offset));
  } catch (cause) {
    throw new NotCanonicalError("a text is not UTF-8", { cause });
  }
}
