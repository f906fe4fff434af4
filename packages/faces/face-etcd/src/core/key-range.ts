import type { SpaceRange } from "@revoada/fabric";
import { compareBytes, encodeUtf8, equalBytes } from "@revoada/utils";
import type { KeyRange } from "./messages.ts";

export const noBytes: Uint8Array = new Uint8Array();

export function isOpenEnded({ rangeEnd }: KeyRange): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

export function spaceRange(range: KeyRange): SpaceRange {
  const { key, rangeEnd } = range;
  return rangeEnd.length === 0 ? { key } : { key, end: isOpenEnded(range) ? noBytes : rangeEnd };
}

export function oneKey(key: Uint8Array): KeyRange {
  return { key, rangeEnd: noBytes };
}

/** The keys that begin with `prefix`. */
export function withPrefix(prefix: Uint8Array | string): KeyRange {
  const key = typeof prefix === "string" ? encodeUtf8(prefix) : prefix;
  const last = key.findLastIndex((byte) => byte < 255);
  if (last < 0) return { key, rangeEnd: Uint8Array.of(0) };
  return { key, rangeEnd: Uint8Array.from(key.subarray(0, last + 1), (byte, at) => (at === last ? byte + 1 : byte)) };
}

export const allKeys: KeyRange = withPrefix("");

export function contains(range: KeyRange, key: Uint8Array): boolean {
  if (range.rangeEnd.length === 0) return equalBytes(range.key, key);
  return compareBytes(range.key, key) <= 0 && (isOpenEnded(range) || compareBytes(key, range.rangeEnd) < 0);
}

export function covers(outer: KeyRange, inner: KeyRange): boolean {
  if (!contains(outer, inner.key)) return false;
  return isOpenEnded(outer) || (!isOpenEnded(inner) && compareBytes(inner.rangeEnd, outer.rangeEnd) <= 0);
}

/** A range for the audit log: `a`, `a..b` or `a..`, with bytes outside printable ASCII as `%XX`. */
export function describeRange(range: KeyRange): string {
  if (range.rangeEnd.length === 0) return printable(range.key);
  return `${printable(range.key)}..${isOpenEnded(range) ? "" : printable(range.rangeEnd)}`;
}

function printable(bytes: Uint8Array): string {
  const text = Reflect.apply(
    String.fromCharCode,
    undefined,
    bytes.length > 256 ? bytes.subarray(0, 256) : bytes,
  ) as string;
  return text.replace(/[^ -$&-~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, "0")}`);
}
