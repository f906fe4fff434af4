import { randomUUID } from "node:crypto";
import { type FileHandle, open, statfs, unlink } from "node:fs/promises";
import { join } from "node:path";
import type { Spool } from "@revoada/fabric";
import { CatalogStoreFailedError, CatalogTooLargeError } from "../errors.ts";

/** What is spooled is later written to the log and to the store. */
const laterCopies = 2;

/** A spool in an unlinked file, so that a crash leaves nothing behind. It never takes more than a third of the free space. */
export class FileSpool implements Spool {
  readonly #directory: string;
  readonly #file: FileHandle;
  readonly #freeBytesOf: typeof freeBytesIn;
  readonly #lengths: number[] = [];
  #bytes = 0;

  private constructor(directory: string, file: FileHandle, freeBytesOf: typeof freeBytesIn) {
    this.#directory = directory;
    this.#file = file;
    this.#freeBytesOf = freeBytesOf;
  }

  static async open(directory: string, freeBytesOf: typeof freeBytesIn = freeBytesIn): Promise<FileSpool> {
    const path = join(directory, `spool-${randomUUID()}`);
    const file = await checked(directory, open(path, "wx+", 0o600));
    try {
      await checked(directory, unlink(path));
      return new FileSpool(directory, file, freeBytesOf);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async append(chunk: Uint8Array): Promise<void> {
    const freeBytes = await checked(this.#directory, this.#freeBytesOf(this.#directory));
    const bytes = this.#bytes + chunk.length;
    if (freeBytes < chunk.length + laterCopies * bytes) {
      const free = `${freeBytes + this.#bytes} bytes are free in ${this.#directory}`;
      throw new CatalogTooLargeError(
        `not enough disk space: ${free}, and ${laterCopies + 1} times the size of the data are needed`,
      );
    }
    await checked(this.#directory, this.#file.appendFile(chunk));
    this.#lengths.push(chunk.length);
    this.#bytes = bytes;
  }

  async *chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    let at = 0;
    for (const length of this.#lengths) {
      const chunk = new Uint8Array(length);
      for (let done = 0; done < length;) {
        const { bytesRead } = await checked(this.#directory, this.#file.read(chunk, done, length - done, at + done));
        if (bytesRead === 0) throw new CatalogStoreFailedError(`a temporary file in ${this.#directory} is truncated`);
        done += bytesRead;
      }
      at += length;
      yield chunk;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.close();
  }
}

async function freeBytesIn(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

function checked<T>(directory: string, operation: Promise<T>): Promise<T> {
  return operation.catch((cause: Error) => {
    throw new CatalogStoreFailedError(`failed to use a temporary file in ${directory}: ${cause.message}`, { cause });
  });
}
