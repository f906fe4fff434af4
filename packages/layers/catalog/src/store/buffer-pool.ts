/** A flush needs two buffers beside the frozen memtable: its image and the next memtable. */
const maxSpares = 2;
/** Larger buffers are rare, and cost more to keep than to allocate. */
const maxSpareBytes = 8_388_608;

/** Reuses the buffers of memtables. Allocating and freeing megabytes for each flush fragments the heap of `malloc`, which then does not shrink. */
export class BufferPool {
  readonly #spares: ArrayBuffer[] = [];

  /** Returns a buffer of at least `bytes`, with arbitrary content. */
  take(bytes: number): ArrayBuffer {
    const spare = this.#spares.pop();
    if (spare !== undefined && spare.byteLength >= bytes) return spare;
    spare?.transfer(0);
    return new ArrayBuffer(bytes);
  }

  /** Detaches a buffer, so that stale views cannot read its next content. */
  release(buffer: ArrayBuffer): void {
    if (this.#spares.length >= maxSpares || buffer.byteLength > maxSpareBytes) return void buffer.transfer(0);
    this.#spares.push(buffer.transfer());
  }

  /** Frees the spare buffers without waiting for the garbage collector. */
  clear(): void {
    for (const spare of this.#spares.splice(0)) spare.transfer(0);
  }
}
