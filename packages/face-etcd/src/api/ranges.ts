import type { SpaceEntry, SpaceResult } from "@revoada/fabric";
import { whenAborted } from "@revoada/fabric/util";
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

const outOfMemory = new StatusError(
  "ResourceExhausted",
  "revoada: the result does not fit into this node's memory; set a limit, or raise --face-memory",
);

/** Reads ranges of any size in bounded memory. A long one in key order is left to be streamed. */
export class Ranges {
  readonly #store: Store;
  readonly #collecting = new Semaphore(maxCollecting);
  #freeBytes: number;

  constructor(store: Store) {
    this.#store = store;
    this.#freeBytes = store.capacity.resultBytes;
  }

  /** `revision` is the newest one. `firstPageBytes` is the memory that the result takes without being counted. */
  async read(
    request: RangeRequest,
    call: Call,
  ): Promise<{ readonly revision: number; readonly selected: Selected; readonly firstPageBytes: number }> {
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
    const selected = await this.#selectPages(request, pages, first.count, call);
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
    const hold = this.reserve(call);
    return this.#collecting.run(async () => {
      for await (const entries of pages.read()) hold(selection.add(entries).bytes);
      return selection.result(count);
    });
  }
}
