import type { CatalogEvent, Revision } from "@revoada/fabric";

/** All changes of one revision. */
export interface RevisionEvents {
  readonly revision: Revision;
  readonly events: readonly CatalogEvent[];
  /** True if it was cached only for watchers that need no previous values. */
  readonly omitsPrevious?: boolean;
  /** For each event, the position in history of the value that it replaced, if known. */
  readonly replaced?: readonly ({ readonly modRevision: number; readonly place: number } | undefined)[];
}

/** What an entry costs besides its key and value. */
export const entryBytes = 128;

/** Approximate memory that an event holds. */
export function sizeOf(event: CatalogEvent): number {
  const own = event.type === "put" ? event.entry.key.length + event.entry.value.length : event.key.length;
  return own + (event.previous?.value.length ?? 0) + entryBytes;
}

export function keyOf(event: CatalogEvent): Uint8Array {
  return event.type === "put" ? event.entry.key : event.key;
}

/** Each watcher that falls out of the cache reads all history by itself. So the limits hold for this many lagging watchers, and grow with more. */
const watchersPerShare = 16;
const maxShares = 16;

/** A ring of the newest consecutive revisions, shared by all watchers and bounded in count and bytes. */
export class RecentRevisions {
  readonly #ring: (RevisionEvents | undefined)[];
  readonly #maxCount: number;
  readonly #maxBytes: number;
  #first = 0;
  #end = 0;
  #bytes = 0;

  constructor(limits: { readonly count: number; readonly bytes: number }) {
    this.#maxCount = Math.max(1, limits.count);
    this.#ring = Array.from({ length: this.#maxCount * maxShares }, () => undefined);
    this.#maxBytes = limits.bytes;
  }

  /** `watchers` is the number of those that have revisions left to read. */
  push(item: RevisionEvents, watchers: number): void {
    const shares = Math.min(maxShares, Math.max(1, Math.ceil(watchers / watchersPerShare)));
    if (item.revision !== this.#end) {
      this.clear();
      this.#first = item.revision;
      this.#end = item.revision;
    }
    this.dropBefore(item.revision + 1 - shares * this.#maxCount);
    this.#ring[this.#end++ % this.#ring.length] = item;
    for (const event of item.events) this.#bytes += sizeOf(event);
    while (this.#bytes > shares * this.#maxBytes) this.dropBefore(this.#first + 1);
  }

  at(revision: number): RevisionEvents | undefined {
    return revision >= this.#first && revision < this.#end ? this.#ring[revision % this.#ring.length] : undefined;
  }

  dropBefore(revision: number): void {
    for (; this.#first < Math.min(revision, this.#end); this.#first++) {
      const slot = this.#first % this.#ring.length;
      for (const event of (this.#ring[slot] as RevisionEvents).events) this.#bytes -= sizeOf(event);
      this.#ring[slot] = undefined;
    }
  }

  clear(): void {
    this.dropBefore(this.#end);
  }
}
