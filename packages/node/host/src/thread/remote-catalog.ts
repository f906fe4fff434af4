import type {
  CatalogEntry,
  CatalogTransaction,
  PrivateCatalog,
  ProposeOptions,
  RangeRequest,
  RangeResult,
  ReadOptions,
  Revision,
  TransactionResult,
  WatchBatch,
} from "@revoada/fabric";
import { onAbort } from "@revoada/utils";
import type { Channel } from "./channel.ts";
import { type NodeApi, type TaskApi, watchWindowBytes } from "./protocol.ts";

export type NodeChannel = Channel<NodeApi, TaskApi>;

/** The node copies an answer in one turn, so a longer range is read in pages. */
const pageEntries = 2048;
const pageBytes = 4_194_304;

interface Watch {
  readonly batches: (readonly [WatchBatch, bytes: number])[];
  wake?: () => void;
  end?: { readonly error?: unknown };
}

/** The node's catalog, as a task in another thread sees it. */
export class RemoteCatalog implements PrivateCatalog {
  readonly #channel: NodeChannel;
  readonly #revision: BigInt64Array;
  readonly #watches = new Map<number, Watch>();
  #lastWatch = 0;

  constructor(channel: NodeChannel, revision: BigInt64Array) {
    this.#channel = channel;
    this.#revision = revision;
  }

  revision(): Revision {
    return Number(Atomics.load(this.#revision, 0)) as Revision;
  }

  get(key: Uint8Array, options: ReadOptions = {}): Promise<CatalogEntry | undefined> {
    return this.#channel.call("get", [key, consistencyOf(options)], options.signal);
  }

  txn(transaction: CatalogTransaction, { signal, ...options }: ProposeOptions = {}): Promise<TransactionResult> {
    return this.#channel.call("txn", [transaction, options], signal);
  }

  async range(request: RangeRequest, options: ReadOptions = {}): Promise<RangeResult> {
    const { signal } = options;
    if (request.maxBytes !== undefined) return this.#channel.call("range", [request, consistencyOf(options)], signal);
    const { limit = Infinity } = request;
    const entries: CatalogEntry[] = [];
    const read = async (from: Partial<RangeRequest>, how: ReadOptions): Promise<RangeResult> => {
      const bounds = { limit: Math.min(limit - entries.length, pageEntries), maxBytes: pageBytes };
      const page = await this.#channel.call("range", [{ ...request, ...from, ...bounds }, how], signal);
      entries.push(...page.entries);
      return page;
    };
    const first = await read({}, consistencyOf(options));
    let page = first;
    for (let last = entries.at(-1); last && page.more && entries.length < limit; last = page.entries.at(-1)) {
      const start = Uint8Array.of(...last.key, 0);
      page = await read({ start, revision: first.revision, count: false }, { consistency: "stale" });
    }
    return { ...first, entries, more: page.more, count: Math.max(first.count, entries.length) };
  }

  /** Hints that are functions cannot cross to the node, so the changes that they would skip are delivered. */
  watch(request: Parameters<PrivateCatalog["watch"]>[0]): AsyncIterable<WatchBatch> {
    const { signal, ignores: _ignores, matchesKey: _matchesKey, ...range } = request;
    const id = ++this.#lastWatch;
    const watch: Watch = { batches: [] };
    const stop = new AbortController();
    if (signal.aborted) stop.abort();
    const unsubscribe = onAbort(signal, () => stop.abort());
    const end = (outcome: NonNullable<Watch["end"]>): void => {
      unsubscribe();
      this.#watches.delete(id);
      watch.end = outcome;
      watch.wake?.();
    };
    this.#watches.set(id, watch);
    onAbort(stop.signal, () => end({}));
    this.#channel.call("watch", [id, range], stop.signal).then(
      () => end({}),
      (error: unknown) => end({ error }),
    );
    return this.#consume(id, watch, stop);
  }

  deliver(id: number, batch: WatchBatch, bytes: number): void {
    const watch = this.#watches.get(id);
    watch?.batches.push([batch, bytes]);
    watch?.wake?.();
  }

  async *#consume(id: number, watch: Watch, stop: AbortController): AsyncGenerator<WatchBatch> {
    let consumedBytes = 0;
    try {
      while (!stop.signal.aborted) {
        const next = watch.batches.shift();
        if (next !== undefined) {
          yield next[0];
          consumedBytes += next[1];
          if (consumedBytes < watchWindowBytes / 2) continue;
          this.#channel.notify("confirm", [id, consumedBytes]);
          consumedBytes = 0;
        } else if (watch.end === undefined) await new Promise<void>((resolve) => (watch.wake = resolve));
        else if ("error" in watch.end) throw watch.end.error;
        else return;
      }
    } finally {
      stop.abort();
    }
  }
}

function consistencyOf({ consistency }: ReadOptions): ReadOptions {
  return consistency === undefined ? {} : { consistency };
}
