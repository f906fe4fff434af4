import {
  closeSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { type TreeWriter as Writer, TreeWriter, type WritableFile } from "./tree-writer.ts";

/** A file read with system calls instead of a memory map, so that an unreadable sector is an error and not SIGBUS. */
export class SystemFile implements WritableFile {
  readonly #descriptor: number;

  constructor(path: string, flags: "r" | "r+" | "w+") {
    this.#descriptor = openSync(path, flags, 0o600);
  }

  get length(): number {
    return fstatSync(this.#descriptor).size;
  }

  read(target: Uint8Array, at: number): number {
    let read = 0;
    while (read < target.length) {
      const count = readSync(this.#descriptor, target, read, target.length - read, at + read);
      if (count === 0) break;
      read += count;
    }
    return read;
  }

  write(bytes: Uint8Array, at: number): void {
    for (let written = 0; written < bytes.length;)
      written += writeSync(this.#descriptor, bytes, written, bytes.length - written, at + written);
  }

  sync(): void {
    fdatasyncSync(this.#descriptor);
  }

  truncate(length: number): void {
    ftruncateSync(this.#descriptor, length);
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}

/** Makes the names in a directory durable. */
export function syncDirectory(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Atomically creates or replaces a store file. `fill` writes its content. */
export function createStoreFile(path: string, fill: (writer: Writer) => void = () => undefined): void {
  const draft = `${path}.new`;
  const file = new SystemFile(draft, "w+");
  try {
    TreeWriter.create(file);
    fill(new TreeWriter(file));
    file.close();
  } catch (error) {
    file.close();
    rmSync(draft, { force: true });
    throw error;
  }
  renameSync(draft, path);
  syncDirectory(dirname(path));
}
