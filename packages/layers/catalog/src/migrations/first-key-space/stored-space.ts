import type { SpaceEntry, SpaceRange, StoreReader } from "@revoada/fabric";
import { missingLease, type SpaceView } from "@revoada/fabric/internal";
import { keyAfter } from "@revoada/utils";
import { currentKeys, readEntry } from "../../core/read.ts";
import type { CatalogState } from "../../core/records.ts";
import { catalogRevisionOf, liveCounters, type SpaceCounters } from "../../core/spaces/counters.ts";
import { decodeEntry, decodeLease, type LeaseRecord, type SpaceLayout } from "../../core/spaces/layout.ts";

/** Reads the counters and leases of a key space, and in the first format its keys. Whoever changes the store must update `state` and `counters`. */
export class StoredSpace implements SpaceView {
  readonly reader: StoreReader;
  readonly layout: SpaceLayout;
  state: CatalogState;
  counters: SpaceCounters;

  constructor(reader: StoreReader, state: CatalogState, layout: SpaceLayout) {
    this.reader = reader;
    this.state = state;
    this.layout = layout;
    this.counters = liveCounters.read(reader, layout.owner);
  }

  get revision(): number {
    return this.counters.revision;
  }

  get bytes(): number {
    return this.counters.bytes;
  }

  get leases(): number {
    return this.counters.leases;
  }

  get(key: Uint8Array): SpaceEntry | undefined {
    const stored = readEntry(this.reader, this.state, this.layout.keys.outer(key));
    return stored && decodeEntry(key, stored.value);
  }

  *keys(range: SpaceRange): Generator<Uint8Array, void, undefined> {
    const { keys } = this.layout;
    for (const { key } of currentKeys(this.reader, this.state, keys.range(range))) yield keys.inner(key);
  }

  /** `grantedAt` is a revision of the catalog. */
  lease(id: bigint): (LeaseRecord & { readonly grantedAt: number }) | undefined {
    const stored = readEntry(this.reader, this.state, this.layout.leaseKey(id));
    return stored && { ...decodeLease(stored.value), grantedAt: stored.createRevision };
  }

  *leaseIds(after?: bigint): Generator<bigint, void, undefined> {
    const { reader, state, layout } = this;
    const start = after === undefined ? layout.leases.start : keyAfter(layout.leaseKey(after));
    for (const { key } of currentKeys(reader, state, { start, end: layout.leases.end })) {
      const id = layout.leaseIdOf(key);
      if (id !== undefined) yield id;
    }
  }

  leaseKeys(id: bigint): Uint8Array[] {
    if (this.lease(id) === undefined) throw missingLease(id);
    const attached = this.layout.attachedTo(id);
    return Array.from(currentKeys(this.reader, this.state, attached), ({ key }) => attached.inner(key));
  }

  /** The newest revision of the catalog at which the space was at `revision`. Undefined if that was compacted. */
  lastAt(revision: number): number | undefined {
    if (revision >= this.revision) return this.state.revision;
    if (revision < this.counters.base) return undefined;
    const at = catalogRevisionOf(this.reader, this.layout.owner, revision + 1) - 1;
    return at < this.state.floor ? undefined : at;
  }

  /** The oldest revision that can be read, or 0 if all can. */
  compactedRevision(): number {
    let low = this.counters.base;
    let high = this.revision;
    // Begins at the start, which is the answer until the first compaction.
    for (let middle = low; low < high; middle = low + Math.floor((high - low) / 2)) {
      if (this.lastAt(middle) === undefined) low = middle + 1;
      else high = middle;
    }
    return low === 1 ? 0 : low;
  }
}
