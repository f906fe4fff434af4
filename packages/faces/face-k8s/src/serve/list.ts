import { type CatalogObject, isFabricError, type Revision } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { decodeContinuation, encodeContinuation } from "../api/continue-token.ts";
import type { LabelMatcher } from "../api/label-selector.ts";
import type { Json, KubeObject } from "../api/object.ts";
import type { ListOptions } from "../api/options.ts";
import { parseVersion } from "../api/resource-version.ts";
import { badRequest, StatusError, tooLargeVersion } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { type Kind, refOf } from "../kinds/kind.ts";
import { type Freshness, isCompacted, type Store } from "../store/store.ts";
import { type EncodedItem, indexAfter, ItemCache } from "./item-cache.ts";
import { ListWriter } from "./list-writer.ts";
import type { Presentation } from "./presentation.ts";
import type { Selection } from "./selection.ts";

const expiredText = "The resourceVersion for the provided list is too old.";
const expiredTokenText =
  "The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.";

/** As in kube-apiserver, whose history is compacted at this interval. */
const continueMs = 5 * 60_000;

/** The position and revision at which a list starts. */
interface Start {
  readonly freshness: Freshness;
  readonly revision?: Revision;
  readonly after?: CatalogObject["ref"];
  /** The number of objects from there on, if known. */
  readonly remaining?: number | undefined;
  readonly startedMs?: number | undefined;
  /** The version that an exact list was asked for, and reports. */
  readonly exactVersion?: string;
}

/** One request for a list or a page of it. */
interface Listing {
  readonly exchange: Exchange;
  readonly kind: Kind;
  readonly selection: Selection;
  readonly presentation: Presentation;
  readonly start: Start;
  readonly limit: number;
  readonly rows: ListWriter;
  /** Set if cached items can answer the request. */
  readonly labels: LabelMatcher | undefined;
}

/** Where a response ends. */
interface End {
  readonly revision: Revision;
  /** The last object, if others follow. */
  readonly last?: CatalogObject["ref"];
  readonly remaining?: number;
}

function startOf(kind: Kind, selection: Selection, options: ListOptions): Start {
  if (options.continue !== "") {
    const { revision, namespace, name, remaining, startedMs } = decodeContinuation(options.continue);
    if (options.resourceVersion !== "" && options.resourceVersion !== "0")
      throw badRequest("specifying resource version is not allowed when using continue");
    const after = refOf(kind, namespace || selection.namespace, name);
    return { freshness: "newest", after, remaining, startedMs, ...(revision === undefined ? {} : { revision }) };
  }
  if (options.resourceVersion === "") return { freshness: "newest" };
  const { revision } = parseVersion(options.resourceVersion);
  if (revision === 0) return { freshness: "any" };
  // Without resourceVersionMatch, a limit implies Exact, and no limit implies NotOlderThan.
  const isExact = options.match === "Exact" || (options.match === "" && options.limit > 0);
  return { freshness: { notBefore: revision }, ...(isExact && { revision, exactVersion: options.resourceVersion }) };
}

function expired(options: ListOptions, selection: Selection, kind: Kind): StatusError {
  if (options.continue === "") return new StatusError(410, "Expired", expiredText);
  const { namespace, name, remaining } = decodeContinuation(options.continue);
  const after = refOf(kind, namespace || selection.namespace, name);
  const token = encodeContinuation(after, { revision: undefined, remaining, startedMs: undefined });
  return new StatusError(410, "Expired", expiredTokenText, undefined, { continue: token });
}

/** Serves lists, streaming them as they are encoded. */
export class Lister {
  readonly #store: Store;
  readonly #cache = new ItemCache();

  constructor(store: Store) {
    this.#store = store;
  }

