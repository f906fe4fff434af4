import { compareBytes } from "@revoada/utils";
import { extendMask, isMaskable, isMasked } from "./deletion-mask.ts";
import { NodeDraft } from "./node-draft.ts";
import { decodeRef, encodeRef, type NodeRef, type TreeNode } from "./node.ts";
import type { TreeRoot } from "./read-tree.ts";

/** Node storage for an update. Existing nodes are never modified. */
export interface NodeSpace {
  /** True if deleted records may be masked in the reference to their leaf. */
  readonly allowsMasks: boolean;
  /** A leaf is valid only until the next read. */
  read(ref: NodeRef, level: number): TreeNode;
  /** Writes a node to free space. */
  write(node: NodeDraft, level: number): NodeRef;
  /** Marks a node as obsolete. */
  release(ref: NodeRef): void;
}

/** A record to be put, or to be removed where the value is null. */
export interface TreeChange {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/** The changes of one tree, in key order. Each is valid only until the next is read. */
export interface TreeChanges {
  readonly tree: string;
  /** True if the tree is emptied first. */
  readonly cleared: boolean;
  readonly changes: Iterable<TreeChange>;
}

/** Target size of a leaf. A larger record gets its own leaf. */
const leafBytes = 4_096;
/** Larger than leaves, to keep the tree shallow. */
const branchBytes = 8_192;
/** Smaller nodes are merged with their successor if both fit into one. */
const smallestBytes = leafBytes / 4;

const fullBytes = (level: number): number => (level === 0 ? leafBytes : branchBytes);

/** Builds a tree from records and whole subtrees, given in key order. */
class TreeBuilder {
  readonly #space: NodeSpace;
  /** The node that is being filled, by level. */
  readonly #open: NodeDraft[] = [];

  constructor(space: NodeSpace) {
    this.#space = space;
  }

  add(level: number, key: Uint8Array, value: Uint8Array, count: number): void {
    const open = this.#level(level);
    if (open.size > 0 && open.length + key.length + value.length > fullBytes(level)) this.#close(level);
    open.add(key, value, count);
  }

  /** Copies the records `[from, to)` of a stored node. */
  addRecords(level: number, node: TreeNode, from: number, to: number): void {
    const open = this.#level(level);
    for (let index = from; index < to;) {
      const room = fullBytes(level) - open.length;
      const start = node.startAt(index);
      let end = to;
      while (end > index && node.startAt(end) - start + 4 * (end - 1 - index) > room) end -= 1;
      if (end === index && open.size > 0) this.#close(level);
      else {
        end = Math.max(end, index + 1);
        open.addRecords(node, index, end);
        index = end;
      }
    }
  }

  /** Reuses the children `[from, to)` of a branch. `level` is that of the children. */
  addSubtrees(level: number, branch: TreeNode, from: number, to: number): void {
    let index = from;
    while (index < to && this.#isOpen(level)) this.#addSubtree(level, branch, index++);
    this.addRecords(level + 1, branch, index, to);
  }

  /** Reuses a leaf whose keys are not below `key`. */
  addLeaf(key: Uint8Array, ref: NodeRef): void {
    this.#close(0);
    this.add(1, key, encodeRef(ref), ref.count);
  }

  /** True if the open leaf is too small to be written without the records of the next one. */
  get needsRecords(): boolean {
    const open = this.#level(0);
    return open.size > 0 && open.length < smallestBytes;
  }

  /** Writes the open nodes and returns the root, or undefined for an empty tree. */
  finish(): TreeRoot | undefined {
    for (let level = 0; level < this.#open.length; level++) {
      const open = this.#level(level);
      if (open.size === 0) continue;
      const isTop = this.#open.slice(level + 1).every((above) => above.size === 0);
      if (isTop && level > 0 && open.size === 1) return { level: level - 1, ref: decodeRef(open.firstValue()) };
      this.#close(level);
    }
    return undefined;
  }

  /** Reuses a subtree, unless it must be merged with a small predecessor. */
  #addSubtree(level: number, branch: TreeNode, index: number): void {
    const ref = branch.refAt(index);
    const open = this.#open.slice(0, level + 1);
    // A merge that overflows would leave another small node, and so rewrite every full node to the right.
    const fits = this.#level(level).length + ref.length <= fullBytes(level);
    const isJoined = fits && open.some(({ size, length }) => size > 0 && length < smallestBytes);
    if (isJoined) {
      const node = this.#space.read(ref, level);
      this.#space.release(ref);
      if (level === 0) this.addRecords(0, node, 0, node.count);
      else this.addSubtrees(level - 1, node, 0, node.count);
      return;
    }
    for (const below of open.keys()) this.#close(below);
    this.addRecords(level + 1, branch, index, index + 1);
  }

  /** True if records wait at this level or below it. */
  #isOpen(level: number): boolean {
    for (let below = 0; below <= level; below++) if (this.#level(below).size > 0) return true;
    return false;
  }

  #close(level: number): void {
    const open = this.#level(level);
    if (open.size === 0) return;
    const key = open.firstKey();
    const ref = this.#space.write(open, level);
    open.clear();
    this.add(level + 1, key, encodeRef(ref), ref.count);
  }

