/**
 * The file of a blob: its bytes, the leaves of its hash tree, and a magic with the format version.
 *
 * A partial blob is a sparse file of the same layout. Which groups it has is not recorded but found by hashing, so no crash can make the two disagree.
 */
import { open, rm, type FileHandle } from "node:fs/promises";
import type { ContentHash } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { throwStorageError } from "../errors.ts";
import { groupBytes, hashBytes } from "../hash/blake3.ts";
import { groupCount, HashTree } from "../hash/tree.ts";
import { batchBytes, hashBatch } from "../hash/worker.ts";
import { readAt, syncEveryBytes, writeAt } from "./files.ts";

const magic = Buffer.from("RVDBLOB\u0001");

/** The size of the blob in a file of this length. */
export function blobSizeOf(fileBytes: number): number {
  const body = fileBytes - magic.length;
  return Math.max(0, body - hashBytes * Math.ceil(body / (groupBytes + hashBytes)));
}

export function trailerOf(tree: HashTree): Buffer {
  return Buffer.concat([tree.leaves, magic]);
}

/** Reads the hash tree of a file. Returns undefined if it is damaged. */
async function readTree(handle: FileHandle, hash: ContentHash, size: number): Promise<HashTree | undefined> {
  const trailer = await readAt(handle, Buffer.alloc(groupCount(size) * hashBytes + magic.length), size);
  const tree = await HashTree.from(size, trailer.subarray(0, -magic.length));
  return tree.hash === hash && trailer.subarray(-magic.length).equals(magic) ? tree : undefined;
}

/** An open blob, complete or partial. */
export class BlobFile {
  readonly tree: HashTree;
  #handle: FileHandle;
  readonly #present: Uint8Array;
  #missing = 0;
  #unsyncedBytes = 0;
  #syncing: Promise<void> = Promise.resolve();

  private constructor(handle: FileHandle, tree: HashTree) {
    this.tree = tree;
    this.#handle = handle;
    this.#present = new Uint8Array(tree.groups).fill(1);
  }

  /** Opens a stored blob. Returns undefined if the file is gone or its tree is damaged. */
  static async open(
    path: string,
    blob: { readonly hash: ContentHash; readonly size: number; readonly complete: boolean },
  ): Promise<BlobFile | undefined> {
    const handle = await open(path, "r+").catch((error: NodeJS.ErrnoException) =>
      error.code === "ENOENT" ? undefined : throwStorageError(error),
    );
    if (handle === undefined) return undefined;
    try {
      const tree = await readTree(handle, blob.hash, blob.size);
      const file = tree && new BlobFile(handle, tree);
      if (file === undefined) await handle.close();
      else if (!blob.complete) for (const group of await file.findBadGroups()) file.markMissing(group);
      return file;
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** Creates a partial blob without any group. */
  static async create(path: string, tree: HashTree): Promise<BlobFile> {
    const file = new BlobFile(await open(path, "w+", 0o600), tree);
    file.#present.fill(0);
    file.#missing = tree.groups;
    await writeAt(file.#handle, trailerOf(tree), tree.size).catch(async (error: unknown) => {
      await file.close();
      await rm(path);
      throw error;
    });
    return file;
  }

  get missingGroups(): number {
    return this.#missing;
  }

  get storedBytes(): number {
    return Math.max(0, this.tree.size - this.#missing * groupBytes);
  }

  has(group: number): boolean {
    return this.#present[group] === 1;
  }

  /** The first missing group in `[from, to)`, or `to` if all are present. */
  firstMissing(from: number, to: number): number {
    while (from < to && this.has(from)) from++;
    return from;
  }

  markMissing(group: number): void {
    if (this.has(group)) this.#missing++;
    this.#present[group] = 0;
  }

  /** Reads groups without verifying them. */
  read(first: number, count: number, into?: Buffer): Promise<Buffer> {
    const length = this.tree.lengthOf(first, count);
    return readAt(this.#handle, into?.subarray(0, length) ?? Buffer.allocUnsafeSlow(length), first * groupBytes);
  }

  /** Writes a group that the caller has verified. */
  async write(group: number, bytes: Uint8Array): Promise<void> {
    await writeAt(this.#handle, bytes, group * groupBytes);
    if (!this.has(group)) this.#missing--;
    this.#present[group] = 1;
    this.#unsyncedBytes += bytes.length;
    if (this.#unsyncedBytes < syncEveryBytes) return;
    const previous = this.#syncing;
    // Runs in the background; a failure surfaces in the next sync.
    this.sync().catch(ignore("the next sync fails too"));
    await previous;
  }

  /** Flushes the file. After one failure all later calls fail, because the kernel may have dropped the data. */
  sync(): Promise<void> {
    this.#unsyncedBytes = 0;
    this.#syncing = this.#syncing.then(() => this.#handle.datasync()).catch(throwStorageError);
    return this.#syncing;
  }

  /** Hashes the whole file and returns the groups that do not match. Awaits `pause` after each MiB. */
  async findBadGroups(pause?: () => Promise<void>): Promise<number[]> {
    const { tree } = this;
    if (tree.groups === 1) return tree.verify(0, await this.read(0, 1)) ? [] : [0];
    const buffer = Buffer.allocUnsafeSlow(batchBytes);
    const step = batchBytes / groupBytes;
    const bad: number[] = [];
    for (let first = 0; first < tree.groups; first += step) {
      const leaves = await hashBatch(await this.read(first, step, buffer), first);
      for (let at = 0, group = first; at < leaves.length; at += hashBytes, group++)
        if (tree.leaf(group).compare(leaves, at, at + hashBytes) !== 0) bad.push(group);
      await pause?.();
    }
    return bad;
  }

  /** Rewrites the trailer if it was damaged since the file was opened. */
  async repairTrailer(): Promise<void> {
    const { tree } = this;
    if ((await readTree(this.#handle, tree.hash, tree.size)) === undefined)
      await writeAt(this.#handle, trailerOf(tree), tree.size);
  }

  /** Switches to a complete file of the same blob. Reads and writes in progress finish on the old one. */
  async replace(handle: FileHandle): Promise<void> {
    const old = this.#handle;
    this.#handle = handle;
    this.#syncing = Promise.resolve();
    this.#present.fill(1);
    this.#missing = 0;
    await old.close();
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}
