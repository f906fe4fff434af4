import type { SpaceEntry } from "@revoada/fabric";
import { compareBytes } from "@revoada/utils";
import { type Int64, numberOf } from "./int64.ts";
import { heldEntryBytes, pageBytes } from "./limits.ts";
import { type KeyValue, keyValueOf, type RangeRequest, sizeOf } from "./messages.ts";
import { Pages } from "./pages.ts";
import { errors } from "./status.ts";

type Order = (a: SpaceEntry, b: SpaceEntry) => number;

const unordered = 0;
const descending = 2;
const byKey = 0;
const byValue = 4;
/** By sort target. */
const orders: readonly Order[] = [
  (a, b) => compareBytes(a.key, b.key),
  (a, b) => a.version - b.version,
  (a, b) => a.createRevision - b.createRevision,
  (a, b) => a.modRevision - b.modRevision,
  (a, b) => compareBytes(a.value, b.value),
];

/** A `RangeResponse` without its header. */
export interface Selected {
  readonly kvs: readonly KeyValue[] | Pages<KeyValue>;
  readonly more: boolean;
  readonly count: number;
}

function isWithin(revision: number, min: Int64, max: Int64): boolean {
  return revision >= numberOf(min) && revision <= (numberOf(max) || Infinity);
}

function* inPages(entries: readonly SpaceEntry[]): Generator<readonly SpaceEntry[]> {
  let start = 0;
  let bytes = 0;
  for (const [at, entry] of entries.entries()) {
    bytes += sizeOf(entry);
    if (bytes < pageBytes && at < entries.length - 1) continue;
    yield entries.slice(start, at + 1);
    start = at + 1;
    bytes = 0;
  }
}

/** Filters, sorts and limits the entries of a range. It keeps only those that can still be part of the result. */
export class Selection {
  /** True if the store's order and limit give the result. */
  readonly isPlain: boolean;
  /** How many entries to read from the store. */
  readonly readLimit: number;
  readonly readsKeysOnly: boolean;
  readonly #request: RangeRequest;
  readonly #limit: number;
  readonly #order: Order;
  #entries: SpaceEntry[] = [];
  #matches = 0;
  #bytes = 0;

  constructor(request: RangeRequest) {
    const { sortOrder, sortTarget, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
    const order = orders[sortTarget];
    if (order === undefined || sortOrder < unordered || sortOrder > descending) throw errors.invalidSort;
    this.#request = request;
    this.#order = sortOrder === descending ? (a, b) => order(b, a) : order;
    this.#limit = Math.max(numberOf(request.limit), 0) || Infinity;
    const isFiltered = [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision].some(numberOf);
    this.isPlain = request.countOnly || (!isFiltered && sortTarget === byKey && sortOrder !== descending);
    this.readsKeysOnly = request.keysOnly && sortTarget !== byValue;
    if (this.isPlain) this.readLimit = request.countOnly ? 0 : this.#limit;
    // With a target but no order, etcd sorts only the first keys.
    else this.readLimit = sortOrder === unordered && !isFiltered ? this.#limit + 1 : Infinity;
  }

  /** The memory that it holds. */
  get bytes(): number {
    return this.#bytes + heldEntryBytes * this.#entries.length;
  }

  /** Takes the next entries in the order of their keys. */
  add(entries: readonly SpaceEntry[]): this {
    const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = this.#request;
    for (const entry of entries) {
      if (!isWithin(entry.modRevision, minModRevision, maxModRevision)) continue;
      if (!isWithin(entry.createRevision, minCreateRevision, maxCreateRevision)) continue;
      // A view would keep its whole page in memory.
      this.#entries.push(
        this.isPlain ? entry : { ...entry, key: new Uint8Array(entry.key), value: new Uint8Array(entry.value) },
      );
      this.#matches++;
      this.#bytes += sizeOf(entry);
    }
    if (this.#entries.length > this.#limit)
      for (const dropped of this.#entries.sort(this.#order).splice(this.#limit)) this.#bytes -= sizeOf(dropped);
    return this;
  }

  /** `count` is the number of keys in the range, before any filter. */
  result(count: number): Selected {
    const { keysOnly, countOnly } = this.#request;
    if (!this.isPlain) this.#entries.sort(this.#order);
    const more = !countOnly && (this.isPlain ? count : this.#matches) > this.#limit;
    const convert = (entry: SpaceEntry): KeyValue => keyValueOf(entry, keysOnly);
    if (this.#bytes <= pageBytes) return { kvs: this.#entries.map(convert), more, count };
    return { kvs: new Pages(() => inPages(this.#entries)).map(convert), more, count };
  }
}
