import type { Clock } from "@revoada/fabric";

/** A write needs several turns of the event loop, and waits for one slice in each. */
const sliceMs = 0.5;

/** Passes a bulk stream through, and yields to the event loop after 0.5 ms or `sliceBytes`. The time includes the work of the consumer. */
export async function* pacedChunks(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  clock: Clock,
  sliceBytes: number = Number.POSITIVE_INFINITY,
): AsyncGenerator<Uint8Array, void, undefined> {
  let sinceMs = clock.monotonicMs();
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.length;
    if (bytes < sliceBytes && clock.monotonicMs() - sinceMs < sliceMs) continue;
    await new Promise<void>((resolve) => clock.nextTurn(resolve));
    sinceMs = clock.monotonicMs();
    bytes = 0;
  }
}
