import { rm, type FileHandle } from "node:fs/promises";
import type { ContentHash } from "@revoada/fabric";
import { ContentError, throwStorageError } from "../errors.ts";
import { TreeHasher } from "../hash/hasher.ts";
import type { HashTree } from "../hash/tree.ts";
import { trailerOf } from "./blob-file.ts";
import { syncEveryBytes, writeAt } from "./files.ts";

/** A blob's hash and its size in bytes. */
export interface BlobRef {
  readonly hash: ContentHash;
  readonly size: number;
}

/** A blob that is being written. Calls must not overlap, and `close` must always be called. */
export interface BlobWriter {
  /** The number of bytes written so far. */
  readonly size: number;
  /** Appends bytes. Rejects with `CONTENT_NO_SPACE` or `CONTENT_TOO_LARGE`. */
  write(bytes: Uint8Array): Promise<void>;
  /** Makes the blob durable and visible. It stays pinned until `close`. Rejects with `CONTENT_HASH_MISMATCH` if its hash is not `expected`. */
  commit(expected?: ContentHash): Promise<BlobRef>;
  /** Discards the bytes, or unpins the blob if it was committed. */
  close(): Promise<void>;
}

/** What a writer needs of its store. */
export interface WriterTarget {
  reserve(bytes: number): Promise<void>;
  release(bytes: number): void;
  pin(hash: ContentHash): () => void;
  /** Moves the finished file into the store. */
  install(tree: HashTree): Promise<void>;
}

/** Writes a blob to a temporary file. */
export function blobWriter(handle: FileHandle, path: string, target: WriterTarget): BlobWriter {
  let reservedBytes = 0;
  let unpin: (() => void) | undefined;
  const release = (): void => {
    target.release(reservedBytes);
    reservedBytes = 0;
  };
  const hasher = new TreeHasher(async (bytes, position) => {
    await target.reserve(bytes.length);
    reservedBytes += bytes.length;
    await writeAt(handle, bytes, position);
    if (reservedBytes % syncEveryBytes === 0) await handle.datasync().catch(throwStorageError);
  });
  return {
    get size() {
      return hasher.size;
    },
    write: (bytes) => hasher.update(bytes),
    async commit(expected) {
      const tree = await hasher.finish();
      if (expected !== undefined && tree.hash !== expected)
        throw new ContentError("CONTENT_HASH_MISMATCH", `expected blob ${expected}, got ${tree.hash}`);
      await writeAt(handle, trailerOf(tree), tree.size);
      await handle.datasync().catch(throwStorageError);
      await handle.close();
      unpin = target.pin(tree.hash);
      await target.install(tree);
      release();
      return { hash: tree.hash, size: tree.size };
    },
    async close() {
      unpin?.();
      release();
      await handle.close();
      await rm(path, { force: true });
    },
  };
}
