import { randomUUID } from "node:crypto";
import { open, readdir, rename, rm, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, ContentHash, Logger, Metrics } from "@revoada/fabric";
import { type DirectoryLock, freeBytesAt, lockDirectory, makeDirectories, syncDirectory } from "@revoada/fabric/node";
import { KeyedMutex } from "@revoada/utils";
import { ContentError, throwStorageError } from "../errors.ts";
import type { HashTree } from "../hash/tree.ts";
import { BlobFile, blobSizeOf } from "./blob-file.ts";
import { blobWriter, type BlobRef, type BlobWriter } from "./blob-writer.ts";
import { readTags, writeTags } from "./tags.ts";

/** A blob in the local store. */
export interface BlobInfo extends BlobRef {
  readonly complete: boolean;
  /** When it was last read, written or served, in milliseconds since the epoch. */
  readonly usedMs: number;
  /** When all of it was last checked against its hash. */
  readonly verifiedMs: number;
}

export interface BlobStoreOptions {
  readonly directory: string;
  readonly quotaBytes: number;
  readonly minFreeBytes: number;
  readonly isRetained: (hash: ContentHash) => Promise<boolean>;
  readonly onAdded: (hash: ContentHash) => void;
  readonly onRemoved: (hash: ContentHash) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

interface Entry extends BlobRef {
  complete: boolean;
  usedMs: number;
  verifiedMs: number;
  /** Counts pins, so that the collector notices one that came and went while it waited. */
  uses: number;
}

/** Files stay open after use, because opening one verifies its tree. */
const maxOpenFiles = 32;

/**
 * The blobs on this node's disk: `blobs/<hash>`, `blobs/<hash>.partial`, `tmp/` and `tags.json`.
 *
 * Each change of a blob is one rename or unlink under that blob's mutex. Callers hold a pin for as long as they use a `BlobFile`.
 */
export class BlobStore {
  readonly #options: BlobStoreOptions;
  readonly #lock: DirectoryLock;
  readonly #mutex = new KeyedMutex();
  readonly #entries = new Map<ContentHash, Entry>();
  readonly #files = new Map<ContentHash, BlobFile>();
  readonly #pins = new Map<ContentHash, number>();
  #tags: ReadonlyMap<string, ContentHash> = new Map();
  /** The full size of all blobs, plus the reservations of writers. */
  #usedBytes = 0;
  #isClosed = false;

  private constructor(options: BlobStoreOptions, lock: DirectoryLock) {
    this.#options = options;
    this.#lock = lock;
  }

