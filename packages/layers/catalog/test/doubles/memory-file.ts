import type { WritableFile } from "../../src/store/tree/tree-writer.ts";

/** An in-memory file that simulates failures and power cuts. */
export class MemoryFile implements WritableFile {
  #bytes: Buffer;
  /** Writes since the last sync, oldest first. */
  #unsynced: { readonly at: number; readonly before: Buffer }[] = [];
  syncs = 0;
  /** Called before each sync. Throw to fail the sync. */
  beforeSync: (sync: number) => void = () => undefined;
  /** The same for reads. */
  beforeRead: (at: number, length: number) => void = () => undefined;

  constructor(bytes: Buffer = Buffer.alloc(0)) {
    this.#bytes = bytes;
  }

  get length(): number {
    return this.#bytes.length;
  }

  read(target: Uint8Array, at: number): number {
    this.beforeRead(at, target.length);
    return this.#bytes.copy(target, 0, at, at + target.length);
  }

  write(bytes: Uint8Array, at: number): void {
    const end = at + bytes.length;
    if (end > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes, Buffer.alloc(end - this.#bytes.length)]);
    this.#unsynced.push({ at, before: Buffer.from(this.#bytes.subarray(at, end)) });
    this.#bytes.set(bytes, at);
  }

  sync(): void {
    this.syncs += 1;
    this.beforeSync(this.syncs);
    this.#unsynced = [];
  }

  truncate(length: number): void {
    this.#bytes = Buffer.from(this.#bytes.subarray(0, length));
  }

  flip(bit: number): void {
    const at = bit >>> 3;
    this.#bytes[at] = (this.#bytes[at] as number) ^ (1 << (bit & 7));
  }

  copy(): MemoryFile {
    return new MemoryFile(Buffer.from(this.#bytes));
  }

  /** The contents after a power cut. `isKept` decides which unsynced writes survive. */
  afterPowerCut(isKept: (write: number) => boolean): MemoryFile {
    const bytes = Buffer.from(this.#bytes);
    const writes = this.#unsynced;
    for (let write = writes.length - 1; write >= 0; write--) {
      const { at, before } = writes[write] as { at: number; before: Buffer };
      if (!isKept(write)) before.copy(bytes, at);
    }
    return new MemoryFile(bytes);
  }
}
