import type { StoreReader } from "@revoada/fabric";
import { BufferPool } from "./buffer-pool.ts";
import { LayeredReader } from "./layer.ts";
import { Memtable } from "./memtable.ts";
import type { FlushOrder, Flushed } from "./tree/thread.ts";

const mebibyte = 1_048_576;
const minFlushBytes = 3 * mebibyte;
const maxFlushBytes = 32 * mebibyte;
/** Bounds the time to repeat the transactions that a crash loses. Some read much and write little. */
const maxWorkMs = 250;
const minJournalBytes = mebibyte;
/** Bounds the time to load the journal after a crash. */
const maxJournalBytes = 8 * mebibyte;
/** A flush with fewer bytes of values, such as one of a compaction, does not show which tree grows fastest. */
const minLargestBytes = 65_536;

/**
 * The changes that are not in their trees yet, in three layers: the active memtable, the one that is being flushed, and the journal's content.
 *
 * A scattered write costs a whole leaf, unless it is merged together with many others. So a flush merges only the largest tree, the one that receives the
 * most bytes of values and is usually an append-only history. It appends the changes of the others to the journal.
 */
export class WriteBuffer {
  readonly #buffers = new BufferPool();
  readonly #fixedFlushBytes: number | undefined;
  readonly #maxFlushBytes: number;
  #flushBytes: number;
  #workMs = 0;
  #journalBytes = minJournalBytes;
  #active = new Memtable(this.#buffers);
  /** The memtable that is being flushed, or whose flush failed. */
  #frozen: Memtable | undefined;
  #journal = new Memtable(undefined, minJournalBytes);
  #largest: string | undefined;

  constructor(flushBytes: number | undefined, waitingBytes: number) {
    this.#fixedFlushBytes = flushBytes;
    this.#flushBytes = flushBytes ?? minFlushBytes;
    this.#maxFlushBytes = Math.min(maxFlushBytes, waitingBytes / 8);
  }

  get active(): Memtable {
    return this.#active;
  }

  get journal(): Memtable {
    return this.#journal;
  }

  /** True from the start of a flush until it or a retry has succeeded. */
  get isFrozen(): boolean {
    return this.#frozen !== undefined;
  }

  get isDue(): boolean {
    return this.#active.usedBytes >= this.#flushBytes || this.#workMs >= maxWorkMs;
  }

  /** True if the last merge of the journaled trees rewrote so much that the journal has been enlarged. */
  get isMergeCostly(): boolean {
    return this.#journalBytes > minJournalBytes;
  }

  get unflushedBytes(): number {
    return this.#active.usedBytes + (this.#frozen?.usedBytes ?? 0);
  }

  /** Records how long a transaction took. */
  addWork(tookMs: number): void {
    if (this.#fixedFlushBytes === undefined && !this.#active.isEmpty) this.#workMs += tookMs;
  }

  /** Reads all layers under the active memtable. */
  below(stored: StoreReader): StoreReader {
    const durable = this.#journal.isEmpty ? stored : new LayeredReader(this.#journal.snapshot(), stored);
    return this.#frozen === undefined ? durable : new LayeredReader(this.#frozen.latest, durable);
  }

  /** Freezes the active memtable, unless a failed flush has left one, and plans its flush. */
  beginFlush(mayJournal: boolean): FlushOrder {
    if (this.#frozen === undefined) {
      this.#frozen = this.#active;
      this.#workMs = 0;
      // Slow transactions are flushed long before `flushBytes`, and `malloc` may touch all of an oversized buffer.
      const expectedBytes = clamp(this.#frozen.usedBytes, minFlushBytes, maxFlushBytes);
      this.#active = new Memtable(this.#buffers, Math.min(this.#flushBytes, expectedBytes));
    }
    const sizes = this.#frozen.sizes();
    if (sizes[0] !== undefined && sizes[0].valueBytes >= minLargestBytes) this.#largest = sizes[0].tree;
    const largest = this.#largest;
    const others = sizes.filter(({ tree }) => tree !== largest);
    const otherBytes = others.reduce((sum, { bytes }) => sum + bytes, 0);
    const journaled = mayJournal && otherBytes <= this.#journalBytes ? others.map(({ tree }) => tree) : [];
    // The journal's older changes to a tree must not hide newer ones in the tree itself.
    const keepsJournal =
      journaled.length > 0 &&
      this.#journal.usedBytes < this.#journalBytes &&
      !this.#journal.sizes().some(({ tree }) => tree === largest);
    const journal = keepsJournal || this.#journal.isEmpty ? undefined : this.#journal.image();
    return { image: this.#frozen.image(), largest, journaled, journal };
  }

  /** Completes a successful flush and returns its size. With `isRead`, views may still use the memtables. */
  endFlush(order: FlushOrder, { buffer, rewrittenBytes }: Flushed, isRead: boolean): number {
    const frozen = this.#frozen as Memtable;
    this.#frozen = undefined;
    this.#buffers.release(buffer);
    this.#resize(order, rewrittenBytes);
    if (order.journal !== undefined) {
      if (!isRead) this.#journal.free();
      this.#journal = new Memtable(undefined, this.#journalBytes);
    }
    for (const tree of order.journaled) frozen.copyTo(this.#journal, tree);
    if (!isRead) frozen.free();
    return frozen.usedBytes;
  }

  /** Drops all changes. */
  reset(): void {
    this.#active = new Memtable(this.#buffers);
    this.#workMs = 0;
    this.#frozen = undefined;
    this.#journal = new Memtable(undefined, minJournalBytes);
  }

  freeSpareBuffers(): void {
    this.#buffers.clear();
  }

  /** Collects more changes the more leaves they rewrite, which bounds the write amplification. */
  #resize({ largest, journaled, journal }: FlushOrder, rewrittenBytes: ReadonlyMap<string, number>): void {
    let largestBytes = 0;
    let otherBytes = 0;
    for (const [tree, bytes] of rewrittenBytes) {
      if (tree === largest) largestBytes = bytes;
      else otherBytes += bytes;
    }
    this.#flushBytes = this.#fixedFlushBytes ?? clamp(largestBytes / 2, minFlushBytes, this.#maxFlushBytes);
    if (journal !== undefined || journaled.length === 0)
      this.#journalBytes = clamp(otherBytes / 4, minJournalBytes, maxJournalBytes);
  }
}

function clamp(value: number, least: number, most: number): number {
  return Math.max(least, Math.min(value, most));
}
