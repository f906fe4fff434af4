import { Readable } from "node:stream";
import { unlessAborted } from "@revoada/utils";
import type { CliIo } from "./io.ts";

/**
 * What the user types, for a question that others may follow. Stdin is paused between chunks, and stays open. Its own iterator would keep the process
 * alive and later input to itself, or close it.
 */
export async function* chunksOfInput({ stdin, signal }: CliIo): AsyncGenerator<Uint8Array, undefined> {
  const stream = stdin instanceof Readable ? stdin : Readable.from(stdin);
  while (!stream.readableEnded && !stream.destroyed) {
    const { promise, resolve } = Promise.withResolvers<Uint8Array | undefined>();
    const take = (chunk?: Uint8Array): void => {
      stream.off("data", take).off("end", take).pause();
      resolve(chunk);
    };
    stream.on("data", take).on("end", take).resume();
    const chunk = await unlessAborted(promise, signal).finally(() => take());
    if (chunk === undefined) return;
    yield chunk;
  }
}
