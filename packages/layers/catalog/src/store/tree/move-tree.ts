import { NodeDraft } from "./node-draft.ts";
import { encodeRef, type NodeRef } from "./node.ts";
import type { TreeRoot } from "./read-tree.ts";
import type { NodeSpace } from "./update-tree.ts";

interface MovingSpace extends NodeSpace {
  /** Copies a node to the first free space before it, and releases the original. Returns `ref` itself if it fits nowhere. */
  move(ref: NodeRef): NodeRef;
}

/** Moves the nodes that reach beyond the offset `end` towards the start of the file. Returns the same reference if nothing has moved. */
export function moveTree(space: MovingSpace, { level, ref }: TreeRoot, end: number): NodeRef {
  if (level > 0) {
    const branch = space.read(ref, level);
    const children = Array.from({ length: branch.count }, (_, index) => branch.refAt(index));
    const moved = children.map((child) => moveTree(space, { level: level - 1, ref: child }, end));
    if (moved.some((child, index) => child !== children[index])) {
      const draft = new NodeDraft();
      for (const [index, child] of moved.entries()) draft.add(branch.keyAt(index), encodeRef(child), child.count);
      space.release(ref);
      return space.write(draft, level);
    }
  }
  return ref.at + ref.length > end ? space.move(ref) : ref;
}
