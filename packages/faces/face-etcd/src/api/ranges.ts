import { isFabricError, type SpaceEntry, type SpaceResult } from "@revoada/fabric";
import { whenAborted } from "@revoada/utils";
import { numberOf } from "../core/int64.ts";
import { spaceRange } from "../core/key-range.ts";
import { keyValueOf, type RangeRequest } from "../core/messages.ts";
import { Pages } from "../core/pages.ts";
import { type Selected, Selection } from "../core/selection.ts";
import { errors, StatusError } from "../core/status.ts";
import { Semaphore } from "../store/semaphore.ts";
import { stale, type Store } from "../store/store.ts";
import type { Call } from "./method.ts";

/** How many results of more than a page are collected at once. */
const maxCollecting = 2;
/** A range in key order of about this size is read before it is sent. So it is read only once, and a compaction cannot break it off. */
const maxPrefetchedBytes = 134_217_728;
/** Of a range at the newest revision, if a compaction overtakes it. */
const maxAttempts = 5;

interface Read {
  /** The newest one. */
  readonly revision: number;
  readonly selected: Selected;
  /** The memory that the result takes without being counted. */
  readonly firstPageBytes: number;
}

const outOfMemory = new StatusError(
  "ResourceExhausted",
  "revoada: the result does not fit into this node's memory; set a limit, or raise --face-memory",
);

/** Reads ranges of any size in bounded memory. A very long one in key order is left to be streamed. */
export class Ranges {
  readonly #store: Store;
  readonly #collecting = new Semaphore(maxCollecting);
  #freeBytes: number;

  constructor(store: Store) {
    this.#store = store;
    this.#freeBytes = store.capacity.resultBytes;
  }

  async read(request: RangeRequest, call: Call): Promise<Read> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#readOnce(request, call);
      } catch (error) {
        const isOvertaken = isFabricError(error, "CATALOG_COMPACTED") && numberOf(request.revision) <= 0;
        if (!isOvertaken || attempt === maxAttempts) throw error;
      }
    }
  }

  async #readOnce(request: RangeRequest, call: Call): Promise<Read> {
    const store = this.#store;
    const selection = new Selection(request);
    const revision = Math.max(numberOf(request.revision), 0) || undefined;
    const options = request.serializable ? stale : undefined;
    if (revision !== undefined && revision < (await store.compaction.revision(options))) throw errors.compacted;
    const query = { ...spaceRange(request), revision, limit: selection.readLimit, keysOnly: selection.readsKeysOnly };
    const first = await store.page(query, options);
    const firstPageBytes = selection.add(first.entries).bytes;
    if (!first.more || first.entries.length >= query.limit)
      return { revision: first.revision, selected: selection.result(first.count), firstPageBytes };
    const pages = new Pages(async function* () {
      yield first.entries;
      yield* store.pagesAfter(first, query, { ...options, signal: call.signal });
    });
    const expectedBytes = (firstPageBytes / first.entries.length) * Math.min(first.count, query.limit);
    const isSmall = selection.isPlain && expectedBytes <= Math.min(maxPrefetchedBytes, this.#freeBytes / 2);
    const prefetched = isSmall ? await this.#prefetch(request, pages, call) : undefined;
    const selected = prefetched?.result(first.count) ?? (await this.#selectPages(request, pages, first.count, call));
    return { revision: first.revision, selected, firstPageBytes };
  }

  /** Completes a range that a transaction has read. */
  async select(request: RangeRequest, result: Extract<SpaceResult, { type: "get" }>, call: Call): Promise<Selected> {
    const { entries, count, pages } = result;
    if (pages === undefined) return new Selection(request).add(entries).result(count);
    return this.#selectPages(request, new Pages(pages), count, call);
  }

  /** Counts memory until the call ends. The returned function sets its size, and throws if the results of all calls do not fit. */
  reserve({ signal }: Call): (bytes: number) => void {
    let heldBytes = 0;
    whenAborted(signal, () => (this.#freeBytes += heldBytes));
    return (bytes) => {
      signal.throwIfAborted();
      if (bytes - heldBytes > this.#freeBytes) throw outOfMemory;
      this.#freeBytes -= bytes - heldBytes;
      heldBytes = bytes;
    };
  }

  async #selectPages(request: RangeRequest, pages: Pages<SpaceEntry>, count: number, call: Call): Promise<Selected> {
    const selection = new Selection(request);
    if (selection.isPlain)
      return { ...selection.result(count), kvs: pages.map((entry) => keyValueOf(entry, request.keysOnly)) };
    return (await this.#collecting.run(() => this.#collect(selection, pages, call))).result(count);
  }

  /** Undefined if it does not fit after all. */
  #prefetch(request: RangeRequest, pages: Pages<SpaceEntry>, call: Call): Promise<Selection | undefined> {
    return this.#collect(new Selection(request), pages, call).catch((error: unknown) => {
      if (error !== outOfMemory) throw error;
      return undefined;
    });
  }

  async #collect(selection: Selection, pages: Pages<SpaceEntry>, call: Call): Promise<Selection> {
    const hold = this.reserve(call);
    try {
      for await (const entries of pages.read()) hold(selection.add(entries).bytes);
      return selection;
    } catch (error) {
      hold(0);
      throw error;
    }
  }
}
