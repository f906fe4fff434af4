import { setImmediate } from "node:timers/promises";
import type { CatalogObject, Revision } from "@revoada/fabric";
import { isFabricError } from "@revoada/fabric";
import { decodeContinuation, encodeContinuation } from "../api/continue-token.ts";
import type { Json, KubeObject } from "../api/object.ts";
import type { ListOptions } from "../api/options.ts";
import { badRequest, StatusError, tooLargeVersion } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { type Kind, refOf } from "../kinds/kind.ts";
import { byName, type Snapshot, Snapshots } from "../store/snapshots.ts";
import { type Freshness, isCompacted, type Store } from "../store/store.ts";
import { type EncodedItem, type EncodedList, ItemCache } from "./item-cache.ts";
import type { Presentation } from "./presentation.ts";
import type { Selection } from "./selection.ts";

/** A list is sent in chunks of about this size. */
const chunkBytes = 256 * 1024;
const itemsPerTurn = 1_000;
const comma = Buffer.from(",");

const expiredText = "The resourceVersion for the provided list is too old.";
const expiredTokenText =
  "The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.";

/** The position and revision at which a list starts. */
interface Start {
  readonly freshness: Freshness;
  readonly revision?: Revision;
  readonly after?: CatalogObject["ref"];
}

/** Parses a resource version. Throws a 400 if it is invalid. */
export function parseVersion(text: string): Revision {
  if (/^\d{1,15}$/.test(text)) return Number(text) as Revision;
  const why = `strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`;
  throw badRequest(`invalid resource version: resourceVersion: Invalid value: ${JSON.stringify(text)}: ${why}`);
}

function startOf(kind: Kind, selection: Selection, options: ListOptions): Start {
  if (options.continue !== "") {
    const { revision, namespace, name } = decodeContinuation(options.continue);
    if (options.resourceVersion !== "" && options.resourceVersion !== "0")
      throw badRequest("specifying resource version is not allowed when using continue");
    const after = refOf(kind, namespace || selection.namespace, name);
    return { freshness: "newest", after, ...(revision === undefined ? {} : { revision }) };
  }
  if (options.resourceVersion === "") return { freshness: "newest" };
  const revision = parseVersion(options.resourceVersion);
  if (revision === 0) return { freshness: "any" };
  // Without resourceVersionMatch, a limit implies Exact, and no limit implies NotOlderThan.
  const isExact = options.match === "Exact" || (options.match === "" && options.limit > 0);
  return isExact ? { freshness: { notBefore: revision }, revision } : { freshness: { notBefore: revision } };
}

function expired(options: ListOptions, selection: Selection, kind: Kind): StatusError {
  if (options.continue === "") return new StatusError(410, "Expired", expiredText);
  const { namespace, name } = decodeContinuation(options.continue);
  const token = encodeContinuation(refOf(kind, namespace || selection.namespace, name), undefined);
  return new StatusError(410, "Expired", expiredTokenText, undefined, { continue: token });
}

