import { keySpaceLimits, type SpaceRange } from "@revoada/fabric";
import { compareBytes, keyAfter } from "@revoada/utils";

/** A range with an explicit end. An empty end means no upper bound. */
export interface Span {
  readonly key: Uint8Array;
  readonly end: Uint8Array;
}

export const noBytes: Uint8Array = new Uint8Array(0);
export const allKeys: Span = { key: noBytes, end: noBytes };

/** Beyond the longest key, the bytes of a bound make no difference. */
function shortened(bound: Uint8Array): Uint8Array {
  return bound.length > keySpaceLimits.keyBytes ? bound.subarray(0, keySpaceLimits.keyBytes + 1) : bound;
}

export function spanOf({ key, end }: SpaceRange): Span {
  return { key: shortened(key), end: shortened(end ?? keyAfter(key)) };
}

export function isBelow(key: Uint8Array, end: Uint8Array): boolean {
  return end.length === 0 || compareBytes(key, end) < 0;
}

export function isEmpty({ key, end }: Span): boolean {
  return !isBelow(key, end);
}

export function intersection(one: Span, other: Span): Span {
  return {
    key: compareBytes(one.key, other.key) < 0 ? other.key : one.key,
    end: one.end.length > 0 && isBelow(one.end, other.end) ? one.end : other.end,
  };
}

/** The parts of `span` outside of `hole`, in order. */
export function without(span: Span, hole: Span): Span[] {
  const parts: Span[] = [];
  if (hole.key.length > 0) parts.push(intersection(span, { key: noBytes, end: hole.key }));
  if (hole.end.length > 0) parts.push(intersection(span, { key: hole.end, end: noBytes }));
  return parts.filter((part) => !isEmpty(part));
}

/** Merges two sources that are sorted by key. `choose` decides between items with the same key. */
export function* mergeByKey<Item extends { readonly key: Uint8Array }>(
  first: Iterable<Item>,
  second: Generator<Item, void, undefined>,
  choose: (first: Item, second: Item) => Item,
): Generator<Item, void, undefined> {
  try {
    let other = second.next().value;
    for (const item of first) {
      for (; other !== undefined && compareBytes(other.key, item.key) < 0; other = second.next().value) yield other;
      if (other === undefined || compareBytes(other.key, item.key) > 0) yield item;
      else {
        yield choose(item, other);
        other = second.next().value;
      }
    }
    for (; other !== undefined; other = second.next().value) yield other;
  } finally {
    second.return();
  }
}
