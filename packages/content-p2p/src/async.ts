import { type Clock, onAbort } from "@revoada/fabric";
import { ContentError } from "./errors.ts";

/** Runs tasks with the same key one after the other. */
export class KeyedMutex {
  readonly #tails = new Map<string, Promise<unknown>>();

  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const result = (this.#tails.get(key) ?? Promise.resolve()).then(task, task);
    this.#tails.set(key, result);
    try {
      return await result;
    } finally {
      if (this.#tails.get(key) === result) this.#tails.delete(key);
    }
  }

  async idle(): Promise<void> {
    while (this.#tails.size > 0) await Promise.allSettled(this.#tails.values());
  }
}

/** Calls `listener` when the signal aborts, or at once if it already has. Returns a function that removes the listener. */
export function whenAborted(signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) listener();
  return onAbort(signal, listener);
}

/** Waits for a promise, but rejects as soon as the signal aborts. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const remove = whenAborted(signal, () => reject(signal.reason as Error));
    promise.finally(remove).then(resolve, reject);
  });
}

export async function sleep(clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  await abortable(promise, signal).finally(clock.schedule(delayMs, resolve));
}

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
