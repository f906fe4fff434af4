import type { FileHandle } from "node:fs/promises";
import { throwStorageError } from "../errors.ts";

/** Unsynced data of one file is limited to about this, because a long flush delays every other fsync on the disk, such as a Raft log's. */
export const syncEveryBytes: number = 8 * 1024 * 1024;

/** Writes all bytes. A full disk first shows as a short write, and as ENOSPC only on the next one. */
export async function writeAt(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let at = 0; at < bytes.length;)
    at += (await file.write(bytes, at, bytes.length - at, position + at).catch(throwStorageError)).bytesWritten;
}

/** Fills the buffer. Bad sectors and bytes beyond the end of a truncated file read as zeros, and so fail verification. */
export async function readAt(file: FileHandle, buffer: Buffer, position: number): Promise<Buffer> {
  for (let at = 0; at < buffer.length;) {
    const { bytesRead } = await file
      .read(buffer, at, buffer.length - at, position + at)
      .catch((error: NodeJS.ErrnoException) => (error.code === "EIO" ? { bytesRead: 0 } : throwStorageError(error)));
    if (bytesRead === 0) return buffer.fill(0, at);
    at += bytesRead;
  }
  return buffer;
}
