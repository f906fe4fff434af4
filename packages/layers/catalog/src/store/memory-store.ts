import {
  InvariantError,
  type MachineStore,
  type StoreRange,
  type StoreReader,
  type StoreReplacement,
  type StoreTransaction,
  type StoreView,
} from "@revoada/fabric";
import { SortedMap, type SortedEntry } from "../core/sorted-map.ts";
import { CatalogStoreClosedError } from "../errors.ts";
import { type ChangeSink, CheckedTransaction } from "./transaction.ts";
import { CopyingReader } from "./view.ts";
import { checkStoreKey, checkTreeName } from "./check-key.ts";

/** Creates a store of copy-on-write trees in memory, for tests, the simulator and clusters without durable state. */
export function memoryStore(): MachineStore {
  return new MemoryStore();
}

/** One state of the store. */
class MemoryTrees implements StoreReader, ChangeSink {
  readonly #trees: Map<string, SortedMap<Uint8Array>>;
  /** Trees that are not shared with the previous state. */
  readonly #owned = new Set<string>();
  readonly #copy: (bytes: Uint8Array) => Uint8Array;

  constructor(copy: (bytes: Uint8Array) => Uint8Array, previous?: MemoryTrees) {
    this.#copy = copy;
    this.#trees = new Map(previous === undefined ? [] : previous.#trees);
  }

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    return this.#trees.get(tree)?.get(key);
  }

  range(tree: string, range: StoreRange = {}): Iterable<SortedEntry<Uint8Array>> {
    const entries = this.#trees.get(tree)?.entries(range);
    return (range.limit === undefined ? entries : entries?.take(Math.max(0, range.limit))) ?? [];
  }

  trees(): readonly string[] {
    return [...this.#trees].flatMap(([name, { size }]) => (size > 0 ? name : [])).toSorted();
  }

  put(tree: string, key: Uint8Array, value: Uint8Array | null): void {
    let records = this.#trees.get(tree);
    if (records === undefined || !this.#owned.has(tree)) {
      records = records?.clone() ?? new SortedMap();
      this.#trees.set(tree, records);
      this.#owned.add(tree);
    }
    if (value === null) records.delete(key);
    else records.put(this.#copy(key), this.#copy(value));
  }

  clear(tree: string): void {
    this.#trees.delete(tree);
  }
}

/** A pooled copy would keep the short-lived bytes around it alive. */
function unpooledCopy(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

class MemoryStore implements MachineStore {
  readonly durable = false;
  /** Undefined once closed. */
  #trees: MemoryTrees | undefined = new MemoryTrees(unpooledCopy);
  #transacting = false;

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    return this.view().get(tree, key);
  }

  *range(tree: string, range?: StoreRange): Generator<SortedEntry<Uint8Array>, void, undefined> {
    for (const entry of this.view().range(tree, range)) {
      yield entry;
      this.#current();
    }
  }

  trees(): readonly string[] {
    return this.#current().trees();
  }

  transact<T>(body: (transaction: StoreTransaction) => T): T {
    const next = new MemoryTrees(unpooledCopy, this.#current());
    if (this.#transacting) throw new InvariantError("store: transactions cannot be nested");
    const transaction = new CheckedTransaction(next, next);
    this.#transacting = true;
    try {
      const result = body(transaction);
      this.#trees = next;
      return result;
    } finally {
      transaction.dispose();
      this.#transacting = false;
    }
  }

  view(): StoreView {
    return new CopyingReader(this.#current(), "view");
  }

  async replace(): Promise<StoreReplacement> {
    this.#current();
    return new MemoryReplacement((trees) => {
      this.#current();
      this.#trees = trees;
    });
  }

  async flush(): Promise<void> {
    this.#current();
  }

  async close(): Promise<void> {
    this.#trees = undefined;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #current(): MemoryTrees {
    if (this.#trees === undefined) throw new CatalogStoreClosedError("store");
    return this.#trees;
  }
}

const slabBytes = 65_536;

/** Fills a new state, which replaces the current one at `commit`. */
class MemoryReplacement implements StoreReplacement {
  readonly #install: (trees: MemoryTrees) => void;
  /** Undefined once committed or abandoned. */
  #trees: MemoryTrees | undefined = new MemoryTrees((bytes) => this.#copy(bytes));
  #slab = new Uint8Array(0);
  #at = 0;

  constructor(install: (trees: MemoryTrees) => void) {
    this.#install = install;
  }

  put(tree: string, key: Uint8Array, value: Uint8Array): void {
    checkStoreKey(key);
    checkTreeName(tree);
    this.#current().put(tree, key, value);
  }

  async drained(): Promise<void> {
    this.#current();
  }

  async commit(): Promise<void> {
    const trees = this.#current();
    this.#trees = undefined;
    this.#install(trees);
  }

  async abandon(): Promise<void> {
    this.#trees = undefined;
  }

  /** Copies into slabs: a million separate buffers would cause long garbage collection pauses. */
  #copy(bytes: Uint8Array): Uint8Array {
    if (bytes.length > slabBytes / 4) return unpooledCopy(bytes);
    if (this.#at + bytes.length > this.#slab.length) {
      this.#slab = new Uint8Array(slabBytes);
      this.#at = 0;
    }
    const copy = this.#slab.subarray(this.#at, this.#at + bytes.length);
    copy.set(bytes);
    this.#at += bytes.length;
    return copy;
  }

  #current(): MemoryTrees {
    if (this.#trees === undefined) throw new CatalogStoreClosedError("replacement");
    return this.#trees;
  }
}
