import type { Catalog, RestoredEntry } from "@revoada/fabric";

/**
 * Checks a snapshot and visits its entries, without changing anything. Only the catalog knows the format, so this begins a restore, and breaks it off
 * before its first command.
 */
export async function scanSnapshot(
  catalog: Catalog,
  chunks: AsyncIterable<Uint8Array>,
  visit: (entry: RestoredEntry) => unknown,
  signal?: AbortSignal,
): Promise<void> {
  const end = new Error("the snapshot was only read");
  let isTransforming = false;
  async function* guarded(): AsyncGenerator<Uint8Array> {
    yield* chunks;
    // A catalog that ignores the option must never see the end of the snapshot.
    if (!isTransforming) throw end;
  }
  async function* transform(
    batches: AsyncIterable<readonly RestoredEntry[]>,
  ): AsyncGenerator<readonly RestoredEntry[]> {
    isTransforming = true;
    for await (const batch of batches) {
      for (const entry of batch) await visit(entry);
      yield [];
    }
    throw end;
  }
  await catalog.restore(guarded(), { transform, ...(signal && { signal }) }).catch((error: unknown) => {
    if (error !== end) throw error;
  });
}
