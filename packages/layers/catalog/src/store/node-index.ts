/** Bounds the work for keys that were chosen to collide. Random keys practically never need this many. */
const maxProbes = 128;

/** A hash table from 32-bit hashes to the nodes of a memtable, with linear probing. Node 0 marks a free slot. */
export class NodeIndex {
  /** False once a node has found no slot. A miss then proves nothing. */
  isComplete = true;
  /** Pairs of hash and node. */
  #slots: Int32Array;
  /** Turns a hash into a slot. */
  #shift: number;
  #size = 0;

  constructor(expectedNodes: number) {
    this.#shift = Math.clz32(Math.max(2 * expectedNodes, 256));
    this.#slots = new Int32Array(2 << (32 - this.#shift));
  }

  /** The first slot with this hash, or the first after slot `after`. -1 if there is none. */
  find(hash: number, after?: number): number {
    const slots = this.#slots;
    const mask = (slots.length >> 1) - 1;
    const home = hash >>> this.#shift;
    for (let probe = after === undefined ? 0 : ((after - home) & mask) + 1; probe < maxProbes; probe++) {
      const slot = (home + probe) & mask;
      if (slots[2 * slot + 1] === 0) break;
      if (slots[2 * slot] === hash) return slot;
    }
    return -1;
  }

  nodeAt(slot: number): number {
    return this.#slots[2 * slot + 1] as number;
  }

  add(hash: number, node: number): void {
    if (4 * ++this.#size > this.#slots.length) this.#grow();
    this.#place(hash, node);
  }

  #place(hash: number, node: number): void {
    const slots = this.#slots;
    const mask = (slots.length >> 1) - 1;
    for (let probe = 0; probe < maxProbes; probe++) {
      const slot = ((hash >>> this.#shift) + probe) & mask;
      if (slots[2 * slot + 1] !== 0) continue;
      slots[2 * slot] = hash;
      slots[2 * slot + 1] = node;
      return;
    }
    this.isComplete = false;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    this.#shift -= 1;
    for (let at = 0; at < old.length; at += 2)
      if (old[at + 1] !== 0) this.#place(old[at] as number, old[at + 1] as number);
  }
}
