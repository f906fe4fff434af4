import type { CatalogObject, ResourceRef, Revision } from "@revoada/fabric";
import { stringifyJson } from "@revoada/utils";
import type { KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";

/** A list item as JSON, with the labels that select it. */
export interface EncodedItem {
  readonly ref: ResourceRef;
  readonly revision: Revision;
  readonly labels: KubeObject["metadata"]["labels"];
  readonly json: Buffer;
}

/** The items of a namespace, or of all namespaces, at one revision and in order. */
export interface EncodedList {
  readonly revision: Revision;
  readonly items: readonly EncodedItem[];
  /** False while it has only the pages that were read so far. */
  readonly isComplete: boolean;
}

/** The index of the first item that follows `after`. */
export function indexAfter({ items }: EncodedList, after: ResourceRef | undefined): number {
  if (after === undefined) return 0;
  const { namespace: lastNamespace = "", name: lastName } = after;
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { namespace = "", name } = (items[middle] as EncodedItem).ref;
    if (namespace === lastNamespace ? name > lastName : namespace > lastNamespace) high = middle;
    else low = middle + 1;
  }
  return low;
}

const maxBytes = 64 * 1024 * 1024;
/** An estimate of the heap that one entry takes besides its JSON. */
const entryBytes = 400;
const lifetimeMs = 60_000;

/**
 * Caches encoded list items, so that a repeated list decodes only the objects that changed.
 *
 * A full cache accepts no more entries, because LRU eviction would never hit on a list that is larger than the cache. It is emptied a minute after its
 * first entry, which also returns the memory when nobody lists.
 */
export class ItemCache {
  readonly #kinds = new Map<Kind, Map<string, EncodedItem>>();
  readonly #lists = new Map<Kind, Map<string, EncodedList>>();
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= maxBytes;
  }

  /** The last list that was read to its end. */
  list(kind: Kind, namespace: string): EncodedList | undefined {
    const list = this.#lists.get(kind)?.get(namespace);
    return list?.isComplete === true ? list : undefined;
  }

  /** Keeps a page of cached items, if it begins a list or continues the kept one. A complete list can be served again without a scan. */
  keepPage(kind: Kind, namespace: string, after: ResourceRef | undefined, page: EncodedList): void {
    if (this.isFull || this.#bytes === 0 || page.items.length === 0) return;
    const lists = this.#lists.getOrInsert(kind, new Map());
    const kept = lists.get(namespace);
    if (after === undefined) {
      if (kept === undefined || kept.revision <= page.revision) lists.set(namespace, page);
    } else if (kept?.revision === page.revision) {
      const last = kept.items.at(-1)?.ref;
      if (last?.name === after.name && last.namespace === after.namespace)
        lists.set(namespace, { ...page, items: kept.items.concat(page.items) });
    }
  }

  get(kind: Kind, { ref, revision }: CatalogObject, present: () => KubeObject): EncodedItem {
    const key = `${ref.namespace}/${ref.name}`;
    const items = this.#kinds.get(kind) ?? new Map<string, EncodedItem>();
    const cached = items.get(key);
    if (cached?.revision === revision) return cached;
    const object = present();
    const item = { ref, revision, labels: object.metadata.labels, json: Buffer.from(stringifyJson(object)) };
    if (this.isFull) return item;
    if (this.#bytes === 0) setTimeout(() => this.#clear(), lifetimeMs).unref();
    this.#bytes += item.json.length + entryBytes;
    this.#kinds.set(kind, items.set(key, item));
    return item;
  }

  #clear(): void {
    this.#kinds.clear();
    this.#lists.clear();
    this.#bytes = 0;
  }
}
