import type { NodeFile } from "./node-file.ts";
import { type NodeRef, TreeNode } from "./node.ts";

const slotBits = 12;

/** Caches the leaves of point lookups in a ring buffer, so that a miss allocates nothing that the garbage collector has to free. */
export class LeafCache {
  readonly #nodes: NodeFile;
  readonly #capacity: number;
  #ring: Uint8Array | undefined;
  /** Bytes written to the ring so far. */
  #written = 0;
  /** A direct-mapped index with four numbers per slot: file offset, generation, mask, and the value of `#written` when the leaf was read. */
  readonly #slots = new Float64Array(4 << slotBits);
  /** Nothing has overwritten the leaf that was read last. */
  #last: { readonly ref: NodeRef; readonly leaf: TreeNode } | undefined;

  constructor(nodes: NodeFile, capacity: number) {
    this.#nodes = nodes;
    this.#capacity = capacity;
  }

  /** The leaf is valid only until the next call. */
  read(ref: NodeRef): TreeNode {
    if (this.#last?.ref !== ref) {
      // A read that fails may overwrite it.
      this.#last = undefined;
      this.#last = { ref, leaf: this.#find(ref) };
    }
    return this.#last.leaf;
  }

  #find(ref: NodeRef): TreeNode {
    const capacity = this.#capacity;
    if (ref.length > capacity) return this.#nodes.readUncached(ref);
    const slots = this.#slots;
    const slot = 4 * (Math.imul(ref.at / 512, 0x9e37_79b1) >>> (32 - slotBits));
    const position = slots[slot + 3] as number;
    const isSame = slots[slot] === ref.at && slots[slot + 1] === ref.born && slots[slot + 2] === ref.mask;
    if (isSame && this.#written - position <= capacity) return new TreeNode(this.#bytesAt(position, ref.length));
    const room = capacity - (this.#written % capacity);
    const start = this.#written + (ref.length > room ? room : 0);
    // Advances first, because a read that fails has overwritten older leaves too.
    this.#written = start + ref.length;
    const leaf = this.#nodes.readUncached(ref, this.#bytesAt(start, ref.length));
    slots[slot] = ref.at;
    slots[slot + 1] = ref.born;
    slots[slot + 2] = ref.mask;
    slots[slot + 3] = start;
    return leaf;
  }

  /** Continues at the start of the ring, so that a small working set touches only its first pages. */
  rewind(): void {
    this.#written = Math.ceil(this.#written / this.#capacity) * this.#capacity;
  }

  /** Drops all leaves and the ring. */
  clear(): void {
    this.rewind();
    this.#written += this.#capacity;
    this.#ring = undefined;
    this.#last = undefined;
  }

  #bytesAt(position: number, length: number): Uint8Array {
    const start = position % this.#capacity;
    return (this.#ring ??= new Uint8Array(this.#capacity)).subarray(start, start + length);
  }
}
