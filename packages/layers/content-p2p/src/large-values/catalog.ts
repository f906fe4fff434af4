import {
  type Catalog,
  type CatalogEntry,
  type CatalogEvent,
  type CatalogOperation,
  type CatalogTransaction,
  FabricError,
  type OperationResult,
  type RangeResult,
  type TransactionResult,
  type WatchBatch,
} from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { ignore, mapAsync } from "@revoada/utils";
import { recordOwner } from "../cluster/records.ts";
import type { BlobRef } from "../store/blob-writer.ts";
import {
  encodeReference,
  maxInlineBytes,
  maxLargeValueBytes,
  mayBeLarge,
  referenceOf,
  valueHoldKey,
  type ValueBlobs,
} from "./reference.ts";
import { restoreWithValues, snapshotWithValues } from "./snapshot.ts";

type Blobs = () => Promise<ValueBlobs>;
type Put = Extract<CatalogOperation, { type: "put" }>;

/**
 * Wraps the catalog of a replica so that resources above 1 MiB are stored as blobs. Callers see whole values in reads, watches and snapshots.
 *
 * `blobs` is first called when such a value is written or read. Conditions on a large value's bytes are not supported: compare its revision.
 */
export function withLargeValues<T extends Catalog>(catalog: T, blobs: () => Promise<ValueBlobs>): T {
  const resolver = new Resolver(blobs);
  return override(catalog, {
    get: (key, options) =>
      catalog
        .get(key, options)
        .then((entry) => (entry !== undefined && isReference(entry) ? resolver.entry(entry, options?.signal) : entry)),
    revisionIfDifferent: (key, value) =>
      value.length > maxInlineBytes ? undefined : catalog.revisionIfDifferent?.(key, value),
    async range(request, options) {
      const result = await catalog.range(request, options);
      return result.entries.some(isReference) ? resolver.page(result, request.maxBytes, options?.signal) : result;
    },
    txn: (transaction, options) =>
      write(catalog, blobs, transaction, options).then((result) =>
        result.results.some(resultHasReference) ? resolver.outcome(result, options?.signal) : result,
      ),
    watch(request) {
      const { ignores, signal } = request;
      const hint = ignores && { ignores: (entry: CatalogEntry) => !isReference(entry) && ignores(entry) };
      return mapAsync(catalog.watch({ ...request, ...hint }), (batch) => resolver.batch(batch, signal), signal);
    },
    snapshot: (options) => snapshotWithValues(catalog, blobs, options),
    restore: (chunks, options) => restoreWithValues(catalog, blobs, chunks, options),
  });
}

/** Wraps a catalog that forwards to replicas with {@link withLargeValues}, which resolve its reads, so that it can write large values too. */
export function withLargeWrites<T extends Catalog>(catalog: T, blobs: () => Promise<ValueBlobs>): T {
  return override(catalog, { txn: (transaction, options) => write(catalog, blobs, transaction, options) });
}

