import type { SpacePage, SpaceQuery, SpaceReadOptions } from "@revoada/fabric";
import { numberOf } from "../core/int64.ts";
import { spaceRange } from "../core/key-range.ts";
import { type KeyValue, keyValueOf, type RangeRequest, type Reply } from "../core/messages.ts";
import { type Selected, Selection } from "../core/selection.ts";
import { errors } from "../core/status.ts";
import { Semaphore } from "../store/semaphore.ts";
import { stale, type Store } from "../store/store.ts";
import type { Call } from "./method.ts";

/** How many results of more than a page are collected at once. */
const maxCollecting = 2;

interface Begun {
  readonly selection: Selection;
  readonly query: SpaceQuery;
  readonly options: SpaceReadOptions | undefined;
  readonly first: SpacePage;
  readonly isComplete: boolean;
}

/** Reads ranges of any size in bounded memory. */
export class Ranges {
  readonly #store: Store;
  readonly #collecting = new Semaphore(maxCollecting);

  constructor(store: Store) {
    this.#store = store;
  }

  /** A long range in key order is left to be streamed. */
  async reply(request: RangeRequest, call: Call): Promise<Reply> {
    const begun = await this.#begin(request);
    const { selection, first } = begun;
    const header = this.#store.header(first.revision);
    if (begun.isComplete) return { header, ...selection.result(first.count) };
    if (!selection.isPlain) return { header, ...(await this.#collect(begun, call)) };
    return { header, ...selection.result(first.count), rest: () => this.#rest(begun, call) };
  }

  async whole(request: RangeRequest, call: Call): Promise<Selected> {
    const begun = await this.#begin(request);
    return begun.isComplete ? begun.selection.result(begun.first.count) : this.#collect(begun, call);
  }

  async #begin(request: RangeRequest): Promise<Begun> {
    const selection = new Selection(request);
    const revision = Math.max(numberOf(request.revision), 0) || undefined;
    const options = request.serializable ? stale : undefined;
    if (revision !== undefined && revision < (await this.#store.compaction.revision(options))) throw errors.compacted;
    const query = { ...spaceRange(request), revision, limit: selection.readLimit, keysOnly: selection.readsKeysOnly };
    const first = await this.#store.page(query, options);
    selection.add(first.entries);
    return { selection, query, options, first, isComplete: !first.more || first.entries.length >= query.limit };
  }

  #collect({ selection, query, options, first }: Begun, { signal }: Call): Promise<Selected> {
    return this.#collecting.run(async () => {
      for await (const entries of this.#store.pagesAfter(first, query, { ...options, signal })) selection.add(entries);
      return selection.result(first.count);
    });
  }

  async *#rest({ query, options, first }: Begun, { signal }: Call): AsyncGenerator<readonly KeyValue[]> {
    for await (const entries of this.#store.pagesAfter(first, query, { ...options, signal }))
      yield entries.map((entry) => keyValueOf(entry, query.keysOnly));
  }
}
