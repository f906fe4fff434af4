import type { StoreRange } from "@revoada/fabric";
import type { NodeFile } from "./node-file.ts";
import type { NodeRecord, NodeRef, TreeNode } from "./node.ts";

/** The root node of a tree and its height. */
export interface TreeRoot {
  readonly level: number;
  readonly ref: NodeRef;
}

export interface KeyBounds {
  /** Inclusive. */
  readonly start?: Uint8Array | undefined;
  /** Exclusive. */
  readonly end?: Uint8Array | undefined;
}

/** Leaves up to this size are scanned in one buffer. */
const scannedLeafBytes = 8_192;

/** Yields the records of a range. Each is valid only until the next is read. */
export function* walkRecords(
  nodes: NodeFile,
  root: TreeRoot | undefined,
  range: StoreRange,
): Generator<NodeRecord, void, undefined> {
  const { start, end, reverse = false, limit = Number.POSITIVE_INFINITY } = range;
  if (root === undefined || limit <= 0) return;
  let left = limit;
  const top = nodes.read(root.ref);
  for (const leaf of reverse ? leavesBack(nodes, top, range) : leavesForward({ nodes, room: undefined }, top, range)) {
    const from = start === undefined || leaf.compareKey(0, start) >= 0 ? 0 : leaf.lowerBound(start);
    const to = end === undefined || leaf.compareKey(leaf.count - 1, end) < 0 ? leaf.count : leaf.lowerBound(end);
    for (let step = 0; step < to - from; step++) {
      const index = reverse ? to - 1 - step : from + step;
      yield { key: leaf.keyAt(index), value: leaf.valueAt(index) };
      if (--left <= 0) return;
    }
  }
}

/** Yields the leaves that may hold keys within the bounds, in ascending order. */
function* leavesForward(
  scan: { readonly nodes: NodeFile; room: Uint8Array | undefined },
  node: TreeNode,
  { start, end }: KeyBounds,
): Generator<TreeNode, void, undefined> {
  if (node.level === 0) return yield node;
  const first = start === undefined ? 0 : node.childIndex(start);
  for (let index = first; index < node.count; index++) {
    if (end !== undefined && index > first && node.compareKey(index, end) >= 0) return;
    const isSought = index === first && start !== undefined;
    // Only the leaf that a seek finds is cached. The others would evict branches, and outlive the young generation.
    const ref = node.refAt(index);
    if (node.level === 1 && !isSought)
      yield scan.nodes.readUncached(ref, (scan.room ??= new Uint8Array(scannedLeafBytes)));
    else yield* leavesForward(scan, scan.nodes.read(ref), isSought ? { start, end } : { end });
  }
}

function* leavesBack(nodes: NodeFile, node: TreeNode, bounds: KeyBounds): Generator<TreeNode, void, undefined> {
  if (node.level === 0) return yield node;
  const { start, end } = bounds;
  const below = end === undefined ? node.count : node.lowerBound(end);
  // The first child may hold keys below its bound.
  for (let index = Math.max(below - 1, 0); index >= 0; index--) {
    yield* leavesBack(nodes, nodes.read(node.refAt(index)), bounds);
    if (start !== undefined && node.compareKey(index, start) <= 0) return;
  }
}

/** Counts the keys below `key`, or all keys. */
function countBelow(nodes: NodeFile, root: TreeRoot, key: Uint8Array | undefined): number {
  if (key === undefined) return root.ref.count;
  let node = nodes.read(root.ref);
  let count = 0;
  while (node.level > 0) {
    const child = node.childIndex(key);
    for (let index = 0; index < child; index++) count += node.refAt(index).count;
    node = nodes.read(node.refAt(child));
  }
  return count + node.lowerBound(key);
}

/** Counts the keys of a range in O(log n). */
export function countRecords(nodes: NodeFile, root: TreeRoot | undefined, { start, end }: KeyBounds): number {
  if (root === undefined) return 0;
  return Math.max(0, countBelow(nodes, root, end) - (start === undefined ? 0 : countBelow(nodes, root, start)));
}
