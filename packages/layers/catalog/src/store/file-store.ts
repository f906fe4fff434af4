import { rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import {
  type FabricError,
  InvalidValueError,
  InvariantError,
  isFabricError,
  type Logger,
  type MachineStore,
  type Metrics,
  silentLogger,
  silentMetrics,
  type Spool,
  type StoreRange,
  type StoreReplacement,
  type StoreTransaction,
  type StoreView,
} from "@revoada/fabric";
import { type DirectoryLock, lockDirectory, makeDirectories } from "@revoada/fabric/node";
import { copyBytes, ignore, refuseUnknownToLayer, requireOneOf } from "@revoada/utils";
import type { SortedEntry } from "../core/sorted-map.ts";
import { CatalogStoreBackpressureError, CatalogStoreClosedError, CatalogStoreCorruptError } from "../errors.ts";
import { FileReplacement } from "./file-replacement.ts";
import { FileSpool } from "./file-spool.ts";
import { LayeredReader } from "./layer.ts";
import { checkedAtOnceBytes, checkedBytes, damageMarkerOf, fileName, openFile } from "./open-file.ts";
import { CheckedTransaction } from "./transaction.ts";
import { decodeDirectory, formatVersion, type Header, readHeader } from "./tree/header.ts";
import { LeafCache } from "./tree/leaf-cache.ts";
import { NodeFile } from "./tree/node-file.ts";
import { StoredTrees } from "./tree/stored-trees.ts";
import { syncDirectory, SystemFile } from "./tree/system-file.ts";
import { WriterThread } from "./tree/thread-client.ts";
import type { Flushed } from "./tree/thread.ts";
import { CopyingReader } from "./view.ts";
import { WriteBuffer } from "./write-buffer.ts";

/** Options of {@link fileStore}. */
export interface FileStoreOptions {
  /** A directory for this store alone. Created if missing. */
  readonly directory: string;
  /**
   * How to open a corrupt store: `reject` with `CATALOG_STORE_CORRUPT` (default), or `replace` it with an empty one,
   * for a replica that others can refill. The corrupt file is kept as `data.mdb.damaged`. An LMDB file is never
   * replaced, because all replicas may be upgrading at once.
   */
  readonly damaged?: "reject" | "replace";
  /** Called once if corruption is found while the store is open. It must then be reopened. */
  readonly onDamage?: (damage: FabricError) => void;
  /** Unflushed bytes that trigger a flush. Default: 3 to 32 MiB, more the wider the writes are spread over the file, or transactions that took 250 ms. */
  readonly flushBytes?: number;
  /** Unflushed bytes above which transactions are rejected. Default: 256 MiB. */
  readonly waitingBytes?: number;
  /** Size of the cache of verified tree nodes. Default: 8 MiB, and up to 36 MiB for a large file. */
  readonly cacheBytes?: number;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

const mebibyte = 1_048_576;
const defaultCacheBytes = 8 * mebibyte;
/** Branches are about this part of a file. Random lookups need all of them. */
const branchShare = 1 / 64;
const maxBranchBytes = 32 * mebibyte;
/** The writer thread holds about 10 MiB, so it is stopped after this long without work. */
const idleThreadMs = 15_000;
/** Verifying a large file at once would compete with the replay of the log for the disk and a core. */
const verifyDelayMs = 5_000;
/** So would the start of the writer thread. A reopened store defers its first background flush for this long, or until it holds this much. */
const replayMs = 2_000;
const replayBytes = 16 * mebibyte;
/** Bytes that one step of `shrink` moves. Flushes wait for a step. */
const packBytes = 32 * mebibyte;
const maxPackMisses = 3;

/**
 * Opens a durable store and locks its directory until it is closed.
 *
 * Transactions commit to a memtable. A flush writes it as a new generation of the file, in a worker thread. The
 * previous generation stays valid until the new one is synced, so a crash loses no flushed transaction and a failed
 * flush can be retried.
 *
 * Every tree node is verified against a checksum in its parent when it is read. A mismatch throws
 * `CATALOG_STORE_CORRUPT` and stops all transactions; the next open verifies the whole file first.
 *
 * Migrates the LMDB files of earlier releases. Rejects with `DISK_LOCKED`, `CATALOG_NEWER_FORMAT` or
 * `CATALOG_STORE_CORRUPT`.
 */
export async function fileStore(options: FileStoreOptions): Promise<MachineStore> {
  refuseUnknownToLayer("fileStore", options, [
    "directory",
    "damaged",
    "onDamage",
    "flushBytes",
    "waitingBytes",
    "cacheBytes",
    "logger",
    "metrics",
  ]);
  requireOneOf("damaged", options.damaged, ["reject", "replace", undefined]);
  for (const name of ["flushBytes", "waitingBytes", "cacheBytes"] as const) {
    const value = options[name];
    if (value !== undefined && !(Number.isSafeInteger(value) && value > 0))
      throw new InvalidValueError(name, value, "a positive number of bytes");
  }
  const made = await makeDirectories(options.directory);
  const lock = await lockDirectory(options.directory);
  try {
    if (made !== undefined) syncDirectories(dirname(resolve(made)), resolve(options.directory));
    const path = join(options.directory, fileName);
    const thread = await openFile(path, options);
    try {
      return new FileStore(options, path, thread, lock);
    } catch (error) {
      await thread?.close();
      throw error;
    }
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** Syncs every directory from `to` up to its ancestor `from`. */
function syncDirectories(from: string, to: string): void {
  for (let path = to; path.length >= from.length; path = dirname(path)) {
    syncDirectory(path);
    if (path === from) return;
  }
}

class FileStore implements MachineStore {
  readonly durable = true;
  readonly upgrade = {
    format: formatVersion,
    allowWhen: (isAllowed: () => boolean): void => {
      this.#mayUpgrade = isAllowed;
    },
  };
  #mayUpgrade = (): boolean => false;
  readonly #path: string;
  readonly #lock: DirectoryLock;
  readonly #file: SystemFile;
  readonly #nodes: NodeFile;
  readonly #leaves: LeafCache;
  readonly #isCacheFixed: boolean;
  readonly #waitingBytes: number;
  readonly #onDamage: (damage: FabricError) => void;
  readonly #logger: Logger;
  readonly #metrics: Metrics;
  readonly #views = new Set<StoreView>();
  /** Open views per generation of the file. */
  readonly #readers = new Map<number, number>();
  /** Started when there is something to write. */
  #thread: WriterThread | undefined;
  readonly #idleTimer = setTimeout(() => this.#stopIdleThread(), idleThreadMs).unref();
  readonly #verifyTimer: NodeJS.Timeout | undefined;
  /** Set while background flushes are deferred. */
  #replayTimer: NodeJS.Timeout | undefined;
  #stored: StoredTrees;
  readonly #buffer: WriteBuffer;
  /** Reads what has been committed. */
  #committed: LayeredReader;
  #flushing: Promise<void> | undefined;
  /** The queued flush, shared by all callers until it starts. */
  #nextFlush: Promise<void> | undefined;
  /** The queued flush merges the journal too. */
  #mustMerge = false;
  #damage: CatalogStoreCorruptError | undefined;
  /** The last flush failed. Suppresses repeated log lines. */
  #isFailing = false;
  /** A failed replacement or packing may have left a newer header in the file, until the next flush overwrites it. */
  #hasDoubtfulHeader = false;
  #isReplacing = false;
  #transacting = false;
  #closing: Promise<void> | undefined;

  constructor(options: FileStoreOptions, path: string, thread: WriterThread | undefined, lock: DirectoryLock) {
    this.#path = path;
    this.#lock = lock;
    this.#thread = thread;
    this.#waitingBytes = options.waitingBytes ?? 256 * mebibyte;
    this.#buffer = new WriteBuffer(options.flushBytes, this.#waitingBytes);
    this.#onDamage = options.onDamage ?? (() => undefined);
    this.#logger = options.logger ?? silentLogger;
    this.#metrics = options.metrics ?? silentMetrics;
    this.#file = new SystemFile(path, "r");
    const halfCacheBytes = Math.ceil((options.cacheBytes ?? defaultCacheBytes) / 2);
    this.#isCacheFixed = options.cacheBytes !== undefined;
    this.#nodes = new NodeFile(this.#file, halfCacheBytes, (cause) =>
      this.#foundDamage(new CatalogStoreCorruptError(`${path} is damaged: ${cause.message}`, { cause })),
    );
    this.#leaves = new LeafCache(this.#nodes, halfCacheBytes);
    this.#stored = this.#stateOf(readHeader(this.#file));
    this.#stored.replayJournal(this.#buffer.journal);
    this.#committed = this.#snapshot();
    if (this.#file.length > checkedAtOnceBytes)
      this.#verifyTimer = setTimeout(() => void this.#verify(), verifyDelayMs).unref();
    if (options.flushBytes === undefined && this.#stored.trees().length > 0)
      this.#replayTimer = setTimeout(() => {
        this.#replayTimer = undefined;
        this.#flushIfDue();
      }, replayMs).unref();
  }

  get(tree: string, key: Uint8Array): Uint8Array | undefined {
    const found = this.#reader().get(tree, key);
    return found === undefined ? undefined : copyBytes(found);
  }

  peek(tree: string, key: Uint8Array): Uint8Array | undefined {
    return this.#reader().get(tree, key);
  }

  *range(tree: string, range?: StoreRange): Generator<SortedEntry<Uint8Array>, void, undefined> {
    const view = this.view();
    try {
      yield* view.range(tree, range);
    } finally {
      view.dispose();
    }
  }

  count(tree: string, range?: StoreRange): number {
    return this.#reader().count(tree, range);
  }

  trees(): readonly string[] {
    return this.#reader().trees();
  }

  transact<T>(body: (transaction: StoreTransaction) => T): T {
    this.#check();
    if (this.#transacting) throw new InvariantError("store: transactions cannot be nested");
    if (this.#damage !== undefined) throw this.#damage;
    const { active, unflushedBytes: waitingBytes } = this.#buffer;
    if (waitingBytes > this.#waitingBytes) throw new CatalogStoreBackpressureError(waitingBytes, this.#waitingBytes);
    const transaction = new CheckedTransaction(
      new LayeredReader(active.latest, this.#buffer.below(this.#stored)),
      active,
    );
    this.#transacting = true;
    const startMs = performance.now();
    try {
      const result = active.atomically(() => body(transaction));
      this.#committed = this.#snapshot();
      this.#buffer.addWork(performance.now() - startMs);
      this.#flushIfDue();
      return result;
    } finally {
      transaction.dispose();
      this.#transacting = false;
    }
  }

  view(): StoreView {
    const reader = this.#reader();
    const { generation } = this.#stored;
    this.#readers.set(generation, (this.#readers.get(generation) ?? 0) + 1);
    const view: StoreView = new CopyingReader(reader, "view", () => {
      this.#views.delete(view);
      const left = (this.#readers.get(generation) ?? 1) - 1;
      if (left === 0) this.#readers.delete(generation);
      else this.#readers.set(generation, left);
    });
    this.#views.add(view);
    return view;
  }

  async replace(): Promise<StoreReplacement> {
    this.#check();
    if (this.#isReplacing) throw new InvariantError("store: another replacement is in progress");
    this.#isReplacing = true;
    const writer = this.#writer();
    return new FileReplacement({
      check: () => this.#check(),
      fill: async (image) => {
        await writer.ask({ type: "fill", image, readers: this.#readGenerations() });
      },
      commit: () => this.#replaceAll(),
      abandon: () => writer.ask({ type: "abandon" }).then(() => undefined),
      ended: () => (this.#isReplacing = false),
    });
  }

  async spool(): Promise<Spool> {
    this.#check();
    return FileSpool.open(dirname(this.#path));
  }

  flush(): Promise<void> {
    if (this.#closing !== undefined) return Promise.reject(new CatalogStoreClosedError("store"));
    // Raft flushes every few seconds under load. In a large file, each merge would rewrite most of an index.
    return this.#flush(this.#buffer.isMergeCostly);
  }

  diskUsage(): { readonly fileBytes: number; readonly unflushedBytes: number } {
    this.#check();
    return { fileBytes: this.#file.length, unflushedBytes: this.#buffer.unflushedBytes };
  }

  async shrink(): Promise<void> {
    this.#check();
    // If it fails for lack of room, the steps below may free what earlier generations still hold.
    await this.#flush().catch(ignore("the flush logs its failure"));
    if (!(await this.#isSparse())) return;
    await this.#cutFile();
    for (let misses = 0; misses < maxPackMisses && (await this.#isSparse());) {
      const before = this.#file.length;
      await this.#pack(packBytes * 4 ** misses);
      await this.#cutFile();
      // One large node that fits nowhere keeps the file long. Moving more of those before it opens a gap.
      misses = this.#file.length < before ? 0 : misses + 1;
    }
  }

  async #isSparse(): Promise<boolean> {
    this.#check();
    return (await this.#writer().ask({ type: "is-sparse", fileBytes: this.#file.length })) === true;
  }

  /** Overwrites both headers, which frees what only they refer to. */
  async #cutFile(): Promise<void> {
    await this.#pack(0);
    await this.#pack(0);
  }

  #pack(bytes: number): Promise<void> {
    return this.#exclusively(async () => {
      this.#check();
      if (this.#damage !== undefined) throw this.#damage;
      const order = { type: "pack", bytes, fileBytes: this.#file.length, readers: this.#readGenerations() } as const;
      this.#hasDoubtfulHeader = true;
      try {
        this.#stored = this.#stateOf((await this.#writer().ask(order)) as Header);
      } catch (error) {
        throw isFabricError(error, "CATALOG_STORE_CORRUPT") ? this.#foundDamage(error) : error;
      }
      this.#hasDoubtfulHeader = false;
      this.#committed = this.#snapshot();
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    clearTimeout(this.#verifyTimer);
    clearTimeout(this.#replayTimer);
    try {
      if (this.#damage === undefined) await this.#flush();
    } finally {
      for (const view of this.#views) view.dispose();
      clearTimeout(this.#idleTimer);
      await this.#thread?.close();
      this.#buffer.freeSpareBuffers();
      this.#file.close();
      await this.#lock.release();
    }
  }

  /** Resolves once all transactions before the call are durable. */
  #flush(mayJournal = false): Promise<void> {
    if (this.#damage !== undefined) return Promise.reject(this.#damage);
    this.#mustMerge ||= !mayJournal;
    this.#nextFlush ??= this.#flushNext();
    return this.#nextFlush;
  }

  async #flushNext(): Promise<void> {
    // Lets the callers that the last flush woke commit first, so that they share the next one.
    await nextTurn();
    await this.#exclusively(() => {
      this.#nextFlush = undefined;
      const mayJournal = !this.#mustMerge;
      this.#mustMerge = false;
      return this.#write(mayJournal);
    });
  }

  /** Runs the only operation that may change the file's generation, once no other one runs. */
  async #exclusively(work: () => Promise<void>): Promise<void> {
    while (this.#flushing !== undefined) await this.#flushing.catch(ignore("its caller gets the error"));
    this.#flushing = work().finally(() => {
      this.#flushing = undefined;
    });
    return this.#flushing;
  }

  /** Switches to the filled replacement and drops all earlier transactions. */
  async #replaceAll(): Promise<void> {
    await this.#exclusively(async () => {
      this.#hasDoubtfulHeader = true;
      const header = (await this.#writer().ask({ type: "replace", readers: this.#readGenerations() })) as Header;
      this.#stored = this.#stateOf(header);
      this.#hasDoubtfulHeader = false;
      this.#buffer.reset();
      this.#committed = this.#snapshot();
      // Any corrupt nodes belonged to the old trees.
      this.#damage = undefined;
      rmSync(damageMarkerOf(this.#path), { force: true });
    });
  }

  #writer(): WriterThread {
    this.#thread ??= new WriterThread(this.#path);
    this.#idleTimer.refresh();
    return this.#thread;
  }

  /** A new thread treats everything outside the current generation as free, so no view, replacement or unfinished flush may depend on the old one. */
  #stopIdleThread(): void {
    const hasJournal = !this.#buffer.journal.isEmpty;
    if (hasJournal) this.#flush().catch(ignore("the flush logs its failure"));
    const isUnfinished = this.#buffer.isFrozen || this.#hasDoubtfulHeader || hasJournal;
    if (this.#views.size > 0 || this.#isReplacing || isUnfinished) {
      this.#idleTimer.refresh();
      return;
    }
    void this.#thread?.close();
    this.#thread = undefined;
    this.#leaves.clear();
    this.#buffer.freeSpareBuffers();
  }

  #flushIfDue(): void {
    if (!this.#buffer.isDue || this.#nextFlush !== undefined) return;
    const deferredBytes = this.#replayTimer === undefined ? 0 : Math.min(replayBytes, this.#waitingBytes / 8);
    if (this.#buffer.unflushedBytes < deferredBytes) return;
    // The failure is logged and the next flush retries. The Raft log still has the entries.
    this.#flush(true).catch(ignore("the flush logs its failure"));
  }

  async #write(mayJournal: boolean): Promise<void> {
    if (this.#damage !== undefined) throw this.#damage;
    const buffer = this.#buffer;
    // Retry a failed flush first.
    const isRepeated = buffer.isFrozen;
    if (!isRepeated && buffer.active.isEmpty && (mayJournal || buffer.journal.isEmpty)) return;
    const order = buffer.beginFlush(mayJournal);
    let flushed: Flushed;
    try {
      const readers = this.#readGenerations();
      const mayUpgrade = this.#mayUpgrade();
      flushed = (await this.#writer().ask({ type: "flush", ...order, readers, mayUpgrade })) as Flushed;
      this.#stored = this.#stateOf(flushed);
    } catch (error) {
      this.#failed(error);
      throw error;
    }
    const bytes = buffer.endFlush(order, flushed, this.#views.size > 0);
    this.#committed = this.#snapshot();
    this.#hasDoubtfulHeader = false;
    this.#isFailing = false;
    this.#metrics.count("revoada_catalog_flushed_bytes", bytes);
    if (isRepeated) await this.#write(mayJournal);
  }

  #failed(error: unknown): void {
    this.#metrics.count("revoada_catalog_flush_failures_total", 1);
    if (isFabricError(error, "CATALOG_STORE_CORRUPT")) this.#foundDamage(error);
    else if (!this.#isFailing) this.#logger.error("failed to flush the store; the next flush retries", { error });
    this.#isFailing = true;
  }

  /** Verifies the whole file in the background. */
  async #verify(): Promise<void> {
    try {
      while (this.#closing === undefined && (await this.#writer().ask({ type: "verify", bytes: checkedBytes })));
    } catch (error) {
      if (isFabricError(error, "CATALOG_STORE_CORRUPT")) this.#foundDamage(error);
      else this.#logger.warn("failed to verify the store", { error });
    }
  }

  #foundDamage(damage: FabricError): CatalogStoreCorruptError {
    if (this.#damage !== undefined) return this.#damage;
    this.#damage = damage;
    this.#logger.error("the store is damaged; rejecting further transactions", { error: damage });
    try {
      writeFileSync(damageMarkerOf(this.#path), `${damage.message}\n`);
    } catch (error) {
      this.#logger.warn("failed to mark the store as damaged", { error });
    }
    // Deferred, so that the callback does not run inside a read.
    queueMicrotask(() => this.#onDamage(damage));
    return this.#damage;
  }

  #stateOf({ generation, directory }: Header): StoredTrees {
    if (!this.#isCacheFixed)
      this.#nodes.cacheBytes = Math.max(
        defaultCacheBytes / 2,
        Math.min(branchShare * this.#file.length, maxBranchBytes),
      );
    this.#leaves.rewind();
    return new StoredTrees(this.#nodes, generation, decodeDirectory(this.#nodes.read(directory)), this.#leaves);
  }

  /** The generations of the file that are still needed. */
  #readGenerations(): readonly number[] {
    return [this.#stored.generation, ...this.#readers.keys()];
  }

  #snapshot(): LayeredReader {
    return new LayeredReader(this.#buffer.active.snapshot(), this.#buffer.below(this.#stored));
  }

  #reader(): LayeredReader {
    this.#check();
    return this.#committed;
  }

  #check(): void {
    if (this.#closing !== undefined) throw new CatalogStoreClosedError("store");
  }
}

function nextTurn(): Promise<void> {
  return new Promise((done) => setImmediate(done));
}
