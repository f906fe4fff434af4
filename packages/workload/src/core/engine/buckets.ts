const empty: ReadonlyMap<string, never> = new Map<string, never>();

/** Groups items by key. An item can have several keys. */
export class Buckets<Item> {
  readonly #buckets = new Map<string, Map<string, Item>>();

  /** The items with this key, by id, in the order in which they got it. */
  get(key: string): ReadonlyMap<string, Item> {
    return this.#buckets.get(key) ?? empty;
  }

  set(key: string, id: string, item: Item): void {
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) this.#buckets.set(key, new Map<string, Item>().set(id, item));
    else bucket.set(id, item);
  }

  delete(key: string, id: string): void {
    const bucket = this.#buckets.get(key);
    bucket?.delete(id);
    if (bucket?.size === 0) this.#buckets.delete(key);
  }
}
