import { compareBytes } from "../../core/bytes.ts";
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

/** Yields records in ascending or descending key order. */
export function* walkRecords(
  nodes: NodeFile,
  root: TreeRoot | undefined,
  bounds: KeyBounds,
  reverse: boolean,
): Generator<NodeRecord, void, undefined> {
  if (root === undefined) return;
  yield* reverse ? walkBack(nodes, nodes.read(root.ref), bounds) : walkForward(nodes, nodes.read(root.ref), bounds);
}

function* walkForward(
  nodes: NodeFile,
  node: TreeNode,
  { start, end }: KeyBounds,
): Generator<NodeRecord, void, undefined> {
  const isLeaf = node.level === 0;
  let index = start === undefined ? 0 : isLeaf ? node.lowerBound(start) : node.childIndex(start);
  for (let isFirst = true; index < node.count; index++, isFirst = false) {
    const key = node.keyAt(index);
    if (end !== undefined && (isLeaf || !isFirst) && compareBytes(key, end) >= 0) return;
    if (isLeaf) yield { key, value: node.valueAt(index) };
    else {
      // Only the leaf that a seek finds is cached. The others would evict branches, and outlive the young generation.
      const isScanned = node.level === 1 && !(isFirst && start !== undefined);
      const child = isScanned ? nodes.readScanned(node.refAt(index)) : nodes.read(node.refAt(index));
      yield* walkForward(nodes, child, isFirst ? { start, end } : { end });
    }
  }
}

function* walkBack(nodes: NodeFile, node: TreeNode, { start, end }: KeyBounds): Generator<NodeRecord, void, undefined> {
  const isLeaf = node.level === 0;
  const below = end === undefined ? node.count : node.lowerBound(end);
  // The first child may hold keys below its bound.
  for (let index = Math.max(below - 1, isLeaf ? -1 : 0); index >= 0; index--) {
    const key = node.keyAt(index);
    if (isLeaf) {
      if (start !== undefined && compareBytes(key, start) < 0) return;
      yield { key, value: node.valueAt(index) };
      continue;
    }
    yield* walkBack(nodes, nodes.read(node.refAt(index)), { start, end });
    if (start !== undefined && compareBytes(key, start) <= 0) return;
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
