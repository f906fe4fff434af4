import type { Clock } from "@revoada/fabric";
import { type ByteSource, collectChunks } from "@revoada/utils";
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

/** Reads a source into memory. Rejects with `CONTENT_TOO_LARGE` beyond `maxBytes`. */
export async function readAll(source: ByteSource, what: string, maxBytes: number): Promise<Buffer> {
  const tooLarge = (): Error => new ContentError("CONTENT_TOO_LARGE", `${what} is larger than ${maxBytes} bytes`);
  return Buffer.concat(await collectChunks(source, maxBytes, tooLarge));
}
