const empty: ReadonlyMap<string, never> = new Map<string, never>();
const none: readonly never[] = [];

/** Groups items by key. An item can have several keys. */
export class Buckets<Item> {
  readonly #buckets = new Map<string, Map<string, Item>>();
  readonly #lists = new Map<string, readonly Item[]>();

  /** The items with this key, by id, in the order in which they got it. */
  get(key: string): ReadonlyMap<string, Item> {
    return this.#buckets.get(key) ?? empty;
  }

  /** The items with this key. It is the same array until one of them changes. */
  list(key: string): readonly Item[] {
    const bucket = this.#buckets.get(key);
    if (bucket !== undefined && !this.#lists.has(key)) this.#lists.set(key, [...bucket.values()]);
    return this.#lists.get(key) ?? none;
  }

  set(key: string, id: string, item: Item): void {
    this.#lists.delete(key);
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) this.#buckets.set(key, new Map<string, Item>().set(id, item));
    else bucket.set(id, item);
  }

  delete(key: string, id: string): void {
    this.#lists.delete(key);
    const bucket = this.#buckets.get(key);
    bucket?.delete(id);
    if (bucket?.size === 0) this.#buckets.delete(key);
  }
}
