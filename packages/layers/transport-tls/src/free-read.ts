/** Smaller reads are not worth freeing, and may come from Node's buffer pool. */
const minBytes = 8 * 1024;

/**
 * Frees a large read buffer whose bytes have been copied. It must not be used afterwards. Small buffers and views are
 * left to the garbage collector.
 *
 * Node allocates a buffer for every TLS record. These count towards V8's limits until collected, so with a small heap
 * every 16 MiB of input would cause a full collection of several milliseconds.
 */
export function freeRead(read: Uint8Array): void {
  const { buffer } = read;
  if (read.length < minBytes || read.length !== buffer.byteLength) return;
  if (buffer instanceof ArrayBuffer) buffer.transfer(0);
}
