import { type CatalogObject, isFabricError, type Revision } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/objects";
import { decodeContinuation, encodeContinuation } from "../api/continue-token.ts";
import type { Json, KubeObject } from "../api/object.ts";
import type { ListOptions } from "../api/options.ts";
import { parseVersion } from "../api/resource-version.ts";
import { badRequest, StatusError, tooLargeVersion } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { type Kind, refOf } from "../kinds/kind.ts";
import { type Freshness, isCompacted, type Page, type PageOptions, type Store } from "../store/store.ts";
import { type EncodedItem, type EncodedList, ItemCache } from "./item-cache.ts";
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
    const versionOf = (revision: Revision): string => start.exactVersion ?? this.#store.versions.ofList(revision);
    // Like the watch cache of kube-apiserver, `resourceVersion=0` ignores the limit.
    const limit = start.freshness === "any" || options.limit === 0 ? Infinity : options.limit;
    const rows = new ListWriter(exchange, presentation);
    const labels = rows.isCompactJson && presentation.format.as === undefined ? selection.onlyLabels : undefined;
    const isWhole =
      limit === Infinity && start.after === undefined && start.revision === undefined && selection.name === "";
    const unchanged =
      isWhole && labels ? await this.#unchanged(kind, selection.namespace, start, exchange.signal) : undefined;
    if (unchanged !== undefined) {
      for (const item of unchanged.items) if (labels?.matches(item.labels) && rows.add(item.json)) await rows.flush();
      return rows.end(versionOf(unchanged.revision));
    }
    /** Undefined if the list cannot be cached. */
    let cached: EncodedItem[] | undefined = isWhole && labels ? [] : undefined;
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
    const isCounted = selection.isPlain && limit !== Infinity;
    const read = { ...start, ...(isCounted && { wanted: limit }), signal: exchange.signal };
    let { remaining } = start;
    let count = 0;
    for await (const page of this.#pages(kind, selection, read, options)) {
      const { revision, items, next } = page;
      if (page.remaining !== undefined) remaining = items.length + page.remaining;
      for (const item of items) {
        const row = listable.attempt(item, { onSkip: (fault) => skip(item, fault) }, () => select(item));
        if (row === undefined) continue;
        if (rows.add(row)) await rows.flush();
        if (++count < limit || (item === items.at(-1) && next === undefined)) continue;
        const rest = isCounted && remaining !== undefined && remaining > count ? remaining - count : undefined;
        return rows.end(
          versionOf(revision),
          encodeContinuation(item.ref, { revision, remaining: rest, startedMs }),
          rest,
        );
      }
      if (next !== undefined) continue;
      if (cached !== undefined) this.#cache.keepList(kind, selection.namespace, { revision, items: cached });
      await rows.end(versionOf(revision));
    }
  }

  /** The cached list at the current revision, if no object has changed since it was read. */
  async #unchanged(
    kind: Kind,
    namespace: string,
    { freshness }: Start,
    signal: AbortSignal,
  ): Promise<EncodedList | undefined> {
    const cached = this.#cache.list(kind, namespace);
    if (cached === undefined) return undefined;
    const { revision, changedRevision } = await this.#store.lastChange(kind, namespace, freshness, signal);
    return changedRevision <= cached.revision && cached.revision <= revision ? { ...cached, revision } : undefined;
  }

  async *#pages(
    kind: Kind,
    selection: Selection,
    read: PageOptions,
    options: ListOptions,
  ): AsyncGenerator<Page, void, undefined> {
    try {
      yield* this.#store.pages(kind, selection, read);
    } catch (error) {
      if (isCompacted(error)) throw expired(options, selection, kind);
      if (isFabricError(error, "CATALOG_FUTURE_REVISION"))
        throw tooLargeVersion(String(read.revision), this.#store.revision());
      throw error;
    }
  }
}
