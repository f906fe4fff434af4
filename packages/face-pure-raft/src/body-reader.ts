import { Worker } from "node:worker_threads";
import type { FaceComponents } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import { FaceInternalError } from "./errors.ts";
import { readBody, type BodyInput, type EncodedResource } from "./read-body.ts";
import type { ReadingAnswer } from "./reading-thread.ts";
import { carriedError } from "./wire/failure.ts";

/** Larger bodies would keep the event loop for too long: a megabyte of YAML takes a tenth of a second. */
const maxInlineBytes = 32 * 1024;
const idleMs = 30_000;

/** The worker's extension follows this file's: `.ts` from sources, `.js` when compiled. */
const threadUrl = import.meta.url.endsWith(".ts")
  ? new URL("./reading-thread.ts", import.meta.url)
  : new URL("./reading-thread.js", import.meta.url);

interface Waiting {
  readonly resolve: (resources: readonly EncodedResource[]) => void;
  readonly reject: (error: Error) => void;
}

/** Reads bodies; large ones in a thread, which is started when it is needed and ended when it has been idle for 30 s. */
export class BodyReader {
  readonly #components: Pick<FaceComponents, "formats" | "clock" | "logger">;
  #thread: Worker | undefined;
  /** The thread answers in order. */
  #waiting: Waiting[] = [];
  #cancelEnd: (() => void) | undefined;

  constructor(components: Pick<FaceComponents, "formats" | "clock" | "logger">) {
    this.#components = components;
  }

  /** Small bodies are read synchronously. */
  read(input: BodyInput): readonly EncodedResource[] | Promise<readonly EncodedResource[]> {
    const { formats } = this.#components;
    // The thread has the formats of `@revoada/format` and no others.
    if (input.body.length <= maxInlineBytes || formats !== defaultFormats()) return readBody(formats, input);
    const { format, source } = input;
    const body = new Uint8Array(input.body);
    this.#cancelEnd?.();
    const thread = (this.#thread ??= this.#start());
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      thread.postMessage({ format, body, ...(source === undefined ? {} : { source }) }, [body.buffer]);
    });
  }

  /** Stops the thread and rejects its pending reads. */
  close(): void {
    this.#cancelEnd?.();
    const thread = this.#thread;
    if (thread === undefined) return;
    this.#ended(thread);
    void thread.terminate();
  }

  #start(): Worker {
    const thread = new Worker(threadUrl, { name: "revoada-bodies" });
    thread.unref();
    thread.on("message", (answer: ReadingAnswer) => this.#take(answer));
    thread.on("error", (error) => {
      this.#components.logger.error("the thread that reads large bodies failed", { error });
      this.#ended(thread);
    });
    thread.on("exit", () => this.#ended(thread));
    return thread;
  }

  #take(answer: ReadingAnswer): void {
    const waiting = this.#waiting.shift();
    if ("resources" in answer) waiting?.resolve(answer.resources);
    else waiting?.reject(carriedError(answer.failure) ?? new FaceInternalError());
    if (this.#waiting.length === 0) this.#cancelEnd = this.#components.clock.schedule(idleMs, () => this.close());
  }

  #ended(thread: Worker): void {
    if (this.#thread !== thread) return;
    this.#thread = undefined;
    for (const { reject } of this.#waiting.splice(0)) reject(new FaceInternalError());
  }
}
