import {
  type Catalog,
  type CatalogEntry,
  type CatalogTransaction,
  type Clock,
  type Fence,
  InvalidValueError,
  isFabricError,
  type Messenger,
  type NodeId,
  parseFence,
  type ProposeOptions,
  type RangeRequest,
  type RangeResult,
  type ReadOptions,
  type RestoreOptions,
  type Revision,
  type TransactionResult,
  type WatchBatch,
} from "@revoada/fabric";
import { isSpaceRenewal } from "@revoada/fabric/internal";
import { systemClock } from "@revoada/fabric/node";
import { keyAfter, mapAsync, refuseUnknownToLayer, sleep, urgentMessenger } from "@revoada/utils";
import { encodeCanonical } from "../core/cbor.ts";
import { checkTransaction, writes } from "../core/check-transaction.ts";
import { encodeCommand } from "../core/command.ts";
import { decodeOutcome } from "../core/result.ts";
import { CatalogProtocolError } from "../errors.ts";
import { errorOf } from "../refusal.ts";
import {
  BatchReader,
  bytesOf,
  type CatalogCounters,
  counterOf,
  entryOf,
  listOf,
  messageBytes,
  optional,
} from "./messages.ts";
import { resumingStream } from "./resuming-stream.ts";
import { RemoteLeases } from "./remote-leases.ts";
import { RemoteSpaces } from "./remote-spaces.ts";
import { catalogPool, type CatalogPool } from "./replica-pool.ts";
import { inPieces } from "./serve-catalog.ts";
import { readTimeoutMs, transitMs, writeTimeoutMs } from "./timeouts.ts";

export interface RemoteCatalogOptions {
  readonly transport: Messenger;
  /** Nodes that hold a replica, the likely leader first. Asked before each call. */
  readonly replicas: () => readonly NodeId[];
  /** Times retries. Default: the system clock. */
  readonly clock?: Clock;
}

/** The catalog of a node without a replica. */
export interface RemoteCatalog extends Catalog, Disposable {
  /** Ends every watch. */
  close(): void;
}

/** Delay before a refused `follow` stream is retried. */
const followAgainMs = 5_000;
/** A watch resumes at the next replica from its last progress, which must still be in history. */
const maxProgressMs = 5_000;

/**
 * Creates a catalog that asks the nodes that hold a replica, over the transport; {@link serveCatalog} answers there.
 *
 * Rejects as the catalog that is asked does, and with `CATALOG_NO_REPLICA` where none can be reached. A read goes on to the next replica. So does a write of
 * which nothing was sent; one whose answer was lost rejects with `RAFT_OUTCOME_UNKNOWN` and is not sent again. A watch whose replica goes away continues at
 * another one, from the next revision, for as long as its signal lasts. `revision`, `counts` and `leases.duties` give what a replica said last.
 *
 * @example
 * ```ts
 * using catalog = remoteCatalog({ transport, replicas: () => [leader, follower] });
 * const entry = await catalog.get(key);
 * ```
 */
export function remoteCatalog(options: RemoteCatalogOptions): RemoteCatalog {
  refuseUnknownToLayer("remoteCatalog", options, ["transport", "replicas", "clock"]);
  return new AskedCatalog(options);
}

class AskedCatalog implements RemoteCatalog {
  readonly leases: RemoteLeases;
  readonly askSpace: Catalog["askSpace"];
  readonly #pool: CatalogPool;
  readonly #urgentPool: CatalogPool;
  readonly #clock: Clock;
  readonly #life = new AbortController();
  #figures: CatalogCounters = { revision: 0, compactedRevision: 0, keys: 0, history: 0 };
  /** The newest revision when a replica answered for the first time. */
  readonly #firstRevision = Promise.withResolvers<number>();
  #hasAnswer = false;
  #greeting: Promise<unknown> | undefined;
  #watchers = 0;