  async list(
    exchange: Exchange,
    kind: Kind,
    selection: Selection,
    options: ListOptions,
    presentation: Presentation,
  ): Promise<void> {
    const start = startOf(kind, selection, options);
    const nowMs = this.#store.clock.wallMs();
    const { startedMs = nowMs } = start;
    if (nowMs - startedMs > continueMs) throw expired(options, selection, kind);
    // Like the watch cache of kube-apiserver, `resourceVersion=0` ignores the limit.
    const limit = start.freshness === "any" || options.limit === 0 ? Infinity : options.limit;
    const rows = new ListWriter(exchange, presentation);
    const labels = rows.isCompactJson && presentation.format.as === undefined ? selection.onlyLabels : undefined;
    const listing = { exchange, kind, selection, presentation, start, limit, rows, labels };
    let end: End;
    try {
      end = (await this.#writeCached(listing)) ?? (await this.#writeStored(listing));
    } catch (error) {
      if (isCompacted(error)) throw expired(options, selection, kind);
      if (isFabricError(error, "CATALOG_FUTURE_REVISION"))
        throw tooLargeVersion(String(start.revision), this.#store.revision());
      throw error;
    }
    const { revision, last } = end;
    const remaining = selection.isPlain && (end.remaining ?? 0) > 0 ? end.remaining : undefined;
    const token = last && encodeContinuation(last, { revision, remaining, startedMs });
    await rows.end(start.exactVersion ?? this.#store.versions.ofList(revision), token, remaining);
  }

  /** Writes rows of the cached list. Undefined if there is none, or an object has changed since it was read. */
  async #writeCached({ exchange, kind, selection, start, limit, rows, labels }: Listing): Promise<End | undefined> {
    const cached = this.#cache.list(kind, selection.namespace);
    if (labels === undefined || cached === undefined) return undefined;
    const read = { ...start, signal: exchange.signal };
    const { revision, changedRevision } = await this.#store.lastChange(kind, selection.namespace, read);
    if (cached.revision < changedRevision || cached.revision > revision) return undefined;
    const { items } = cached;
    let count = 0;
    for (let at = indexAfter(cached, start.after); at < items.length; at++) {
      const item = items[at] as EncodedItem;
      if (!labels.matches(item.labels)) continue;
      if (rows.add(item.json)) await rows.flush();
      const remaining = items.length - at - 1;
      if (++count >= limit && remaining > 0) return { revision, last: item.ref, remaining };
    }
    return { revision };
  }

  /** Writes rows from the store, and caches them if it can. */
  async #writeStored(listing: Listing): Promise<End> {
    const { exchange, kind, selection, presentation, start, limit, rows, labels } = listing;
    /** Undefined if the page cannot be cached. */
    let cached: EncodedItem[] | undefined = labels && [];
    const { listable } = this.#store;
    const present = (item: CatalogObject): KubeObject =>
      listable.checked(kind, item, { isMetadataOnly: presentation.format.as !== undefined });
    const select = (item: CatalogObject): Json | Buffer | undefined => {
      if (labels === undefined) {
        const object = present(item);
        return selection.matches(object) ? presentation.item(object) : undefined;
      }
      const encoded = this.#cache.get(kind, item, () => presentation.item(present(item)) as KubeObject);
      if (this.#cache.isFull) cached = undefined;
      cached?.push(encoded);
      return labels.matches(encoded.labels) ? encoded.json : undefined;
    };
    const skip = ({ ref }: CatalogObject, fault: string): void => {
      cached = undefined;
      // A list of one name may be all that the user is allowed to read.
      if (selection.name === "" || selection.name === ref.name)
        exchange.warn(`${formatResourceRef(ref)} is left out: ${fault}`);
    };
    const finish = (end: End): End => {
      const page = cached && { revision: end.revision, items: cached, isComplete: end.last === undefined };
      if (page !== undefined) this.#cache.keepPage(kind, selection.namespace, start.after, page);
      return end;
    };
    const isCounted = selection.isPlain && limit !== Infinity;
    const read = { ...start, wanted: limit, isCounted, signal: exchange.signal };
    let { remaining = 0 } = start;
    let revision = 0 as Revision;
    let count = 0;
    for await (const page of this.#store.pages(kind, selection, read)) {
      const { items, next } = page;
      ({ revision } = page);
      if (page.remaining !== undefined) remaining = items.length + page.remaining;
      for (const item of items) {
        const row = listable.attempt(item, { onSkip: (fault) => skip(item, fault) }, () => select(item));
        if (row === undefined) continue;
        if (rows.add(row)) await rows.flush();
        if (++count < limit || (item === items.at(-1) && next === undefined)) continue;
        return finish({ revision, last: item.ref, remaining: remaining - count });
      }
    }
    return finish({ revision });
  }
}
