/*
 * The writer thread loads this file too, so it imports nothing of other packages.
 *
 * The arena is addressed in 32-bit words, and address 0 means "none". Its buffer may be a reused one, which is not zeroed.
 *   node     key (zero-padded, before the address), newest version, key length, next node on each level
 *   head     like a node without a key, then the last node and the finger on each level, then the free part of its chunk, then its live sizes,
 *            then its first appended node
 *   version  previous version, value length or -1 for a deletion, value
 */
import type { SortedEntry, SortedRange } from "../core/sorted-map.ts";
import type { BufferPool } from "./buffer-pool.ts";
import type { Layer, LayerTree } from "./layer.ts";
import { NodeIndex } from "./node-index.ts";
import type { TreeChange, TreeChanges } from "./tree/update-tree.ts";
import { WordReader } from "./word-reader.ts";

const keyLengthAt = 1;
const nextAt = 2;
const valueLengthAt = 1;
const valueAt = 2;
const deleted = -1;
/** Each level links a quarter of the nodes of the level below. */
const levels = 9;
const lastAt = nextAt + levels;
/** The path to the last node that was inserted before others. Compaction and the journal insert keys in ascending order. */
const fingerAt = lastAt + levels;
const chunkAt = fingerAt + levels;
/** The words of a list's nodes and newest versions. Only an estimate after a rollback. */
const liveAt = chunkAt + 2;
/** The part of those words that holds values. */
const liveValuesAt = liveAt + 1;
/** The first node that `append` has left out of the hash index. Higher keys may be missing from it too. */
const appendedAt = liveValuesAt + 1;
const headWords = appendedAt + 1;
/** The nodes of a list are allocated from chunks of this size, apart from the values, so that a search touches few cache lines. */
const chunkWords = 1_024;
/** A search starts at the finger if the key is within its reach on this many levels. */
const fingerLevels = 4;
const minBytes = 65_536;
const typicalRecordBytes = 400;

/** The key that is searched, padded like stored keys so that both compare by words. Longer than any stored key. */
const probeBytes = new Uint8Array(2_048);
const probeWords = new Int32Array(probeBytes.buffer);
/** The last node before the searched key, on each level. */
const path = new Int32Array(levels);

interface List {
  readonly head: number;
  readonly cleared: boolean;
}

/** A copy of a memtable that can be transferred to another thread. */
export interface MemtableImage {
  readonly buffer: ArrayBuffer;
  readonly lists: ReadonlyMap<string, List>;
}

function wordsFor(bytes: number): number {
  return (bytes + 3) >> 2;
}

/**
 * Changes that have not been flushed: one skip list per tree, in a single append-only buffer that the garbage collector need not trace.
 *
 * A write adds a version to its key. The addresses of versions only grow, so a snapshot is the address at which it was taken.
 */
export class Memtable {
  #bytes: Uint8Array<ArrayBuffer>;
  #words: Int32Array;
  #end = 1;
  /** Copied on write, because snapshots share it. */
  #lists: ReadonlyMap<string, List> = new Map();
  /** Finds the node of a key without searching its list. A write looks up each of its keys several times. */
  readonly #index: NodeIndex;
  readonly #expectedBytes: number;
  readonly #pool: BufferPool | undefined;
  /** The number of leading words that the last comparison found equal. */
  #matched = 0;
  #random = 1;

  constructor(pool?: BufferPool, expectedBytes: number = 3_145_728) {
    this.#pool = pool;
    this.#expectedBytes = expectedBytes;
    this.#index = new NodeIndex(expectedBytes / typicalRecordBytes);
    this.#bytes = new Uint8Array(minBytes);
    this.#words = new Int32Array(this.#bytes.buffer);
  }

  /** The changes in an image, by tree and in key order. */
  static *changesOf({ buffer, lists }: MemtableImage): Generator<TreeChanges, void, undefined> {
    for (const [tree, { head, cleared }] of lists) yield { tree, cleared, changes: new ChangeCursor(buffer, head) };
  }

  get usedBytes(): number {
    return 4 * this.#end;
  }

  get isEmpty(): boolean {
    return this.#lists.size === 0;
  }

  /** Always shows the newest versions. */
  readonly latest: Layer = this.#layer(() => this.#lists, Number.POSITIVE_INFINITY);

  /** Shows the current versions, whatever is written later. */
  snapshot(): Layer {
    const lists = this.#lists;
    return this.#layer(() => lists, this.#end);
  }

  /** Copies key and value. `null` records a deletion. */
  put(tree: string, key: Uint8Array, value: Uint8Array | null): void {
    const { head } = this.#lists.get(tree) ?? this.#addList(tree, false);
    this.#addVersion(head, this.#find(head, key, true), value);
  }

