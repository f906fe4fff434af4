import type { ContentHash } from "@revoada/fabric";
import type { ByteSource } from "@revoada/utils";
import { ContentError } from "../errors.ts";
import { groupBytes, hashGroup } from "./blake3.ts";
import { HashTree, maxBlobBytes } from "./tree.ts";
import { batchBytes, hashBatch } from "./worker.ts";

/** Receives the input in batches, concurrently with hashing. The buffer is reused afterwards. */
type BatchSink = (bytes: Uint8Array, position: number) => Promise<void>;

/** Builds the hash tree of a stream. Calls must not overlap. */
export class TreeHasher {
  readonly #batch = Buffer.allocUnsafeSlow(batchBytes);
  readonly #leaves: Uint8Array[] = [];
  readonly #sink: BatchSink | undefined;
  #position = 0;
  #filled = 0;

  constructor(sink?: BatchSink) {
    this.#sink = sink;
  }

  get size(): number {
    return this.#position + this.#filled;
  }

  async update(bytes: Uint8Array): Promise<void> {
    if (this.size + bytes.length > maxBlobBytes)
      throw new ContentError("CONTENT_TOO_LARGE", `a blob may have at most ${maxBlobBytes} bytes`);
    for (let at = 0; at < bytes.length;) {
      if (this.#filled === batchBytes) await this.#flush();
      const part = bytes.subarray(at, at + batchBytes - this.#filled);
      this.#batch.set(part, this.#filled);
      this.#filled += part.length;
      at += part.length;
    }
  }

  async finish(): Promise<HashTree> {
    await this.#flush();
    return HashTree.from(this.size, Buffer.concat(this.#leaves));
  }

  async #flush(): Promise<void> {
    const bytes = this.#batch.subarray(0, this.#filled);
    const [leaves] = await Promise.all([
      this.size <= groupBytes
        ? Promise.resolve(hashGroup(bytes, 0, true))
        : hashBatch(bytes, this.#position / groupBytes),
      this.#sink?.(bytes, this.#position),
    ]);
    this.#leaves.push(leaves);
    this.#position += bytes.length;
    this.#filled = 0;
  }
}

/** The BLAKE3 hash of a stream, as `b3sum` prints it. Input beyond 8 MiB is hashed in a worker thread. */
export async function contentHash(source: ByteSource): Promise<ContentHash> {
  const hasher = new TreeHasher();
  for await (const chunk of source) await hasher.update(chunk);
  return (await hasher.finish()).hash;
}
