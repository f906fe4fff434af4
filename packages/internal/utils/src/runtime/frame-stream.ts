import type { AgentFrame, AgentStream } from "@revoada/fabric";

/** A queue of frames with one consumer and backpressure. */
export class FrameQueue {
  readonly #frames: { readonly frame: AgentFrame; readonly taken: () => void }[] = [];
  #isOver = false;
  #error: Error | undefined;
  #wake: () => void = () => undefined;

  /** Resolves once the frame was consumed or the queue was cancelled. */
  push(frame: AgentFrame): Promise<void> {
    if (this.#isOver) return Promise.resolve();
    return new Promise((taken) => {
      this.#frames.push({ frame, taken });
      this.#wake();
    });
  }

  /** Ends the stream after the queued frames, optionally with an error. */
  end(error?: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#error = error;
    this.#wake();
  }

  /** Discards the queued frames because the consumer is gone. */
  cancel(): void {
    this.end();
    for (const { taken } of this.#frames.splice(0)) taken();
  }

  async *frames(): AsyncGenerator<AgentFrame, void, undefined> {
    for (;;) {
      const next = this.#frames.shift();
      if (next !== undefined) {
        next.taken();
        yield next.frame;
      } else if (this.#isOver) {
        if (this.#error !== undefined) throw this.#error;
        return;
      } else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}

/** A call whose frames come from a queue. */
export function queuedStream(options: {
  readonly queue: FrameQueue;
  readonly send: (frame: AgentFrame) => Promise<void>;
  readonly close: () => Promise<void>;
}): AgentStream {
  const { queue, send, close } = options;
  return {
    send,
    receive: () => queue.frames(),
    async [Symbol.asyncDispose]() {
      queue.cancel();
      await close();
    },
  };
}

const encoder = new TextEncoder();

/** The last frame of a call. */
export function exitFrame(
  end: { readonly code: number } | { readonly signal: string } | { readonly error: string },
): AgentFrame {
  return { channel: "exit", bytes: encoder.encode(JSON.stringify(end)) };
}