  /** Like {@link put}. A key above all others is not added to the hash index, which saves a cache miss now and costs a search when it is read. */
  append(tree: string, key: Uint8Array, value: Uint8Array): void {
    const { head } = this.#lists.get(tree) ?? this.#addList(tree, false);
    const length = setProbe(key);
    const last = this.#words[head + lastAt] as number;
    if (last !== head && this.#compare(last, length) >= 0) return this.put(tree, key, value);
    this.#loadPath(head + lastAt);
    const node = this.#insert(head, length);
    this.#words[head + appendedAt] ||= node;
    this.#addVersion(head, node, value);
  }

  #addVersion(head: number, node: number, value: Uint8Array | null): void {
    const valueWords = wordsFor(value?.length ?? 0);
    const version = this.#allocate(valueAt + valueWords);
    const words = this.#words;
    const previous = words[node] as number;
    const added = previous === 0 ? valueWords : valueWords - wordsFor(words[previous + valueLengthAt] as number);
    words[head + liveAt] = (words[head + liveAt] as number) + added + (previous === 0 ? valueAt : 0);
    words[head + liveValuesAt] = (words[head + liveValuesAt] as number) + added;
    words[version] = previous;
    words[version + valueLengthAt] = value?.length ?? deleted;
    if (value !== null) this.#bytes.set(value, 4 * (version + valueAt));
    words[node] = version;
  }

  clear(tree: string): void {
    this.#addList(tree, true);
  }

