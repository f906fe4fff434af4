/*
 * A store's keys have at most 1,024 bytes, so a longer key is cut into segments, which form a trie:
 *
 *   node segment      the head of the key that ends with this segment
 *   node segment 0    the number of the node in which longer keys continue
 *
 * The root node is `prefix 0`, and the others are `prefix 1 number`. A link sorts where the keys behind it belong.
 */
import type { StoreRange, StoreReader, StoreTransaction } from "@revoada/fabric";
import { allocateBytes, concatBytes, copyBytes, equalBytes, readCounter } from "@revoada/utils";
import { peek } from "../read.ts";
import { counterBytes } from "../spaces/counters.ts";
import { join } from "../spaces/layout.ts";
import { erase, prefixEnd, scan } from "../tree-access.ts";
import { decodeHead, encodeHead, type Head, type KeyHead } from "./head.ts";
import { allKeys, isEmpty, noBytes, type Span } from "./span.ts";

const segmentBytes = 896;
/** The last number of a node, for all indexes of a tree. */
const lastNodeKey = Uint8Array.of(0);

/** The record that holds a key, or the link that leads to it. */
function recordKey(node: Uint8Array, key: Uint8Array): Uint8Array {
  if (key.length <= segmentBytes) return join(node, key);
  const link = allocateBytes(node.length + segmentBytes + 1);
  link.set(node);
  link.set(key.subarray(0, segmentBytes), node.length);
  return link;
}

function recordsIn(node: Uint8Array, span: Span): StoreRange {
  const end = span.end.length === 0 ? prefixEnd(node) : recordKey(node, span.end);
  return { start: recordKey(node, span.key), end: span.end.length > segmentBytes ? prefixEnd(end) : end };
}

/** What a bound means behind the link of a segment within the bounds. */
function boundBehind(segment: Uint8Array, bound: Uint8Array): Uint8Array {
  const continues = bound.length > segmentBytes && equalBytes(bound.subarray(0, segmentBytes), segment);
  return continues ? bound.subarray(segmentBytes) : noBytes;
}

/** A sorted map from keys of any length to heads. */
export class HeadIndex {
  readonly #tree: string;
  readonly #root: Uint8Array;
  readonly #nodes: Uint8Array;

  constructor(tree: string, prefix: Uint8Array) {
    this.#tree = tree;
    this.#root = join(prefix, Uint8Array.of(0));
    this.#nodes = join(prefix, Uint8Array.of(1));
  }

  get(reader: StoreReader, key: Uint8Array): Head | undefined {
    let node = this.#root;
    for (let rest = key; ; rest = rest.subarray(segmentBytes)) {
      const stored = peek(reader, this.#tree, recordKey(node, rest));
      if (stored === undefined) return undefined;
      if (rest.length <= segmentBytes) return decodeHead(stored);
      node = join(this.#nodes, stored);
    }
  }

  put(transaction: StoreTransaction, key: Uint8Array, head: Head): void {
    let node = this.#root;
    let rest = key;
    for (; rest.length > segmentBytes; rest = rest.subarray(segmentBytes)) {
      const link = recordKey(node, rest);
      node = join(this.#nodes, transaction.get(this.#tree, link) ?? this.#addNode(transaction, link));
    }
    transaction.put(this.#tree, recordKey(node, rest), encodeHead(head));
  }

  delete(transaction: StoreTransaction, key: Uint8Array): void {
    this.#deleteIn(transaction, this.#root, key);
  }

  /** In key order. The store must not change meanwhile. */
  range(reader: StoreReader, span: Span): Generator<KeyHead, void, undefined> {
    return this.#walk(reader, this.#root, [], span);
  }

  /** The end of a span that holds all keys. */
  upperBound(reader: StoreReader): Uint8Array {
    const [last] = reader.range(this.#tree, { ...recordsIn(this.#root, allKeys), reverse: true, limit: 1 });
    const segment = last?.key.subarray(this.#root.length, this.#root.length + segmentBytes) ?? noBytes;
    return segment.every((byte) => byte === 255) ? noBytes : prefixEnd(segment);
  }

  /** Undefined if the keys have to be scanned. */
  *count(reader: StoreReader, span: Span): Generator<void, number | undefined, undefined> {
    if (reader.countSteps === undefined || this.#hasAny(reader, this.#nodes)) return undefined;
    return isEmpty(span) ? 0 : yield* reader.countSteps(this.#tree, recordsIn(this.#root, span));
  }

  #addNode(transaction: StoreTransaction, link: Uint8Array): Uint8Array {
    const last = transaction.get(this.#tree, lastNodeKey);
    const number = counterBytes(1 + ((last && readCounter(last, 0)) ?? 0));
    transaction.put(this.#tree, lastNodeKey, number);
    transaction.put(this.#tree, link, number);
    return number;
  }

  #deleteIn(transaction: StoreTransaction, node: Uint8Array, key: Uint8Array): void {
    const record = recordKey(node, key);
    if (key.length > segmentBytes) {
      const number = transaction.get(this.#tree, record);
      if (number === undefined) return;
      const child = join(this.#nodes, number);
      const rest = key.subarray(segmentBytes);
      this.#deleteIn(transaction, child, rest);
      // Ranges are deleted in ascending order, and a store is slow to skip what it has just deleted.
      if (this.#hasAny(transaction, child, recordKey(child, rest)) || this.#hasAny(transaction, child)) return;
    }
    erase(transaction, this.#tree, record);
  }

  #hasAny(reader: StoreReader, prefix: Uint8Array, start = prefix): boolean {
    const [first] = scan(reader, this.#tree, { start, end: prefixEnd(prefix), limit: 1 });
    return first !== undefined;
  }

  *#walk(
    reader: StoreReader,
    node: Uint8Array,
    path: readonly Uint8Array[],
    span: Span,
  ): Generator<KeyHead, void, undefined> {
    if (isEmpty(span)) return;
    for (const { key, value } of scan(reader, this.#tree, recordsIn(node, span))) {
      const segment = copyBytes(key, node.length, Math.min(key.length, node.length + segmentBytes));
      if (key.length > node.length + segmentBytes) {
        const behind = { key: boundBehind(segment, span.key), end: boundBehind(segment, span.end) };
        yield* this.#walk(reader, join(this.#nodes, value), [...path, segment], behind);
      } else yield { key: path.length === 0 ? segment : concatBytes([...path, segment]), head: decodeHead(value) };
    }
  }
}
