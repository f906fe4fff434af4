/** Bytes in chunks. */
export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Reads all chunks of a source. Rejects with `tooLarge` of the bytes seen, as soon as they exceed `maxBytes`. */
export async function collectChunks(
  source: ByteSource,
  maxBytes: number,
  tooLarge: (bytes: number) => Error,
): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of source) {
    size += chunk.length;
    if (size > maxBytes) throw tooLarge(size);
    chunks.push(chunk);
  }
  return chunks;
}