/** An object with the given methods, and all other members of `target`, including those beyond `Catalog`. */
function override<T extends Catalog>(target: T, methods: Partial<Catalog>): T {
  const fallback = new Proxy(target, {
    get(_target, name) {
      const member: unknown = Reflect.get(target, name);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
  return Object.setPrototypeOf(methods, fallback) as T;
}

function isLargePut(operation: CatalogOperation): operation is Put {
  return operation.type === "put" && operation.value.length > maxInlineBytes && mayBeLarge(operation.key);
}

function write(
  catalog: Catalog,
  blobs: Blobs,
  transaction: CatalogTransaction,
  options: Parameters<Catalog["txn"]>[1],
): Promise<TransactionResult> {
  if (!transaction.then.some(isLargePut) && !transaction.else.some(isLargePut))
    return catalog.txn(transaction, options);
  return writeByReference(blobs, transaction, (rewritten) => catalog.txn(rewritten, options));
}

async function writeByReference(
  blobs: Blobs,
  transaction: CatalogTransaction,
  commit: Catalog["txn"],
): Promise<TransactionResult> {
  const puts = [...transaction.then, ...transaction.else].filter(isLargePut);
  // All values of one revision reach a watcher on another node in one message.
  const bytes = puts.reduce((sum, { value }) => sum + value.length, 0);
  if (bytes > maxLargeValueBytes)
    throw new FabricError(
      "CATALOG_TOO_LARGE",
      `the large values of one write have ${bytes} bytes, more than ${maxLargeValueBytes}`,
    );
  return (await blobs()).publish(
    puts.map(({ value }) => value),
    async (stored) => {
      const blobOf = (put: Put): BlobRef => stored[puts.indexOf(put)] as BlobRef;
      const holdOf = (put: Put): Put => {
        const key = privateKey(recordOwner, Buffer.from(valueHoldKey(blobOf(put).hash, put.key)));
        return { type: "put", key, value: Buffer.from("{}") };
      };
      const rewrite = (branch: readonly CatalogOperation[]): CatalogOperation[] => [
        ...branch.map((one) => (isLargePut(one) ? { ...one, value: encodeReference(blobOf(one)) } : one)),
        ...branch.filter(isLargePut).map(holdOf),
      ];
      const result = await commit({ ...transaction, then: rewrite(transaction.then), else: rewrite(transaction.else) });
      const { length } = result.succeeded ? transaction.then : transaction.else;
      return { ...result, results: result.results.slice(0, length) };
    },
  );
}

function isReference(entry: CatalogEntry | undefined): boolean {
  return referenceOf(entry) !== undefined;
}

function resultHasReference(result: OperationResult): boolean {
  return result.type === "get"
    ? result.entries.some(isReference)
    : result.type === "put" && isReference(result.previous);
}

function eventHasReference(event: CatalogEvent): boolean {
  return isReference(event.previous) || (event.type === "put" && isReference(event.entry));
}

/** Large previous values are left out beyond this many bytes per result, so that it fits into one message. */
const maxPreviousBytes = 3_145_728;

/** Replaces references by their values. */
class Resolver {
  readonly #blobs: Blobs;

  constructor(blobs: Blobs) {
    this.#blobs = blobs;
  }

  async entry(entry: CatalogEntry, signal: AbortSignal | undefined): Promise<CatalogEntry> {
    const blob = referenceOf(entry);
    return blob === undefined ? entry : { ...entry, value: await (await this.#blobs()).read(blob.hash, signal) };
  }

  /** Applies `maxBytes` again, to the real sizes. */
  async page(result: RangeResult, maxBytes = Infinity, signal?: AbortSignal): Promise<RangeResult> {
    let bytes = 0;
    const fitting = result.entries.filter((entry, index) => {
      bytes += entry.key.length + (referenceOf(entry)?.size ?? entry.value.length);
      return index === 0 || bytes <= maxBytes;
    });
    return {
      ...result,
      entries: await this.#entries(fitting, signal),
      more: result.more || fitting.length < result.entries.length,
    };
  }

  async outcome(result: TransactionResult, signal: AbortSignal | undefined): Promise<TransactionResult> {
    const budget = { bytes: maxPreviousBytes };
    const results: OperationResult[] = [];
    for (const one of result.results) {
      if (one.type === "get") results.push({ ...one, entries: await this.#entries(one.entries, signal) });
      else results.push(one.type === "put" ? await this.#withPrevious(one, budget, signal) : one);
    }
    return { ...result, results };
  }

  batch(batch: WatchBatch, signal: AbortSignal): WatchBatch | Promise<WatchBatch> {
    if (batch.type === "reset") return this.#entries(batch.entries, signal).then((entries) => ({ ...batch, entries }));
    if (batch.type === "progress" || !batch.events.some(eventHasReference)) return batch;
    return this.#events(batch.events, signal).then((events) => ({ ...batch, events }));
  }

  async #events(events: readonly CatalogEvent[], signal: AbortSignal): Promise<CatalogEvent[]> {
    const budget = { bytes: maxPreviousBytes };
    const resolved: CatalogEvent[] = [];
    for (const event of events) {
      const current = event.type === "put" ? { ...event, entry: await this.entry(event.entry, signal) } : event;
      resolved.push(await this.#withPrevious(current, budget, signal));
    }
    return resolved;
  }

  async #entries(entries: readonly CatalogEntry[], signal: AbortSignal | undefined): Promise<CatalogEntry[]> {
    const resolved: CatalogEntry[] = [];
    for (const entry of entries) resolved.push(isReference(entry) ? await this.entry(entry, signal) : entry);
    return resolved;
  }

  /** A previous value is optional. It is left out if it exceeds the budget or cannot be read, which must not fail a committed write. */
  async #withPrevious<T extends { readonly previous?: CatalogEntry }>(
    item: T,
    budget: { bytes: number },
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const { previous, ...rest } = item;
    const blob = referenceOf(previous);
    if (previous === undefined || blob === undefined) return item;
    budget.bytes -= blob.size;
    const resolved =
      budget.bytes < 0 ? undefined : await this.entry(previous, signal).catch(ignore("the previous value is optional"));
    return resolved === undefined ? (rest as T) : { ...item, previous: resolved };
  }
}
