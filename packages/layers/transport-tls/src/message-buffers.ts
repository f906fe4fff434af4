/** The most spare memory that a connection keeps. */
const keptBytes = 4 * 1024 * 1024;

/**
 * A pool of buffers for the large messages of one connection, for consumers that allow reuse.
 *
 * Allocating a buffer per message triggers a full garbage collection every few dozen messages.
 */
export class MessageBuffers {
  readonly #spare: Uint8Array[] = [];
  #spareBytes = 0;

  /** Returns an uninitialized buffer. */
  take(bytes: number): Uint8Array {
    const at = this.#spare.findIndex(({ length }) => length === bytes);
    if (at < 0) return Buffer.allocUnsafeSlow(bytes);
    const [found] = this.#spare.splice(at, 1) as [Uint8Array];
    this.#spareBytes -= bytes;
    return found;
  }

  /** Returns a consumed message's buffer to the pool. Views and oversized buffers are not kept. */
  give(message: Uint8Array): void {
    if (message.length !== message.buffer.byteLength || message.length > keptBytes) return;
    this.#spare.push(message);
    this.#spareBytes += message.length;
    while (this.#spareBytes > keptBytes) this.#spareBytes -= (this.#spare.shift() as Uint8Array).length;
  }

  clear(): void {
    this.#spare.length = 0;
    this.#spareBytes = 0;
  }
}
