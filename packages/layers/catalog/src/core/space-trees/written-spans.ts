import type { SpaceEntry, SpaceRange } from "@revoada/fabric";
import { compareBytes } from "@revoada/utils";
import { isBelow, isEmpty, type Span, spanOf } from "./span.ts";

/** With `entry`, the one key that was put. Otherwise it was deleted. */
interface Written extends Span {
  readonly entry?: SpaceEntry | undefined;
}

/** A part of a range. With `written`, an earlier step has put or deleted all of it. */
export interface Piece {
  readonly range: SpaceRange;
  readonly written?: Written | undefined;
}

/** What the steps of a transaction have written so far. */
export class WrittenSpans {
  /** Sorted and disjoint. */
  readonly #spans: Written[] = [];

  at(key: Uint8Array): Written | undefined {
    const span = this.#spans[this.#firstReaching(key)];
    return span !== undefined && compareBytes(span.key, key) <= 0 ? span : undefined;
  }

  /** The range must be unwritten, or one key within a deleted span. */
  add(range: SpaceRange, entry?: SpaceEntry): void {
    const { key, end } = spanOf(range);
    const around = this.at(key);
    const spans: Written[] = [{ key, end, entry }];
    if (around !== undefined) {
      spans.unshift({ key: around.key, end: key });
      spans.push({ key: end, end: around.end });
    }
    this.#spans.splice(
      this.#firstReaching(key),
      around === undefined ? 0 : 1,
      ...spans.filter((span) => !isEmpty(span)),
    );
  }

  /** Cuts a range where it was written, in key order. */
  piecesOf(range: SpaceRange): Piece[] {
    if (range.end === undefined) return [{ range: { key: range.key }, written: this.at(range.key) }];
    const pieces: Piece[] = [];
    let rest = spanOf(range);
    for (let at = this.#firstReaching(rest.key); !isEmpty(rest); at++) {
      const written = this.#spans[at];
      if (written === undefined || !isBelow(written.key, rest.end)) return [...pieces, { range: rest }];
      if (compareBytes(rest.key, written.key) < 0) pieces.push({ range: { key: rest.key, end: written.key } });
      pieces.push({ range: { key: written.key, end: written.end }, written });
      if (written.end.length === 0) break;
      rest = { key: written.end, end: rest.end };
    }
    return pieces;
  }

  /** The first span that ends above `key`. */
  #firstReaching(key: Uint8Array): number {
    let low = 0;
    let high = this.#spans.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBelow(key, (this.#spans[middle] as Written).end)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
