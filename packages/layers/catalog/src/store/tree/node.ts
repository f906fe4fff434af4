import { crc32 } from "node:zlib";
import { readUint32, writeUint32 } from "@revoada/utils";

/*
 * The nodes of a stored tree. The main thread and the writing thread both load this file: it imports nothing of other packages.
 *
 * A node is its level (1 byte) and the number of its records (3 bytes), the end of each record (4 bytes each), then the records: length of the key
 * (2 bytes), key, value. Numbers are big endian. Level 0 holds what was put; the values of higher levels are references to nodes of the level below.
 */

/** A node is unreadable or fails its checksum. */
export class DamagedNodeError extends Error {}

export interface NodeRef {
  /** File offset. */
  readonly at: number;
  readonly length: number;
  /** The generation that wrote it. Later generations reuse offsets. */
  readonly born: number;
  /** CRC-32 of its bytes. */
  readonly check: number;
  /** Number of leaf records in this subtree, without masked ones. */
  readonly count: number;
  /** The deleted records of a leaf: see `deletion-mask.ts`. Stored only if it is not 0. */
  readonly mask: number;
}

export interface NodeRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export const headBytes = 4;
export const keyHeadBytes = 2;
export const refBytes = 26;
const maskedRefBytes = refBytes + 4;
const refCountAt = 14;

export function encodeRef({ at, length, check, count, born, mask }: NodeRef): Uint8Array {
  const bytes = new Uint8Array(mask === 0 ? refBytes : maskedRefBytes);
  writeUint48(bytes, 0, at);
  writeUint32(bytes, 6, length);
  writeUint32(bytes, 10, check);
  writeUint48(bytes, refCountAt, count);
  writeUint48(bytes, 20, born);
  if (mask !== 0) writeUint32(bytes, refBytes, mask);
  return bytes;
}

function writeUint48(bytes: Uint8Array, offset: number, value: number): void {
  writeUint32(bytes, offset, Math.floor(value / 0x1_0000));
  bytes[offset + 4] = value >>> 8;
  bytes[offset + 5] = value;
}

export function decodeRef(value: Uint8Array): NodeRef {
  if (value.length !== refBytes && value.length !== maskedRefBytes)
    throw new DamagedNodeError("a node reference has the wrong length");
  return readRef(value, 0, value.length);
}

function readRef(bytes: Uint8Array, offset: number, end: number): NodeRef {
  return {
    at: readUint48(bytes, offset),
    length: readUint32(bytes, offset + 6),
    check: readUint32(bytes, offset + 10),
    count: readUint48(bytes, offset + refCountAt),
    born: readUint48(bytes, offset + 20),
    mask: end - offset === refBytes ? 0 : readUint32(bytes, offset + refBytes),
  };
}

function readUint48(bytes: Uint8Array, offset: number): number {
  return readUint32(bytes, offset) * 0x1_0000 + (((bytes[offset + 4] as number) << 8) | (bytes[offset + 5] as number));
}

export function checksumOf(bytes: Uint8Array): number {
  return crc32(bytes);
}

/** A branch that is searched this often abbreviates its keys. */
const searchesBeforeAbbreviating = 8;
/** As many as a number holds exactly. */
const abbreviatedBytes = 6;

/** The bytes `[start, end)` as a number, cut off or padded with zeros. A lower number means a lower key. */
function abbreviate(bytes: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < start + abbreviatedBytes; at++)
    value = value * 256 + (at < end ? (bytes[at] as number) : 0);
  return value;
}

/** A node as it is stored. Keys and values are views into its bytes. */
export class TreeNode {
  readonly level: number;
  readonly count: number;
  readonly #bytes: Uint8Array;
  readonly #first: number;
  #searches = 0;
  /** The length of the prefix that all keys but the first share. */
  #prefixBytes = 0;
  /** The bytes that follow this prefix in each key. A search in them touches few cache lines, as with PostgreSQL's abbreviated keys. */
  #abbreviations: readonly number[] | undefined;