  static async open(options: BlobStoreOptions): Promise<BlobStore> {
    await makeDirectories(join(options.directory, "blobs")).catch(throwStorageError);
    const store = new BlobStore(options, await lockDirectory(options.directory));
    await store.#load().catch(async (error: unknown) => {
      await store.close();
      throwStorageError(error);
    });
    return store;
  }

  get tags(): ReadonlyMap<string, ContentHash> {
    return this.#tags;
  }

  stat(hash: ContentHash): BlobInfo | undefined {
    const entry = this.#entries.get(hash);
    return entry && infoOf(entry);
  }

  list(): BlobInfo[] {
    return Array.from(this.#entries.values(), infoOf);
  }

  pin(hash: ContentHash): () => void {
    const entry = this.#entries.get(hash);
    if (entry !== undefined) entry.uses++;
    this.#pins.set(hash, (this.#pins.get(hash) ?? 0) + 1);
    let isPinned = true;
    return () => {
      if (!isPinned) return;
      isPinned = false;
      const left = (this.#pins.get(hash) ?? 0) - 1;
      if (left > 0) this.#pins.set(hash, left);
      else this.#pins.delete(hash);
    };
  }

  /** Marks a blob as recently used. */
  touch(hash: ContentHash): void {
    const entry = this.#entries.get(hash);
    if (entry !== undefined) entry.usedMs = this.#options.clock.wallMs();
  }

  /** Sets a tag durably, or removes it if `hash` is undefined. */
  async setTag(name: string, hash: ContentHash | undefined): Promise<void> {
    const unpin = hash === undefined ? undefined : this.pin(hash);
    await this.#exclusive("tags", async () => {
      const tags = new Map(this.#tags);
      if (hash === undefined) tags.delete(name);
      else tags.set(name, hash);
      await writeTags(this.#path("tags.json"), tags);
      this.#tags = tags;
    }).finally(unpin);
  }

  async writer(): Promise<BlobWriter> {
    const path = this.#path("tmp", randomUUID());
    return blobWriter(await this.#exclusive(path, () => open(path, "wx", 0o600)), path, {
      reserve: (bytes) => this.#reserve(bytes),
      release: (bytes) => this.#account(-bytes),
      pin: (hash) => this.pin(hash),
      install: (tree) => this.#exclusive(tree.hash, () => this.#install(path, tree)),
    });
  }

  /** Opens a blob. Returns undefined if it is not stored, or was dropped because its tree is damaged. */
  async file(hash: ContentHash): Promise<BlobFile | undefined> {
    return this.#files.get(hash) ?? this.#exclusive(hash, () => this.#open(hash));
  }

  /** Opens a blob, creating an empty partial one if it is not stored. */
  createPartial(tree: HashTree): Promise<BlobFile> {
    return this.#exclusive(tree.hash, async () => (await this.#open(tree.hash)) ?? this.#createPartial(tree));
  }

  /** Renames a blob between partial and complete, after it gained its last group or lost one. */
  updateState(file: BlobFile): Promise<void> {
    const { hash } = file.tree;
    return this.#exclusive(hash, async () => {
      const entry = this.#entries.get(hash);
      const complete = file.missingGroups === 0;
      if (entry === undefined || entry.complete === complete) return;
      try {
        if (complete) await file.sync();
        await rename(this.#blobPath(hash, entry.complete), this.#blobPath(hash, complete));
      } catch (error) {
        await this.#drop(entry);
        throw error;
      }
      await syncDirectory(this.#path("blobs")).finally(() => (entry.complete = complete));
    });
  }

  /** Marks groups that failed verification as missing, so that they are fetched again. */
  async markDamaged(file: BlobFile, groups: readonly number[]): Promise<void> {
    this.#reportDamage(file.tree.hash);
    for (const group of groups) file.markMissing(group);
    await this.updateState(file);
  }

  /** Checks a blob against its hash and marks damaged groups as missing. Returns true if it is complete and intact. */
  async verify(hash: ContentHash, pause?: () => Promise<void>): Promise<boolean> {
    const unpin = this.pin(hash);
    try {
      const file = await this.file(hash);
      const entry = this.#entries.get(hash);
      if (file === undefined || entry?.complete !== true) return false;
      const bad = await file.findBadGroups(pause);
      await file.repairTrailer();
      if (bad.length > 0) await this.markDamaged(file, bad);
      entry.verifiedMs = this.#options.clock.wallMs();
      const used = new Date(entry.usedMs);
      const verified = new Date(entry.verifiedMs);
      await this.#exclusive(hash, () => utimes(this.#blobPath(hash, entry.complete), used, verified));
      return bad.length === 0;
    } finally {
      unpin();
    }
  }

  /** Removes a blob unless it is pinned, tagged or retained. Returns true if it was removed. */
  async remove(hash: ContentHash): Promise<boolean> {
    const entry = this.#entries.get(hash);
    if (entry === undefined || this.#pins.has(hash) || this.#tags.values().some((tagged) => tagged === hash))
      return false;
    // Creating a tag or any other reference takes a pin first, so an unchanged count means that these checks still hold.
    const { uses } = entry;
    const isUnused = (): boolean => this.#entries.get(hash) === entry && entry.uses === uses;
    if ((await this.#options.isRetained(hash)) || !isUnused()) return false;
    return this.#exclusive(hash, async () => {
      if (!isUnused()) return false;
      await this.#drop(entry);
      return true;
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#mutex.idle();
    await Promise.all(Array.from(this.#files.keys(), (hash) => this.#closeFile(hash)));
    await this.#lock.release();
  }

  async #load(): Promise<void> {
    await rm(this.#path("tmp"), { recursive: true, force: true });
    await makeDirectories(this.#path("tmp"));
    this.#tags = await readTags(this.#path("tags.json"));
    for (const name of await readdir(this.#path("blobs"))) {
      if (!/^[0-9a-f]{64}(?:\.partial)?$/.test(name)) continue;
      const hash = name.slice(0, 64) as ContentHash;
      const { size, atimeMs, mtimeMs } = await stat(this.#path("blobs", name));
      this.#add({ hash, size: blobSizeOf(size) }, name === hash, { usedMs: atimeMs, verifiedMs: mtimeMs });
    }
  }

  async #open(hash: ContentHash): Promise<BlobFile | undefined> {
    const entry = this.#entries.get(hash);
    if (entry === undefined || this.#files.has(hash)) return this.#files.get(hash);
    const file = await BlobFile.open(this.#blobPath(hash, entry.complete), entry);
    if (file !== undefined) return this.#keepOpen(file);
    this.#reportDamage(hash);
    await this.#drop(entry);
    return undefined;
  }

  async #createPartial(tree: HashTree): Promise<BlobFile> {
    await this.#reserve(tree.size);
    const file = await BlobFile.create(this.#blobPath(tree.hash, false), tree).finally(() => this.#account(-tree.size));
    this.#add(tree, false);
    return this.#keepOpen(file);
  }

  /** Replaces any file that the blob already has, which completes a partial blob and repairs a damaged one. */
  async #install(temporaryPath: string, tree: HashTree): Promise<void> {
    const path = this.#blobPath(tree.hash, true);
    await rm(this.#blobPath(tree.hash, false), { force: true });
    await rename(temporaryPath, path);
    await syncDirectory(this.#path("blobs"));
    await this.#files.get(tree.hash)?.replace(await open(path, "r+"));
    this.#add(tree, true);
  }

  #add({ hash, size }: BlobRef, complete: boolean, times?: Pick<Entry, "usedMs" | "verifiedMs">): void {
    const nowMs = this.#options.clock.wallMs();
    this.#account(size - (this.#entries.get(hash)?.size ?? 0));
    this.#entries.set(hash, { hash, size, complete, uses: 0, usedMs: nowMs, verifiedMs: nowMs, ...times });
    this.#options.onAdded(hash);
  }

  async #drop({ hash, size, complete }: Entry): Promise<void> {
    this.#entries.delete(hash);
    this.#account(-size);
    this.#options.onRemoved(hash);
    await this.#closeFile(hash);
    await rm(this.#blobPath(hash, complete), { force: true });
  }

  /** Takes space for new bytes, evicting the least recently used blobs if necessary. */
  async #reserve(bytes: number): Promise<void> {
    const { directory, quotaBytes, minFreeBytes } = this.#options;
    let spareBytes = (await freeBytesAt(directory).catch(throwStorageError)) - minFreeBytes;
    const fits = (): boolean => bytes <= spareBytes && this.#usedBytes + bytes <= quotaBytes;
    if (!fits() && bytes <= Math.min(quotaBytes, spareBytes + this.#usedBytes)) {
      for (const { hash, size } of this.list().sort((a, b) => a.usedMs - b.usedMs)) {
        if (await this.remove(hash)) spareBytes += size;
        if (fits()) break;
      }
    }
    if (fits()) return this.#account(bytes);
    const reason =
      bytes > spareBytes
        ? `the disk is full (${minFreeBytes} bytes are kept free)`
        : `${this.#usedBytes} bytes of the quota of ${quotaBytes} are in use`;
    throw new ContentError("CONTENT_NO_SPACE", `no space for ${bytes} more bytes of content: ${reason}`);
  }

  #account(bytes: number): void {
    this.#usedBytes += bytes;
    this.#options.metrics.gauge("revoada_content_stored_bytes", this.#usedBytes);
  }

  async #keepOpen(file: BlobFile): Promise<BlobFile> {
    for (const hash of this.#files.keys())
      if (this.#files.size >= maxOpenFiles && !this.#pins.has(hash)) await this.#closeFile(hash);
    this.#files.set(file.tree.hash, file);
    return file;
  }

  async #closeFile(hash: ContentHash): Promise<void> {
    const file = this.#files.get(hash);
    this.#files.delete(hash);
    await file?.close();
  }

  #reportDamage(hash: ContentHash): void {
    this.#options.logger.warn("a stored blob is damaged", { hash });
    this.#options.metrics.count("revoada_content_damaged_blobs_total");
  }

  async #exclusive<T>(key: string, task: () => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new ContentError("CONTENT_CLOSED", "the content store is closed");
    return this.#mutex.run(key, task).catch(throwStorageError);
  }

  #path(...parts: readonly string[]): string {
    return join(this.#options.directory, ...parts);
  }

  #blobPath(hash: ContentHash, complete: boolean): string {
    return this.#path("blobs", complete ? hash : `${hash}.partial`);
  }
}

function infoOf({ uses: _uses, ...info }: Entry): BlobInfo {
  return info;
}
