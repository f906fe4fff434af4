import type { NodeFile } from "./node-file.ts";
import type { NodeRef, TreeNode } from "./node.ts";
import type { TreeRoot } from "./read-tree.ts";

/** Point lookups in one tree. A lookup near the previous one, as in a compaction, does not descend from the root. */
export class RecordFinder {
  readonly #nodes: NodeFile;
  readonly #leaves: Pick<NodeFile, "read">;
  readonly #root: TreeRoot;
  /** The parent of the last leaf, and the leaf's index in it. */
  #branch: TreeNode | undefined;
  #index = 0;
  #leaf: NodeRef | undefined;
  /** The position in that leaf after the last record that was found. */
  #nextRecord = 0;

  constructor(nodes: NodeFile, leaves: Pick<NodeFile, "read">, root: TreeRoot) {
    this.#nodes = nodes;
    this.#leaves = leaves;
    this.#root = root;
  }

  /** The value is valid only until the next call. */
  get(key: Uint8Array): Uint8Array | undefined {
    this.#leaf = this.#nearLast(key) ?? this.#descend(key);
    const leaf = this.#leaves.read(this.#leaf);
    let index = this.#nextRecord;
    if (index >= leaf.count || leaf.compareKey(index, key) !== 0) {
      index = leaf.lowerBound(key);
      if (index === leaf.count || leaf.compareKey(index, key) !== 0) return undefined;
    }
    this.#nextRecord = index + 1;
    return leaf.valueAt(index);
  }

  /** The last leaf or the next one, if its range includes `key`. */
  #nearLast(key: Uint8Array): NodeRef | undefined {
    const branch = this.#branch;
    if (branch === undefined || branch.compareKey(this.#index, key) > 0) return undefined;
    const end = Math.min(this.#index + 3, branch.count);
    for (let next = this.#index + 1; next < end; next++) {
      if (branch.compareKey(next, key) <= 0) continue;
      if (next - 1 === this.#index) return this.#leaf;
      this.#index = next - 1;
      return branch.refAt(this.#index);
    }
    return undefined;
  }

  #descend(key: Uint8Array): NodeRef {
    let { ref } = this.#root;
    for (let { level } = this.#root; level > 0; level--) {
      const branch = this.#nodes.read(ref);
      const index = branch.childIndex(key);
      ref = branch.refAt(index);
      if (level > 1) continue;
      this.#branch = branch;
      this.#index = index;
    }
    return ref;
  }
}
