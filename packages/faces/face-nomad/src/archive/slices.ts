// Passes over hundreds of megabytes that let other work run in between.
import { setImmediate } from "node:timers/promises";
import { collectChunks } from "@revoada/utils";

const sliceBytes = 2 * 1024 * 1024;

/** Gives the bytes in slices, and waits for the next turn of the event loop after every few megabytes. */
export async function* slices(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  let sinceTurn = 0;
  for (const chunk of chunks)
    for (let start = 0; start < chunk.length; start += sliceBytes) {
      const slice = chunk.subarray(start, start + sliceBytes);
      yield slice;
      if ((sinceTurn += slice.length) >= sliceBytes) sinceTurn = await setImmediate(0);
    }
}

/** Reads a stream into one buffer. Rejects with `ERR_BUFFER_TOO_LARGE` beyond `maxBytes`. */
export async function collect(stream: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const tooLarge = (): Error =>
    Object.assign(new Error(`the file is larger than ${maxBytes} bytes`), { code: "ERR_BUFFER_TOO_LARGE" });
  const chunks = await collectChunks(stream, maxBytes, tooLarge);
  const whole = Buffer.alloc(chunks.reduce((size, chunk) => size + chunk.length, 0));
  let offset = 0;
  for await (const slice of slices(chunks)) {
    whole.set(slice, offset);
    offset += slice.length;
  }
  return whole;
}