  /** `bytes` must have been verified. */
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.level = bytes[0] as number;
    this.count = readUint32(bytes, 0) & 0xff_ffff;
    this.#first = headBytes + 4 * this.count;
  }

  get length(): number {
    return this.#bytes.length;
  }

  /** The memory that a cache must allow for it, which includes a branch's abbreviated keys. */
  get heldBytes(): number {
    return this.#bytes.length + (this.level === 0 ? 0 : Float64Array.BYTES_PER_ELEMENT * this.count);
  }

  keyAt(index: number): Uint8Array {
    const start = this.startAt(index);
    return this.#bytes.subarray(start + keyHeadBytes, start + keyHeadBytes + this.#keyLength(start));
  }

  valueAt(index: number): Uint8Array {
    return this.#bytes.subarray(this.#valueStart(index), this.startAt(index + 1));
  }

  refAt(index: number): NodeRef {
    return readRef(this.#bytes, this.#valueStart(index), this.startAt(index + 1));
  }

  /** Number of leaf records under a record. */
  countAt(index: number): number {
    return this.level === 0 ? 1 : readUint48(this.#bytes, this.#valueStart(index) + refCountAt);
  }

  /** Copies the stored bytes of the records `[from, to)`. */
  copyRecords(target: Uint8Array, at: number, from: number, to: number): void {
    target.set(this.#bytes.subarray(this.startAt(from), this.startAt(to)), at);
  }

  /** The first record whose key is not below `key`; `count` where there is none. */
  lowerBound(key: Uint8Array, from = 0): number {
    let low = from;
    let high = this.count;
    // A prefix that the key shares with both bounds of the search is shared by all keys in between.
    let matchedBelow = 0;
    let matchedAbove = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const order = this.compareKey(middle, key, Math.min(matchedBelow, matchedAbove));
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
        matchedBelow = -order - 1;
      } else {
        high = middle;
        matchedAbove = order - 1;
      }
    }
    return low;
  }

  /** The child in which `key` is or would be: the keys of a branch are lower bounds of their children. */
  childIndex(key: Uint8Array): number {
    if (this.count > 2 && ++this.#searches === searchesBeforeAbbreviating) this.#abbreviateKeys();
    if (this.#abbreviations !== undefined) return this.#searchAbbreviations(this.#abbreviations, key);
    const index = this.lowerBound(key);
    return index < this.count && this.compareKey(index, key) === 0 ? index : Math.max(index - 1, 0);
  }

  #abbreviateKeys(): void {
    this.#prefixBytes = -this.compareKey(1, this.keyAt(this.count - 1)) - 1;
    const abbreviations: number[] = [];
    for (let index = 0; index < this.count; index++) {
      const start = this.startAt(index) + keyHeadBytes;
      abbreviations.push(abbreviate(this.#bytes, start + this.#prefixBytes, this.#valueStart(index)));
    }
    this.#abbreviations = abbreviations;
  }

  #searchAbbreviations(abbreviations: readonly number[], key: Uint8Array): number {
    const order = this.compareKey(1, key);
    if (order >= 0) return order === 0 ? 1 : 0;
    // The key is above the common prefix.
    if (-order <= this.#prefixBytes) return this.count - 1;
    const wanted = abbreviate(key, this.#prefixBytes, key.length);
    let low = 2;
    let high = this.count;
    // As in `lowerBound`. The keys of a root span many kinds, so most abbreviations in it are equal.
    let matchedBelow = -order - 1;
    let matchedAbove = this.#prefixBytes;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const found = abbreviations[middle] as number;
      if (found < wanted) low = middle + 1;
      else if (found > wanted) high = middle;
      else {
        const tie = this.compareKey(middle, key, Math.min(matchedBelow, matchedAbove));
        if (tie === 0) return middle;
        if (tie < 0) [low, matchedBelow] = [middle + 1, -tie - 1];
        else [high, matchedAbove] = [middle, tie - 1];
      }
    }
    return low - 1;
  }

  /** The sign is the order of the record to `key`, and the magnitude one more than their common prefix. Skips `equalBytes` that are known to match. */
  compareKey(index: number, key: Uint8Array, equalBytes = 0): number {
    const bytes = this.#bytes;
    const start = this.startAt(index);
    const keyLength = this.#keyLength(start);
    const from = start + keyHeadBytes;
    const shared = Math.min(keyLength, key.length);
    for (let at = equalBytes; at < shared; at++) {
      const difference = (bytes[from + at] as number) - (key[at] as number);
      if (difference !== 0) return difference < 0 ? -at - 1 : at + 1;
    }
    return Math.sign(keyLength - key.length) * (shared + 1);
  }

  /** Where a record begins, and the one before it ends. */
  startAt(index: number): number {
    if (index === 0) return this.#first;
    const bytes = this.#bytes;
    const at = headBytes + 4 * (index - 1);
    return (
      ((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)
    );
  }

  #valueStart(index: number): number {
    const start = this.startAt(index);
    return start + keyHeadBytes + this.#keyLength(start);
  }

  #keyLength(start: number): number {
    return ((this.#bytes[start] as number) << 8) | (this.#bytes[start + 1] as number);
  }
}
