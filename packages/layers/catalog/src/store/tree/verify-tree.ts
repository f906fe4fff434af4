import type { NodeFile } from "./node-file.ts";
import type { TreeRoot } from "./read-tree.ts";

/** A step ends after this many bytes, or with the last leaf of a branch. */
const stepBytes = 1_048_576;
/** Leaves up to this size are read into a reused buffer. */
const scratchBytes = 16_384;

/**
 * Verifies the nodes that a tree still has of `generation`, and yields the bytes read in each step.
 *
 * Each step descends from the current root, so the tree may change in between and no generation has to be held.
 */
export function* verifyTree(
  nodes: NodeFile,
  currentRoot: () => TreeRoot | undefined,
  generation: number,
): Generator<number, void, undefined> {
  const room = new Uint8Array(scratchBytes);
  for (let from: Uint8Array | undefined = new Uint8Array(0); from !== undefined;) {
    const root = currentRoot();
    if (root === undefined) return;
    let branch = nodes.readUncached(root.ref);
    if (root.level === 0) return yield root.ref.length;
    let next: Uint8Array | undefined;
    while (branch.level > 1) {
      const child = branch.childIndex(from);
      if (child + 1 < branch.count) next = branch.keyAt(child + 1);
      branch = nodes.readUncached(branch.refAt(child));
    }
    let bytes = branch.length;
    let index = branch.childIndex(from);
    for (; index < branch.count && bytes < stepBytes; index++) {
      const leaf = branch.refAt(index);
      if (leaf.born <= generation) bytes += nodes.readUncached(leaf, room).length;
    }
    from = index < branch.count ? branch.keyAt(index) : next;
    yield bytes;
  }
}
