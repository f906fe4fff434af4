import type { Writable } from "node:stream";

/** Smaller responses are not worth counting. */
const smallBytes = 4_096;

/** Breaks off a response, so that its client cannot take it for complete. */
export function reset(output: Writable): void {
  output.destroy(new Error("the response was broken off"));
}

export function isOpen(output: Writable): boolean {
  return !output.destroyed && !output.writableEnded;
}

/** Writes responses, and bounds the memory of those that clients do not read: beyond the limit, the one that has waited longest is reset. */
export class Outbox {
  readonly #waiting = new Map<Writable, { bytes: number; readonly done: PromiseWithResolvers<void> }>();
  #freeBytes: number;

  constructor(maxBytes: number) {
    this.#freeBytes = maxBytes;
  }

  /** If the output is full, returns a promise that resolves when it can take more, or is closed. */
  write(output: Writable, bytes: Uint8Array): Promise<void> | undefined {
    return isOpen(output) && !output.write(bytes) ? this.#hold(output, bytes.length) : undefined;
  }

  end(output: Writable, bytes: Uint8Array): void {
    if (!isOpen(output)) return;
    output.end(bytes);
    if (bytes.length > smallBytes) void this.#hold(output, bytes.length);
  }

  #hold(output: Writable, bytes: number): Promise<void> {
    let held = this.#waiting.get(output);
    if (held === undefined) {
      held = { bytes: 0, done: Promise.withResolvers() };
      this.#waiting.set(output, held);
      const release = (): void => this.#release(output.off("drain", release).off("close", release));
      output.on("drain", release).on("close", release);
    }
    held.bytes += bytes;
    this.#freeBytes -= bytes;
    for (const oldest of this.#waiting.keys()) {
      if (this.#freeBytes >= 0 || this.#waiting.size === 1) break;
      this.#release(oldest);
      reset(oldest);
    }
    return held.done.promise;
  }

  #release(output: Writable): void {
    const held = this.#waiting.get(output);
    this.#waiting.delete(output);
    this.#freeBytes += held?.bytes ?? 0;
    held?.done.resolve();
  }
}