/** Serves lists, streaming them as they are encoded. */
export class Lister {
  readonly #store: Store;
  readonly #snapshots = new Snapshots();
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
    // Like the watch cache of kube-apiserver, `resourceVersion=0` ignores the limit.
    const limit = start.freshness === "any" || options.limit === 0 ? Infinity : options.limit;
    const rows = new ListWriter(exchange, presentation);
    const labels = rows.isStreamed && presentation.format.as === undefined ? selection.onlyLabels : undefined;
    const isWhole =
      limit === Infinity && start.after === undefined && start.revision === undefined && selection.name === "";
    const unchanged =
      isWhole && labels ? await this.#unchanged(kind, selection.namespace, start, exchange.signal) : undefined;
    if (unchanged !== undefined) {
      for (const item of unchanged.items) if (labels?.matches(item.labels) && rows.add(item.json)) await rows.flush();
      return rows.end(unchanged.revision);
    }
    const { revision, items } = await this.#snapshot(exchange, kind, selection, start, options);
    const first = start.after === undefined ? 0 : firstAfter(items, start.after);
    const key = keyOf(kind, selection);
    const cached: EncodedItem[] = [];
    const select = (item: CatalogObject): Json | Buffer | undefined => {
      if (labels !== undefined) {
        const encoded = this.#cache.get(
          kind,
          item,
          () => presentation.item(this.#store.present(kind, item)) as KubeObject,
        );
        if (isWhole && !this.#cache.isFull) cached.push(encoded);
        return labels.matches(encoded.labels) ? encoded.json : undefined;
      }
      const object = this.#store.present(kind, item);
      return selection.matches(object) ? presentation.item(object) : undefined;
    };
    let count = 0;
    for (let index = first; index < items.length; index += 1) {
      const item = items[index] as CatalogObject;
      if ((index + 1) % itemsPerTurn === 0) await setImmediate();
      const row = select(item);
      if (row === undefined) continue;
      if (rows.add(row)) await rows.flush();
      count += 1;
      const rest = items.length - index - 1;
      if (count < limit || rest === 0) continue;
      this.#snapshots.keep(key, { revision, items });
      rows.end(revision, encodeContinuation(item.ref, revision), selection.isPlain ? rest : undefined);
      return;
    }
    this.#snapshots.drop(key, revision);
    if (cached.length === items.length) this.#cache.keepList(kind, selection.namespace, { revision, items: cached });
    rows.end(revision);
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

  async #snapshot(
    exchange: Exchange,
    kind: Kind,
    selection: Selection,
    { freshness, revision }: Start,
    options: ListOptions,
  ): Promise<Snapshot> {
    const { signal } = exchange;
    const { namespace, name } = selection;
    if (name !== "" && (namespace !== "" || !kind.isNamespaced) && revision === undefined) {
      // A watch from the list's revision must not miss a change that happened during the read.
      const before = freshness === "any" ? this.#store.revision() : await this.#store.latestRevision(signal);
      const found = await this.#store.stored(kind, namespace, name, { freshness, signal });
      return {
        revision: Math.max(before, found?.revision ?? 0) as Revision,
        items: found === undefined ? [] : [found],
      };
    }
    const kept = revision === undefined ? undefined : this.#snapshots.get(keyOf(kind, selection), revision);
    if (kept !== undefined) return kept;
    try {
      return await this.#store.snapshot(kind, namespace, {
        freshness,
        signal,
        ...(revision === undefined ? {} : { revision }),
      });
    } catch (error) {
      if (isCompacted(error)) throw expired(options, selection, kind);
      if (isFabricError(error, "CATALOG_FUTURE_REVISION"))
        throw tooLargeVersion(String(revision), this.#store.revision());
      throw error;
    }
  }
}

function keyOf(kind: Kind, { namespace }: Selection): string {
  return `${kind.storageGroup}/${kind.version}/${kind.kind}/${namespace}`;
}

function firstAfter(items: readonly CatalogObject[], after: CatalogObject["ref"]): number {
  const last = { ref: after } as CatalogObject;
  const index = items.findIndex((item) => byName(item, last) > 0);
  return index < 0 ? items.length : index;
}

/** Writes a list response: buffered if it is short, chunked otherwise. */
class ListWriter {
  readonly #exchange: Exchange;
  readonly #presentation: Presentation;
  readonly isStreamed: boolean;
  readonly #items: unknown[] = [];
  readonly #chunks: Buffer[];
  #bytes = 0;
  #count = 0;

  constructor(exchange: Exchange, presentation: Presentation) {
    const { head, items } = presentation.list();
    this.#exchange = exchange;
    this.#presentation = presentation;
    this.#chunks = [Buffer.from(`${JSON.stringify(head).slice(0, -1)},"${items}":[`)];
    this.isStreamed = presentation.format.encoding === "json" && !exchange.query.has("pretty");
  }

  /** Adds an item, which may be encoded already if the list is streamed. Returns true when a chunk is ready for {@link flush}. */
  add(item: Json | Buffer): boolean {
    if (!this.isStreamed) {
      this.#items.push(item);
      return false;
    }
    const json = Buffer.isBuffer(item) ? item : Buffer.from(JSON.stringify(item));
    if (this.#count++ > 0) this.#chunks.push(comma);
    this.#chunks.push(json);
    this.#bytes += json.length;
    return this.#bytes >= chunkBytes;
  }

  async flush(): Promise<void> {
    if (!this.#exchange.response.headersSent) this.#exchange.begin(200, "application/json");
    this.#bytes = 0;
    await this.#exchange.write(Buffer.concat(this.#chunks.splice(0)));
  }

  end(revision: Revision, token?: string, remaining?: number): void {
    const metadata = {
      resourceVersion: String(revision),
      ...(token === undefined ? {} : { continue: token }),
      ...(remaining === undefined ? {} : { remainingItemCount: remaining }),
    };
    if (this.isStreamed) {
      const rest = Buffer.concat([...this.#chunks, Buffer.from(`],"metadata":${JSON.stringify(metadata)}}\n`)]);
      if (this.#exchange.response.headersSent) this.#exchange.response.end(rest);
      else this.#exchange.sendText(200, rest, "application/json");
      return;
    }
    const { head, items } = this.#presentation.list();
    this.#exchange.send(200, { ...head, metadata, [items]: this.#items }, this.#presentation.format);
  }
}