  #level(level: number): NodeDraft {
    while (this.#open.length <= level) this.#open.push(new NodeDraft());
    return this.#open[level] as NodeDraft;
  }
}

/** Applies sorted changes in one pass, writing each affected node once. */
class TreeUpdate {
  readonly #space: NodeSpace;
  readonly #builder: TreeBuilder;
  readonly #changes: Iterator<TreeChange>;
  #next: TreeChange | undefined;
  /** See {@link retained}. */
  lastNode: TreeNode | undefined;

  constructor(space: NodeSpace, changes: Iterable<TreeChange>) {
    this.#space = space;
    this.#builder = new TreeBuilder(space);
    this.#changes = changes[Symbol.iterator]();
    this.#advance();
  }

  run(root: TreeRoot | undefined): TreeRoot | undefined {
    if (root !== undefined) this.#visit(root.level, root.ref, undefined);
    while (this.#next !== undefined) this.#put(this.#next);
    return this.#builder.finish();
  }

  #advance(): void {
    const step = this.#changes.next();
    this.#next = step.done === true ? undefined : step.value;
  }

  #isBelow(end: Uint8Array | undefined): boolean {
    return this.#next !== undefined && (end === undefined || compareBytes(this.#next.key, end) < 0);
  }

  /** `end`: above every key that the node may hold. */
  #visit(level: number, ref: NodeRef, end: Uint8Array | undefined): void {
    const node = this.#space.read(ref, level);
    this.lastNode = node;
    if (level === 0 && this.#space.allowsMasks && isMaskable(ref.mask, ref.count))
      return this.#maskOrMerge(node, ref, end);
    this.#space.release(ref);
    if (level === 0) return this.#merge(node, 0, end);
    for (let index = 0; index < node.count;) {
      const touched = this.#isBelow(end) ? node.childIndex((this.#next as TreeChange).key) : node.count;
      this.#builder.addSubtrees(level - 1, node, index, touched);
      if (touched < node.count) {
        const childEnd = touched + 1 < node.count ? node.keyAt(touched + 1) : end;
        this.#visit(level - 1, node.refAt(touched), childEnd);
      }
      index = touched + 1;
    }
  }

  /** Keeps a leaf that only loses records, as long as half of its bytes are in use. */
  #maskOrMerge(leaf: TreeNode, ref: NodeRef, end: Uint8Array | undefined): void {
    let { count } = leaf;
    let usedBytes = leaf.startAt(count);
    let deleted = 0;
    let index = 0;
    for (; this.#next?.value === null && this.#isBelow(end); this.#advance()) {
      const { key } = this.#next;
      if (index < leaf.count && leaf.compareKey(index, key) < 0) index = leaf.lowerBound(key, index + 1);
      if (index === leaf.count || leaf.compareKey(index, key) !== 0) continue;
      usedBytes -= leaf.startAt(index + 1) - leaf.startAt(index);
      deleted |= 1 << index++;
      count -= 1;
    }
    if (count > 0 && 2 * usedBytes >= ref.length && !this.#isBelow(end) && !this.#builder.needsRecords)
      return this.#builder.addLeaf(leaf.keyAt(0), { ...ref, count, mask: extendMask(ref.mask, deleted) });
    this.#space.release(ref);
    for (let at = 0; at < index; at++) if (!isMasked(deleted, at)) this.#builder.addRecords(0, leaf, at, at + 1);
    this.#merge(leaf, index, end);
  }

  /** Merges the changes below `end` with the records of a leaf from `from` on. */
  #merge(node: TreeNode, from: number, end: Uint8Array | undefined): void {
    let index = from;
    while (this.#isBelow(end)) {
      const change = this.#next as TreeChange;
      // New versions of a key are adjacent, and so are the records that a compaction deletes.
      let order = index === node.count ? 1 : node.compareKey(index, change.key);
      if (order < 0) {
        const at = node.lowerBound(change.key, index + 1);
        this.#builder.addRecords(0, node, index, at);
        index = at;
        order = at === node.count ? 1 : node.compareKey(at, change.key);
      }
      if (order === 0) index++;
      this.#put(change);
    }
    this.#builder.addRecords(0, node, index, node.count);
  }

  #put({ key, value }: TreeChange): void {
    if (value !== null) this.#builder.add(0, key, value, 1);
    this.#advance();
  }
}

/**
 * V8 discards optimized code once no instance is left of a class that it uses, and compiling the merge again costs more than many flushes. The last
 * update keeps one instance of each alive.
 */
const retained: { update?: TreeUpdate } = {};

/** Returns the root after the changes, or undefined if the tree is empty. Unchanged nodes are shared. */
export function updateTree(
  space: NodeSpace,
  root: TreeRoot | undefined,
  changes: Iterable<TreeChange>,
): TreeRoot | undefined {
  retained.update = new TreeUpdate(space, changes);
  return retained.update.run(root);
}

/** Releases every node of a tree. Leaves are not read for that. */
export function releaseTree(space: Pick<NodeSpace, "read" | "release">, root: TreeRoot): void {
  if (root.level > 0) {
    const node = space.read(root.ref, root.level);
    for (let index = 0; index < node.count; index++)
      releaseTree(space, { level: root.level - 1, ref: node.refAt(index) });
  }
  space.release(root.ref);
}
