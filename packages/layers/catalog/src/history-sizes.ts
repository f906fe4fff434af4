import type { StoreReader } from "@revoada/fabric";
import { type CatalogState, decodeHistory } from "./core/records.ts";
import { historyKey, parseHistoryKey, slotTrees } from "./core/store-keys.ts";
import type { RevisionEvents } from "./recent-revisions.ts";

/** Consecutive revisions, up to the next span. */
interface Span {
  first: number;
  bytes: number;
  records: number;
}

const spanBytes = 262_144;
/** What a change takes in the store beside its key and value. */
const recordBytes = 64;
/** Spans that one call reads from the store. */
const measuredSpans = 16;

/** The size of the changes in history. It counts new ones as they are committed, and reads those from before the start a little at a time. */
export class HistorySizes {
  readonly #store: StoreReader;
  readonly #valueBytes: (value: Uint8Array) => number;
  /** Oldest first, and never empty. */
  #spans: Span[] = [];

  constructor(store: StoreReader, revision: number, valueBytes = (value: Uint8Array): number => value.length) {
    this.#store = store;
    this.#valueBytes = valueBytes;
    this.reset(revision);
  }

  /** Call when the store was replaced. */
  reset(revision: number): void {
    this.#spans = [{ first: revision + 1, bytes: 0, records: 0 }];
  }

  committed(revisions: readonly RevisionEvents[], { swept }: CatalogState): void {
    const spans = this.#spans;
    let span = spans.at(-1) as Span;
    for (const { revision, events } of revisions) {
      if (span.bytes >= spanBytes) {
        span = { first: revision, bytes: 0, records: 0 };
        spans.push(span);
      }
      for (const event of events) this.#count(span, event.type === "put" ? event.entry : event);
    }
    while (spans.length > 1 && (spans[1] as Span).first <= swept) spans.shift();
  }

  /** Measures some of the history that is not known yet, newest first. */
  measure({ slot, floor }: CatalogState): void {
    const oldest = Math.max(1, floor);
    let span: Span = { first: (this.#spans[0] as Span).first, bytes: 0, records: 0 };
    if (span.first <= oldest) return;
    const range = { start: historyKey(oldest, 0), end: historyKey(span.first, 0), reverse: true };
    const maxLength = this.#spans.length + measuredSpans;
    for (const { key, value } of this.#store.range(slotTrees[slot].history, range)) {
      const revision = parseHistoryKey(key)?.revision ?? oldest;
      if (revision < span.first && span.bytes >= spanBytes) {
        if (this.#spans.unshift(span) === maxLength) return;
        span = { first: revision, bytes: 0, records: 0 };
      }
      span.first = revision;
      this.#count(span, decodeHistory(value));
    }
    this.#spans.unshift({ ...span, first: oldest });
  }

  /** The floor that leaves about `bytes` of history, or 0 if no more than that is known. */
  floorFor(bytes: number): number {
    let sum = 0;
    const index = this.#spans.findLastIndex((span) => (sum += span.bytes) > bytes);
    return index < 0 ? 0 : ((this.#spans[index + 1] ?? this.#spans[index]) as Span).first;
  }

  /** How many of the oldest known changes have about `bytes` together. Infinite if all of them have less. */
  recordsIn(bytes: number): number {
    let records = 0;
    let sum = 0;
    for (const span of this.#spans) {
      records += span.records;
      sum += span.bytes;
      if (sum >= bytes) return records;
    }
    return Number.POSITIVE_INFINITY;
  }

  #count(span: Span, { key, value }: { readonly key: Uint8Array; readonly value?: Uint8Array }): void {
    span.bytes += recordBytes + key.length + (value === undefined ? 0 : this.#valueBytes(value));
    span.records++;
  }
}
