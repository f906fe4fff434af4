import { headBytes, keyHeadBytes, type TreeNode } from "./node.ts";

const firstBytes = 8_192;

/** Builds one node in its stored encoding. */
export class NodeDraft {
  /** Number of leaf records in this subtree. */
  count = 0;
  #records: Buffer = Buffer.allocUnsafeSlow(firstBytes);
  #used = 0;
  /** Where each record ends, counted from the beginning of the first one. */
  #ends: number[] = [];

  /** Number of records. */
  get size(): number {
    return this.#ends.length;
  }

  /** Stored size in bytes. */
  get length(): number {
    return headBytes + 4 * this.#ends.length + this.#used;
  }

  add(key: Uint8Array, value: Uint8Array, count: number): void {
    const keyAt = this.#used + keyHeadBytes;
    const valueAt = keyAt + key.length;
    const end = valueAt + value.length;
    this.#reserve(end);
    this.#records.writeUInt16BE(key.length, this.#used);
    this.#records.set(key, keyAt);
    this.#records.set(value, valueAt);
    this.#ends.push(end);
    this.#used = end;
    this.count += count;
  }

  /** Copies the records `[from, to)` of a stored node. */
  addRecords(node: TreeNode, from: number, to: number): void {
    if (from >= to) return;
    const start = node.startAt(from);
    const moved = this.#used - start;
    const end = node.startAt(to) + moved;
    this.#reserve(end);
    node.copyRecords(this.#records, this.#used, from, to);
    for (let index = from; index < to; index++) {
      this.#ends.push(node.startAt(index + 1) + moved);
      this.count += node.countAt(index);
    }
    this.#used = end;
  }

  /** A copy of the lowest key. */
  firstKey(): Buffer {
    const keyAt = keyHeadBytes;
    return Buffer.from(this.#records.subarray(keyAt, keyAt + this.#records.readUInt16BE(0)));
  }

  /** The value of the first record: a view that the next change may alter. */
  firstValue(): Buffer {
    const valueAt = keyHeadBytes + this.#records.readUInt16BE(0);
    return this.#records.subarray(valueAt, this.#ends[0]);
  }

  /** Writes the node to `target`, which is as long as `length` says. */
  writeTo(target: Buffer, level: number): void {
    const size = this.#ends.length;
    const recordsAt = headBytes + 4 * size;
    target.writeUInt32BE(level * 0x100_0000 + size, 0);
    for (let index = 0; index < size; index++)
      target.writeUInt32BE(recordsAt + (this.#ends[index] as number), headBytes + 4 * index);
    this.#records.copy(target, recordsAt, 0, this.#used);
  }

  clear(): void {
    this.count = 0;
    this.#used = 0;
    this.#ends = [];
  }

  #reserve(length: number): void {
    if (length <= this.#records.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.#records.length));
    this.#records.copy(larger, 0, 0, this.#used);
    this.#records = larger;
  }
}
