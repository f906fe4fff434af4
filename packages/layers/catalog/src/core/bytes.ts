import { compareBytes, equalBytes, keyAfter } from "@revoada/utils";

/** The length of the longest common prefix. */
export function commonLength(left: Uint8Array, right: Uint8Array): number {
  const limit = Math.min(left.length, right.length);
  let length = 0;
  while (length < limit && left[length] === right[length]) length++;
  return length;
}

export function countZeros(bytes: Uint8Array): number {
  let zeros = 0;
  for (let index = 0; index < bytes.length; index++) if (bytes[index] === 0) zeros++;
  return zeros;
}

/** A range of keys: `end` is exclusive; without it, `start` alone. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end?: Uint8Array | undefined;
}

/** The same range with an explicit end. */
export function boundsOf(range: KeyRange): { readonly start: Uint8Array; readonly end: Uint8Array } {
  return { start: range.start, end: range.end ?? keyAfter(range.start) };
}

export function inRange(key: Uint8Array, range: KeyRange): boolean {
  if (range.end === undefined) return equalBytes(key, range.start);
  return compareBytes(key, range.start) >= 0 && compareBytes(key, range.end) < 0;
}
