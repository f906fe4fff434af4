/** A binary min-heap. */
export class Heap<Item extends object> {
  readonly #precedes: (left: Item, right: Item) => boolean;
  readonly #items: Item[] = [];

  constructor(precedes: (left: Item, right: Item) => boolean) {
    this.#precedes = precedes;
  }

  get size(): number {
    return this.#items.length;
  }

  peek(): Item | undefined {
    return this.#items[0];
  }

  push(item: Item): void {
    const items = this.#items;
    let place = items.length;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (!this.#precedes(item, items[parent] as Item)) break;
      items[place] = items[parent] as Item;
      place = parent;
    }
    items[place] = item;
  }

  pop(): Item | undefined {
    const items = this.#items;
    const first = items[0];
    const last = items.pop() as Item;
    if (items.length === 0) return first;
    let place = 0;
    for (let child = 1; child < items.length; child = 2 * place + 1) {
      if (child + 1 < items.length && this.#precedes(items[child + 1] as Item, items[child] as Item)) child += 1;
      if (!this.#precedes(items[child] as Item, last)) break;
      items[place] = items[child] as Item;
      place = child;
    }
    items[place] = last;
    return first;
  }

  /** Removes the items that `keeps` refuses. */
  retain(keeps: (item: Item) => boolean): void {
    for (const item of this.#items.splice(0)) if (keeps(item)) this.push(item);
  }
}