  constructor({ transport, replicas, clock = systemClock() }: RemoteCatalogOptions) {
    this.#clock = clock;
    this.#pool = catalogPool(transport, replicas, (figures) => this.#learn(figures));
    this.#urgentPool = catalogPool(urgentMessenger(transport), replicas, (figures) => this.#learn(figures));
    this.leases = new RemoteLeases(this.#pool, this.#urgentPool);
    const spaces = new RemoteSpaces(this.#pool, this.#life.signal);
    const renewals = new RemoteSpaces(this.#urgentPool, this.#life.signal);
    this.askSpace = (owner, request, options) =>
      (isSpaceRenewal(request) ? renewals : spaces).ask(owner, request, options);
    void this.#follow();
  }

  revision(): Revision {
    return this.#figures.revision as Revision;
  }

  compactedRevision(): Revision {
    return this.#figures.compactedRevision as Revision;
  }

  counts(): { readonly keys: number; readonly watchers: number; readonly history: number } {
    const { keys, history } = this.#figures;
    return { keys, watchers: this.#watchers, history };
  }

  async get(key: Uint8Array, options: ReadOptions = {}): Promise<CatalogEntry | undefined> {
    const pool = options.isUrgent === true ? this.#urgentPool : this.#pool;
    return optional(await this.#read("get", [key, isStale(options)], options.signal, pool), entryOf);
  }

  /** A long range comes in several messages, all at the revision of the first. */
  async range(request: RangeRequest, options: ReadOptions = {}): Promise<RangeResult> {
    const { limit = Number.POSITIVE_INFINITY, maxBytes = Number.POSITIVE_INFINITY } = request;
    const first = await this.#page(request, { limit, maxBytes, count: request.count !== false }, options);
    const entries = [...first.entries];
    let bytes = sizeOf(entries);
    let { more } = first;
    while (more && entries.length < limit && bytes < maxBytes) {
      const last = entries.at(-1) as CatalogEntry;
      const rest = { limit: limit - entries.length, maxBytes: maxBytes - bytes, count: false };
      const page = await this.#page({ ...request, start: keyAfter(last.key), revision: first.revision }, rest, options);
      // A page always includes its first entry, so the size limit is checked again here.
      const [next] = page.entries;
      if (next !== undefined && bytes + sizeOf([next]) > maxBytes) break;
      for (const entry of page.entries) entries.push(entry);
      bytes += sizeOf(page.entries);
      ({ more } = page);
    }
    return { ...first, entries, more, count: request.count === false ? entries.length : first.count };
  }

  async txn(transaction: CatalogTransaction, options: ProposeOptions = {}): Promise<TransactionResult> {
    const fault = checkTransaction(transaction);
    if (fault !== undefined) throw errorOf(fault);
    await this.#greet(options.signal);
    const timeoutMs = options.timeoutMs ?? writeTimeoutMs;
    const answer = await this.#pool.ask({
      verb: "txn",
      parameters: [encodeCommand({ type: "txn", transaction }), timeoutMs, options.brief === true],
      isWrite: writes(transaction),
      signal: options.signal,
      timeoutMs: timeoutMs + transitMs,
    });
    const outcome = decodeOutcome(bytesOf(answer));
    if (outcome?.type !== "txn") throw new CatalogProtocolError("the result of a transaction cannot be read");
    return outcome.result;
  }

  watch(request: Parameters<Catalog["watch"]>[0]): AsyncIterable<WatchBatch> {
    const { fromRevision } = request;
    // Fixes the start revision now. Before the first response, writes wait for it too, so the watch misses none of
    // them.
    const from = fromRevision ?? (this.#hasAnswer ? this.revision() + 1 : undefined);
    return { [Symbol.asyncIterator]: () => this.#watch(request, from) };
  }

  async compact(
    revision: Revision,
    options: { readonly signal?: AbortSignal; readonly fence?: Fence } = {},
  ): Promise<void> {
    const fence = options.fence === undefined ? null : parseFence(options.fence);
    const fields = fence === null ? null : [fence.duty, fence.token.term, fence.token.index];
    // Compaction is idempotent, so it is retried like a read.
    await this.#read("compact", [revision, fields], options.signal);
  }

  async *snapshot(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<Uint8Array, void, undefined> {
    const stream = await this.#pool.open("snapshot", [], options.signal);
    for await (const chunk of this.#pool.items(stream, options.signal)) yield bytesOf(chunk);
  }

  async restore(chunks: AsyncIterable<Uint8Array>, options: RestoreOptions = {}): Promise<Revision> {
    for (const name of ["rewrite", "transform"] as const) {
      if (options[name] !== undefined)
        throw new InvalidValueError(name, options[name], "none on a node without a replica");
    }
    return this.#pool.upload(
      { verb: "restore", parameters: [], signal: options.signal },
      { messages: mapAsync(inPieces(chunks), (chunk) => encodeCanonical([chunk])), last: encodeCanonical([null]) },
      (answer) => counterOf(answer) as Revision,
    );
  }

  close(): void {
    this.#life.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Keeps `revision`, `counts` and `leases.duties` up to date. */
  async #follow(): Promise<void> {
    const { signal } = this.#life;
    const parameters = async (): Promise<readonly unknown[]> => [];
    const stream = { pool: this.#pool, clock: this.#clock, verb: "follow", parameters, signal };
    while (!signal.aborted) {
      try {
        for await (const duties of resumingStream(stream)) if (duties !== null) this.leases.setDuties(duties);
      } catch {
        // Keep the last known values and retry, perhaps at another replica.
        await sleep(followAgainMs, { clock: this.#clock, signal });
      }
    }
  }

  #learn(figures: CatalogCounters): void {
    // Replicas lag differently, and the known revision must not decrease.
    if (figures.revision >= this.#figures.revision) this.#figures = figures;
    if (this.#hasAnswer) return;
    this.#hasAnswer = true;
    this.#firstRevision.resolve(figures.revision);
  }

  /** Fetches the newest revision if no replica has responded yet. */
  async #greet(signal?: AbortSignal): Promise<void> {
    while (!this.#hasAnswer) {
      signal?.throwIfAborted();
      this.#greeting ??= this.#pool.ask({ verb: "hello", parameters: [], timeoutMs: readTimeoutMs }).finally(() => {
        this.#greeting = undefined;
      });
      await this.#greeting;
    }
  }

  #read(
    verb: string,
    parameters: readonly unknown[],
    signal: AbortSignal | undefined,
    pool = this.#pool,
  ): Promise<unknown> {
    return pool.ask({ verb, parameters, signal, timeoutMs: readTimeoutMs });
  }

  async #page(
    { start, end, revision, keysOnly }: RangeRequest,
    page: { readonly limit: number; readonly maxBytes: number; readonly count: boolean },
    options: ReadOptions,
  ): Promise<RangeResult> {
    const limit = Number.isFinite(page.limit) ? page.limit : null;
    const maxBytes = Math.min(page.maxBytes, messageBytes);
    const parameters = [start, end ?? null, revision ?? null, limit, maxBytes, keysOnly === true, page.count];
    const read = (how: ReadOptions): Promise<unknown> =>
      this.#read("range", [...parameters, isStale(how)], options.signal);
    const answer = await read(options).catch((error: unknown) => {
      if (options.consistency !== "stale" || !isFabricError(error, "CATALOG_FUTURE_REVISION")) throw error;
      // The replica that reported this revision may be gone. A linearizable read waits until another has applied it.
      return read({ consistency: "linearizable" });
    });
    const [at, entries, more, count, ageMs, changed] = listOf(answer);
    const changedRevision = optional(changed, counterOf) as Revision | undefined;
    return {
      revision: counterOf(at) as Revision,
      entries: listOf(entries).map(entryOf),
      more: more === true,
      count: counterOf(count),
      ageMs: counterOf(ageMs),
      ...(changedRevision === undefined ? {} : { changedRevision }),
    };
  }

  async *#watch(
    {
      start,
      end,
      within,
      progressMs,
      resetEntries = true,
      previous = true,
      signal: until,
    }: Parameters<Catalog["watch"]>[0],
    from: number | undefined,
  ): AsyncGenerator<WatchBatch, void, undefined> {
    const signal = AbortSignal.any([until, this.#life.signal]);
    let next = from;
    let reader = new BatchReader();
    const parameters = async (): Promise<readonly unknown[]> => {
      if (next === undefined) {
        await this.#greet(signal);
        next = (await this.#firstRevision.promise) + 1;
      }
      const parts = within?.map((part) => [part.start, part.end]) ?? null;
      const delayMs = progressMs === undefined ? null : Math.ceil(Math.min(progressMs, maxProgressMs));
      return [start, end ?? null, next, resetEntries, parts, delayMs, previous];
    };
    // The next replica resends a partly received batch.
    const onStart = (): void => void (reader = new BatchReader());
    this.#watchers += 1;
    try {
      const stream = { pool: this.#pool, clock: this.#clock, verb: "watch", parameters, onStart, signal };
      for await (const item of resumingStream(stream)) {
        const batch = reader.take(item);
        if (batch === undefined) continue;
        next = batch.revision + 1;
        yield batch;
      }
    } finally {
      this.#watchers -= 1;
    }
  }
}

function isStale({ consistency }: ReadOptions): 0 | 1 {
  return consistency === "stale" ? 1 : 0;
}

function sizeOf(entries: readonly CatalogEntry[]): number {
  return entries.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0);
}
