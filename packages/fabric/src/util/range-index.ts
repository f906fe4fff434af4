import { compareBytes } from "./compare-bytes.ts";

/** One key, or the keys from `key` up to an exclusive `end`. An empty `end` is no bound. */
export interface IndexedRange {
  readonly key: Uint8Array;
  readonly end?: Uint8Array | undefined;
}

interface Node<Item> {
  readonly range: IndexedRange;
  readonly items: Set<Item>;
  readonly priority: number;
  /** The range of this subtree that ends last. */
  furthest: IndexedRange;
  left: Node<Item> | undefined;
  right: Node<Item> | undefined;
}

function endsAfter({ key: start, end }: IndexedRange, key: Uint8Array): boolean {
  if (end === undefined) return compareBytes(start, key) >= 0;
  return end.length === 0 || compareBytes(end, key) > 0;
}

function compareEnds(one: IndexedRange, other: IndexedRange): number {
  return (
    Number(one.end?.length === 0) - Number(other.end?.length === 0) ||
    compareBytes(one.end ?? one.key, other.end ?? other.key) ||
    Number(one.end === undefined) - Number(other.end === undefined)
  );
}

function compareRanges(one: IndexedRange, other: IndexedRange): number {
  return compareBytes(one.key, other.key) || compareEnds(one, other);
}

function withChild<Item>(node: Node<Item>, side: "left" | "right", child: Node<Item> | undefined): Node<Item> {
  node[side] = child;
  node.furthest = node.range;
  for (const below of [node.left, node.right])
    if (below !== undefined && compareEnds(below.furthest, node.furthest) > 0) node.furthest = below.furthest;
  return node;
}

function join<Item>(left: Node<Item> | undefined, right: Node<Item> | undefined): Node<Item> | undefined {
  if (left === undefined || right === undefined) return left ?? right;
  return left.priority > right.priority
    ? withChild(left, "right", join(left.right, right))
    : withChild(right, "left", join(left, right.left));
}

function without<Item>(node: Node<Item> | undefined, range: IndexedRange, item: Item): Node<Item> | undefined {
  if (node === undefined) return undefined;
  const order = compareRanges(range, node.range);
  const side = order < 0 ? "left" : "right";
  if (order !== 0) return withChild(node, side, without(node[side], range, item));
  node.items.delete(item);
  return node.items.size > 0 ? node : join(node.left, node.right);
}

function search<Item>(root: Node<Item> | undefined, range: IndexedRange, found: Set<ReadonlySet<Item>>): void {
  for (let node = root; node !== undefined && endsAfter(node.furthest, range.key); node = node.right) {
    search(node.left, range, found);
    if (!endsAfter(range, node.range.key)) return;
    if (endsAfter(node.range, range.key)) found.add(node.items);
  }
}

/** Finds items by their ranges of keys, without looking at the others: an interval tree, balanced as a treap. */
export class RangeIndex<Item> {
  #root: Node<Item> | undefined;
  #priority = 1;

  /** Keeps `range`, which must not change. */
  add(range: IndexedRange, item: Item): void {
    this.#root = this.#insert(this.#root, range, item);
  }

  delete(range: IndexedRange, item: Item): void {
    this.#root = without(this.#root, range, item);
  }

  /** The items that share a key with any of `ranges`, once for each range that they were added with. */
  overlapping(ranges: Iterable<IndexedRange>): readonly Item[] {
    const found = new Set<ReadonlySet<Item>>();
    for (const range of ranges) search(this.#root, range, found);
    const items: Item[] = [];
    for (const group of found) for (const item of group) items.push(item);
    return items;
  }

  #insert(node: Node<Item> | undefined, range: IndexedRange, item: Item): Node<Item> {
    if (node === undefined) {
      // Lehmer's generator: a simulation must get the same tree in every run.
      this.#priority = (this.#priority * 48_271) % 2_147_483_647;
      const items = new Set([item]);
      return { range, items, priority: this.#priority, furthest: range, left: undefined, right: undefined };
    }
    const order = compareRanges(range, node.range);
    if (order === 0) {
      node.items.add(item);
      return node;
    }
    const side = order < 0 ? "left" : "right";
    const child = this.#insert(node[side], range, item);
    if (child.priority <= node.priority) return withChild(node, side, child);
    const opposite = order < 0 ? "right" : "left";
    return withChild(child, opposite, withChild(node, side, child[opposite]));
  }
}
