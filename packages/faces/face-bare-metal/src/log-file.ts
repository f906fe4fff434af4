import { statSync } from "node:fs";
import { appendFile, open, writeFile } from "node:fs/promises";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { KeyedMutex, Notifier } from "@revoada/utils";

const chunkBytes = 64 * 1024;

/** A log that is read by byte offsets, as supervisord's API does. */
export interface Log {
  size(): Promise<number>;
  read(offset: number, length: number): AsyncIterable<Uint8Array>;
  /** Yields the last `backlogBytes`, then what is appended. */
  follow(backlogBytes: number, signal: AbortSignal): AsyncIterable<Uint8Array>;
  clear(): Promise<void>;
}

/** A log in a file that starts over when it is full. */
export class LogFile implements Log {
  readonly #path: string;
  readonly #maxBytes: number;
  readonly #grown = new Notifier();
  readonly #mutex = new KeyedMutex();
  #size: number;
  #dropped: number;

  constructor(path: string, maxBytes: number) {
    this.#path = path;
    this.#maxBytes = maxBytes;
    this.#size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    this.#dropped = readJsonFile<number>(`${path}.dropped`) ?? 0;
  }

  /** All bytes ever appended, including those that were cleared. */
  get totalBytes(): number {
    return this.#dropped + this.#size;
  }

  append(bytes: Uint8Array): Promise<void> {
    return this.#mutex.run(this.#path, async () => {
      if (this.#size >= this.#maxBytes) await this.#truncate();
      await appendFile(this.#path, bytes, { mode: 0o600 });
      this.#size += bytes.length;
      this.#grown.notify();
    });
  }

  clear(): Promise<void> {
    return this.#mutex.run(this.#path, () => this.#truncate());
  }

  size(): Promise<number> {
    return this.#mutex.run(this.#path, async () => this.#size);
  }

  async *read(offset: number, length: number): AsyncGenerator<Uint8Array> {
    const end = Math.min(offset + length, this.#size);
    if (offset >= end) return;
    const file = await open(this.#path);
    yield* file.createReadStream({ start: offset, end: end - 1, highWaterMark: chunkBytes });
  }

  async *follow(backlogBytes: number, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    for (let position = this.totalBytes - backlogBytes; !signal.aborted;) {
      const offset = Math.max(0, position - this.#dropped);
      position = this.totalBytes;
      yield* this.read(offset, this.#size - offset);
      await this.#grown.until(() => this.totalBytes > position, signal);
    }
  }

  async #truncate(): Promise<void> {
    await writeFile(this.#path, "", { mode: 0o600 });
    [this.#dropped, this.#size] = [this.totalBytes, 0];
    replaceFile(`${this.#path}.dropped`, JSON.stringify(this.#dropped), 0o600);
  }
}
