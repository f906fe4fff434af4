import { writeUint32 } from "@revoada/utils";
import { headBytes, keyHeadBytes, type TreeNode } from "./node.ts";

const firstBytes = 8_192;

/** Builds one node in its stored encoding. */
export class NodeDraft {
  /** Number of leaf records in this subtree. */
  count = 0;
  #records: Uint8Array = new Uint8Array(firstBytes);
  #used = 0;
  /** Where each record ends, counted from the beginning of the first one. */
  readonly #ends: number[] = [];
  #size = 0;

  /** Number of records. */
  get size(): number {
    return this.#size;
  }

  /** Stored size in bytes. */
  get length(): number {
    return headBytes + 4 * this.#size + this.#used;
  }

  add(key: Uint8Array, value: Uint8Array, count: number): void {
    const keyAt = this.#used + keyHeadBytes;
    const valueAt = keyAt + key.length;
    const end = valueAt + value.length;
    this.#reserve(end);
    this.#records[this.#used] = key.length >>> 8;
    this.#records[this.#used + 1] = key.length;
    this.#records.set(key, keyAt);
    this.#records.set(value, valueAt);
    this.#ends[this.#size++] = end;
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
      this.#ends[this.#size++] = node.startAt(index + 1) + moved;
      this.count += node.countAt(index);
    }
    this.#used = end;
  }

  /** A copy of the lowest key. */
  firstKey(): Uint8Array {
    const keyAt = keyHeadBytes;
    return this.#records.slice(keyAt, keyAt + this.#firstKeyLength);
  }

  /** The value of the first record: a view that the next change may alter. */
  firstValue(): Uint8Array {
    const valueAt = keyHeadBytes + this.#firstKeyLength;
    return this.#records.subarray(valueAt, this.#ends[0]);
  }

  /** Writes the node to `target`, which is as long as `length` says. */
  writeTo(target: Uint8Array, level: number): void {
    const size = this.#size;
    const recordsAt = headBytes + 4 * size;
    writeUint32(target, 0, level * 0x100_0000 + size);
    for (let index = 0; index < size; index++)
      writeUint32(target, headBytes + 4 * index, recordsAt + (this.#ends[index] as number));
    target.set(this.#records.subarray(0, this.#used), recordsAt);
  }

  clear(): void {
    this.count = 0;
    this.#used = 0;
    this.#size = 0;
  }

  get #firstKeyLength(): number {
    return ((this.#records[0] as number) << 8) | (this.#records[1] as number);
  }

  #reserve(length: number): void {
    if (length <= this.#records.length) return;
    const larger = new Uint8Array(Math.max(length, 2 * this.#records.length));
    larger.set(this.#records);
    this.#records = larger;
  }
}
