import { CborReader } from "@revoada/fabric/cbor";
import { cborMajor } from "@revoada/fabric/internal";
import { maxDepth, PlainFault } from "./plain.ts";

/** An envelope is a list around the value: one level more than a value may have. */
const maxEnvelopeDepth = maxDepth + 1;

/**
 * Returns the end of the CBOR item at `offset`. Rejects deep nesting, tags and indefinite lengths before the recursive
 * decoder runs.
 */
export function envelopeEnd(bytes: Uint8Array, offset: number): number {
  const expected = [1];
  const from = new CborReader(bytes, (reason) => new PlainFault(reason));
  from.offset = offset;
  while (expected.length > 0) {
    const left = expected[expected.length - 1] as number;
    if (left === 0) {
      expected.pop();
      continue;
    }
    expected[expected.length - 1] = left - 1;
    const initial = from.byte();
    const major = initial >> 5;
    if (major === cborMajor.tag) from.fail("tags are refused");
    const argument = from.argument(initial);
    if (major === cborMajor.bytes || major === cborMajor.text) from.take(argument);
    if (major !== cborMajor.array && major !== cborMajor.map) continue;
    const items = major === cborMajor.array ? argument : argument * 2;
    from.expectItems(items);
    if (expected.length > maxEnvelopeDepth) throw new PlainFault(`more than ${maxDepth} levels`);
    expected.push(items);
  }
  return from.offset;
}