  /** Runs `body` and undoes its writes if it throws. */
  atomically<T>(body: () => T): T {
    const lists = this.#lists;
    const end = this.#end;
    try {
      return body();
    } catch (error) {
      this.#lists = lists;
      for (const { head } of lists.values()) {
        for (let node = this.#next(head); node !== 0; node = this.#next(node))
          this.#words[node] = this.#versionBefore(node, end);
      }
      throw error;
    }
  }

  /** The size of each tree without superseded versions, and that of its values alone. The tree with the most bytes of values is first. */
  sizes(): { readonly tree: string; readonly bytes: number; readonly valueBytes: number }[] {
    const bytesAt = (address: number): number => 4 * (this.#words[address] as number);
    return [...this.#lists]
      .map(([tree, { head }]) => ({ tree, bytes: bytesAt(head + liveAt), valueBytes: bytesAt(head + liveValuesAt) }))
      .toSorted((one, other) => other.valueBytes - one.valueBytes);
  }

  /** Copies the newest changes of a tree to another memtable. */
  copyTo(target: Memtable, tree: string): void {
    const list = this.#lists.get(tree);
    if (list === undefined) return;
    if (list.cleared) target.clear(tree);
    for (const { key, value } of new ChangeCursor(this.#bytes.buffer, list.head)) target.put(tree, key, value);
  }

  image(): MemtableImage {
    const buffer = this.#pool?.take(this.#bytes.length) ?? new ArrayBuffer(this.usedBytes);
    new Uint8Array(buffer).set(this.#bytes.subarray(0, this.usedBytes));
    return { buffer, lists: this.#lists };
  }

  /** Frees the arena without waiting for a full garbage collection. No snapshot may be read afterwards. */
  free(): void {
    if (this.#pool === undefined) this.#bytes.buffer.transfer(0);
    else this.#pool.release(this.#bytes.buffer);
  }

  #layer(lists: () => ReadonlyMap<string, List>, end: number): Layer {
    return {
      names: () => lists().keys(),
      get: (tree, key) => {
        const list = lists().get(tree);
        if (list === undefined) return undefined;
        const value = this.#valueOf(this.#find(list.head, key, false), end);
        return value === undefined && list.cleared ? null : value;
      },
      tree: (name): LayerTree | undefined => {
        const list = lists().get(name);
        return list && { cleared: list.cleared, entries: (range) => this.#entries(list.head, range, end) };
      },
    };
  }

  *#entries(head: number, range: SortedRange, end: number): Generator<SortedEntry<Uint8Array | null>, void, undefined> {
    const isReverse = range.reverse === true;
    const bound = isReverse ? range.start : range.end;
    let node = isReverse
      ? this.#before(head, range.end)
      : this.#next(range.start === undefined ? head : this.#before(head, range.start));
    while (node !== 0 && node !== head) {
      if (bound !== undefined && this.#compare(node, setProbe(bound)) < 0 === isReverse) return;
      const key = this.#keyOf(node);
      const value = this.#valueOf(node, end);
      if (value !== undefined) yield { key, value };
      node = isReverse ? this.#before(head, key) : this.#next(node);
    }
  }

  /** The node of `key`. If there is none, inserts one or returns 0. */
  #find(head: number, key: Uint8Array, insert: boolean): number {
    const length = setProbe(key);
    // Each step is a bijection, so one key has a different hash in each list.
    let hash = head;
    for (let word = 0; word < wordsFor(length); word++)
      hash = Math.imul(hash ^ (hash >>> 15) ^ (probeWords[word] as number), 0x9e37_79b1);
    const index = this.#index;
    for (let slot = index.find(hash); slot >= 0; slot = index.find(hash, slot)) {
      const node = index.nodeAt(slot);
      if (this.#compare(node, length) === 0) return node;
    }
    const appended = this.#words[head + appendedAt] as number;
    const isAbsent = index.isComplete && (appended === 0 || this.#compare(appended, length) > 0);
    if (!insert && isAbsent) return 0;
    const next = this.#next(this.#beforeProbe(head, length));
    if (!isAbsent && next !== 0 && this.#compare(next, length) === 0) return next;
    if (!insert) return 0;
    const node = this.#insert(head, length);
    index.add(hash, node);
    return node;
  }

  /** The last node below `key` (the last of all without a key), or the head. */
  #before(head: number, key: Uint8Array | undefined): number {
    return key === undefined ? (this.#words[head + lastAt] as number) : this.#beforeProbe(head, setProbe(key));
  }

  /** The last node below the probe, or the head. Fills `path`. */
  #beforeProbe(head: number, length: number): number {
    const words = this.#words;
    const last = words[head + lastAt] as number;
    // History keys only ascend.
    if (last === head || this.#compare(last, length) < 0) return this.#loadPath(head + lastAt);
    // A prefix that the probe shares with both bounds of the search is shared by all keys in between.
    let matchedAbove = this.#matched;
    let node = head;
    let limit = 0;
    let matchedBelow = 0;
    const top = this.#fingerLevel(head, length);
    if (top < levels) {
      this.#loadPath(head + fingerAt);
      node = path[top] as number;
      limit = words[node + nextAt + top] as number;
      if (limit !== 0) matchedAbove = this.#matched;
    }
    for (let level = top - 1; level >= 0; level--) {
      let next = words[node + nextAt + level] as number;
      while (next !== limit) {
        if (this.#compare(next, length, Math.min(matchedBelow, matchedAbove)) >= 0) {
          matchedAbove = this.#matched;
          break;
        }
        matchedBelow = this.#matched;
        node = next;
        next = words[node + nextAt + level] as number;
      }
      limit = next;
      path[level] = node;
    }
    return node;
  }

  /** The lowest level on which the probe lies between the finger's node and the next one, or `levels`. */
  #fingerLevel(head: number, length: number): number {
    const words = this.#words;
    const finger = words[head + fingerAt] as number;
    if (finger === head || this.#compare(finger, length) >= 0) return levels;
    for (let level = 0; level < fingerLevels; level++) {
      const next = words[(words[head + fingerAt + level] as number) + nextAt + level] as number;
      if (next === 0 || this.#compare(next, length) >= 0) return level;
    }
    return levels;
  }

  /** Fills `path` from a head's stored path, and returns its node on the lowest level. */
  #loadPath(address: number): number {
    for (let level = 0; level < levels; level++) path[level] = this.#words[address + level] as number;
    return path[0] as number;
  }

  /** Compares the key of a node with the probe, whose first `equalWords` are known to match. */
  #compare(node: number, probeLength: number, equalWords = 0): number {
    const words = this.#words;
    const length = words[node + keyLengthAt] as number;
    const start = node - wordsFor(length);
    const shared = wordsFor(Math.min(length, probeLength));
    let word = Math.min(equalWords, shared);
    while (word < shared && words[start + word] === probeWords[word]) word++;
    this.#matched = word;
    if (word === shared) return length - probeLength;
    let at = 4 * word;
    while (this.#bytes[4 * start + at] === probeBytes[at]) at++;
    return (this.#bytes[4 * start + at] as number) - (probeBytes[at] as number);
  }

  /** Links a new node for the probe behind `path`. */
  #insert(head: number, length: number): number {
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) | 0;
    const height = Math.min(levels, 1 + (Math.clz32(this.#random) >> 1));
    const start = this.#allocateNode(head, wordsFor(length) + nextAt + height);
    const node = start + wordsFor(length);
    const words = this.#words;
    // The probe holds the key with its padding.
    for (let at = start; at < node; at++) words[at] = probeWords[at - start] as number;
    words[node] = 0;
    words[node + keyLengthAt] = length;
    for (let level = 0; level < height; level++) {
      const link = (path[level] as number) + nextAt + level;
      words[node + nextAt + level] = words[link] as number;
      if (words[link] === 0) words[head + lastAt + level] = node;
      words[link] = node;
    }
    if (words[node + nextAt] === 0) return node;
    for (let level = 0; level < levels; level++)
      words[head + fingerAt + level] = level < height ? node : (path[level] as number);
    return node;
  }

  #next(node: number): number {
    return this.#words[node + nextAt] as number;
  }

  #keyOf(node: number): Uint8Array {
    const length = this.#words[node + keyLengthAt] as number;
    const start = 4 * (node - wordsFor(length));
    return this.#bytes.subarray(start, start + length);
  }

  #valueOf(node: number, end: number): Uint8Array | null | undefined {
    const version = this.#versionBefore(node, end);
    if (version === 0) return undefined;
    const length = this.#words[version + valueLengthAt] as number;
    const start = 4 * (version + valueAt);
    return length === deleted ? null : this.#bytes.subarray(start, start + length);
  }

  #versionBefore(node: number, end: number): number {
    let version = this.#words[node] as number;
    while (version >= end) version = this.#words[version] as number;
    return version;
  }

  #addList(tree: string, cleared: boolean): List {
    const list = { head: this.#allocate(headWords), cleared };
    this.#words.fill(0, list.head, list.head + headWords);
    this.#words.fill(list.head, list.head + lastAt, list.head + chunkAt);
    this.#lists = new Map(this.#lists).set(tree, list);
    return list;
  }

  #allocateNode(head: number, size: number): number {
    let start = this.#words[head + chunkAt] as number;
    if (start + size > (this.#words[head + chunkAt + 1] as number)) {
      // A list with one key needs no whole chunk.
      start = this.#allocate(start === 0 ? size : chunkWords);
      this.#words[head + chunkAt + 1] = this.#end;
    }
    this.#words[head + chunkAt] = start + size;
    this.#words[head + liveAt] = (this.#words[head + liveAt] as number) + size;
    return start;
  }

  #allocate(words: number): number {
    const address = this.#end;
    this.#end += words;
    if (this.#end > this.#words.length) {
      // Leaves room for a whole flush. Pages that are never written cost no memory.
      let bytes = Math.max(2 * this.#bytes.length, 8 * Math.ceil(this.#expectedBytes / 6));
      // Exact doubling gives sizes that the pool can reuse.
      while (bytes < this.usedBytes) bytes *= 2;
      const larger = new Uint8Array(this.#pool?.take(bytes) ?? new ArrayBuffer(bytes));
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#words = new Int32Array(larger.buffer);
    }
    return address;
  }
}

/** Iterates over the newest changes of a list that is no longer written. Each is valid only until the next is read. */
class ChangeCursor implements IterableIterator<TreeChange> {
  readonly #words: Int32Array;
  readonly #keys: WordReader;
  readonly #values: WordReader;
  #node: number;
  /** Reused, because the writer thread has a small young generation. */
  readonly #step: { done: false; value: { key: Uint8Array; value: Uint8Array | null } } = {
    done: false,
    value: { key: probeBytes, value: null },
  };

  constructor(buffer: ArrayBuffer, head: number) {
    this.#words = new Int32Array(buffer);
    this.#keys = new WordReader(buffer);
    this.#values = new WordReader(buffer);
    this.#node = this.#words[head + nextAt] as number;
  }

  [Symbol.iterator](): this {
    return this;
  }

  next(): IteratorResult<TreeChange, undefined> {
    const words = this.#words;
    let node = this.#node;
    // A rollback leaves nodes without a version.
    while (node !== 0 && words[node] === 0) node = words[node + nextAt] as number;
    if (node === 0) return { done: true, value: undefined };
    this.#node = words[node + nextAt] as number;
    const version = words[node] as number;
    const keyLength = words[node + keyLengthAt] as number;
    const valueLength = words[version + valueLengthAt] as number;
    const change = this.#step.value;
    change.key = this.#keys.read(node - wordsFor(keyLength), keyLength);
    change.value = valueLength === deleted ? null : this.#values.read(version + valueAt, valueLength);
    return this.#step;
  }
}

/** Loads the probe and returns its length. Cutting an overlong key does not change its order among stored keys. */
function setProbe(key: Uint8Array): number {
  const length = Math.min(key.length, probeBytes.length - 4);
  probeWords[length >> 2] = 0;
  probeBytes.set(length === key.length ? key : key.subarray(0, length));
  return length;
}
