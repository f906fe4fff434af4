import type { CatalogObject, Revision } from "@revoada/fabric";
import { stringifyJson } from "@revoada/fabric/util";
import type { KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";

/** A list item as JSON, with the labels that select it. */
export interface EncodedItem {
  readonly revision: Revision;
  readonly labels: KubeObject["metadata"]["labels"];
  readonly json: Buffer;
}

/** All items of a namespace, or of all namespaces, at one revision. */
export interface EncodedList {
  readonly revision: Revision;
  readonly items: readonly EncodedItem[];
}

const maxBytes = 64 * 1024 * 1024;
/** An estimate of the heap that one entry takes besides its JSON. */
const entryBytes = 300;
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

  list(kind: Kind, namespace: string): EncodedList | undefined {
    return this.#lists.get(kind)?.get(namespace);
  }

  /** Keeps a list of cached items, so that it can be served again without a scan. */
  keepList(kind: Kind, namespace: string, list: EncodedList): void {
    if (this.isFull || this.#bytes === 0 || list.items.length === 0) return;
    this.#lists.set(kind, (this.#lists.get(kind) ?? new Map<string, EncodedList>()).set(namespace, list));
  }

  get(kind: Kind, { ref, revision }: CatalogObject, present: () => KubeObject): EncodedItem {
    const key = `${ref.namespace}/${ref.name}`;
    const items = this.#kinds.get(kind) ?? new Map<string, EncodedItem>();
    const cached = items.get(key);
    if (cached?.revision === revision) return cached;
    const object = present();
    const item = { revision, labels: object.metadata.labels, json: Buffer.from(stringifyJson(object)) };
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
