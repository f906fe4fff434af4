import { compareBytes } from "@revoada/utils";
import { commonLength } from "./core/bytes.ts";
import { catalogLimits } from "./core/limits.ts";
import { keyOf, type RevisionEvents } from "./recent-revisions.ts";

/** The lowest and highest of a set of keys. */
export interface KeySpan {
  readonly first: Uint8Array;
  readonly last: Uint8Array;
}

/** The smallest range that holds all changed keys. */
export function spanOf(revisions: readonly RevisionEvents[]): KeySpan | undefined {
  let span: { first: Uint8Array; last: Uint8Array } | undefined;
  // The prefix that all keys share is compared only once for each key.
  let shared: number = catalogLimits.keyBytes;
  for (const { events } of revisions) {
    for (const event of events) {
      const key = keyOf(event);
      span ??= { first: key, last: key };
      const common = commonLength(key, span.first);
      shared = Math.min(shared, common);
      if (compareBytes(key, span.first, common) < 0) span.first = key;
      else if (compareBytes(key, span.last, shared) > 0) span.last = key;
    }
  }
  return span;
}
