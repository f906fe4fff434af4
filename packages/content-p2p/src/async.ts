import type { Clock } from "@revoada/fabric";
import { ContentError } from "./errors.ts";

/** Reports `CONTENT_TIMEOUT` when it has not been fed for `timeoutMs`. */
export class Watchdog {
  readonly #clock: Clock;
  #fedMs: number;
  #cancel: () => void;

  constructor(clock: Clock, timeoutMs: number, onTimeout: (error: ContentError) => void) {
    const check = (): void => {
      const leftMs = this.#fedMs + timeoutMs - clock.monotonicMs();
      if (leftMs > 0) this.#cancel = clock.schedule(leftMs, check);
      else onTimeout(new ContentError("CONTENT_TIMEOUT", `the transfer made no progress for ${timeoutMs} ms`));
    };
    this.#clock = clock;
    this.#fedMs = clock.monotonicMs();
    this.#cancel = clock.schedule(timeoutMs, check);
  }

  feed(): void {
    this.#fedMs = this.#clock.monotonicMs();
  }

  stop(): void {
    this.#cancel();
  }
}

/** Bytes in chunks. */
export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Reads a source into memory. Rejects with `CONTENT_TOO_LARGE` beyond `maxBytes`. */
export async function readAll(source: ByteSource, what: string, maxBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of source) {
    size += chunk.length;
    if (size > maxBytes) throw new ContentError("CONTENT_TOO_LARGE", `${what} is larger than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, size);
}
