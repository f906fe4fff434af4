import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { FabricError } from "@revoada/fabric";
import { ignore, Mutex } from "@revoada/utils";
import { CatalogNewerFormatError, CatalogStoreCorruptError, CatalogStoreFailedError } from "../../errors.ts";
import { formatVersion, type Header } from "./header.ts";
import type { WriterResponse, WriterRequest } from "./thread.ts";

/** The worker's extension follows this file's: `.ts` from sources, `.js` when compiled. */
const threadUrl = import.meta.url.endsWith(".ts")
  ? new URL("./thread.ts", import.meta.url)
  : new URL("./thread.js", import.meta.url);

/** The buffers that move to the thread. */
function buffersOf(order: WriterRequest): ArrayBuffer[] {
  if (!("image" in order)) return [];
  return order.type === "flush" && order.journal ? [order.image.buffer, order.journal.buffer] : [order.image.buffer];
}

/** Sends requests to the writer thread, one at a time. */
export class WriterThread {
  readonly #path: string;
  readonly #worker: Worker;
  readonly #exited: Promise<unknown>;
  #pending:
    | { readonly resolve: (answer: WriterResponse) => void; readonly reject: (error: unknown) => void }
    | undefined;
  readonly #mutex = new Mutex();
  #failure: CatalogStoreFailedError | undefined;

  constructor(path: string) {
    this.#path = path;
    this.#worker = new Worker(threadUrl, {
      workerData: { path },
      name: "revoada-store",
      resourceLimits: { maxYoungGenerationSizeMb: 3 },
    });
    // An open store must not keep the process alive.
    this.#worker.unref();
    this.#exited = once(this.#worker, "exit").catch(ignore("the listener for errors handles it"));
    this.#worker.on("message", (answer: WriterResponse) => {
      const pending = this.#pending;
      this.#pending = undefined;
      this.#worker.unref();
      pending?.resolve(answer);
    });
    this.#worker.on("error", (cause) => this.#end(cause instanceof Error ? cause.message : String(cause)));
    this.#worker.on("exit", () => this.#end("the writer thread has exited"));
  }

  /** Rejects with `CATALOG_STORE_CORRUPT`, `CATALOG_NEWER_FORMAT` or `CATALOG_STORE_FAILED`. */
  ask(order: WriterRequest): Promise<Header | boolean | undefined> {
    return this.#mutex.run(async () => {
      const answer = await this.#send(order);
      if (answer.ok) return answer.result;
      throw this.#errorOf(answer);
    });
  }

  async close(): Promise<void> {
    await this.#mutex.idle();
    if (this.#failure === undefined) this.#worker.postMessage({ type: "close" } satisfies WriterRequest, []);
    this.#worker.ref();
    await this.#exited;
  }

  #send(order: WriterRequest): Promise<WriterResponse> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#pending = { resolve, reject };
      this.#worker.ref();
      this.#worker.postMessage(order, buffersOf(order));
    });
  }

  #errorOf({ reason, isDamaged, isDiskFull, newerFormat }: Extract<WriterResponse, { ok: false }>): FabricError {
    if (newerFormat !== undefined)
      return new CatalogNewerFormatError(`the store ${this.#path}`, newerFormat, formatVersion);
    if (isDamaged) return new CatalogStoreCorruptError(`${this.#path} is damaged: ${reason}`);
    const cause = isDiskFull && { cause: new FabricError("DISK_FULL", reason) };
    return new CatalogStoreFailedError(`${this.#path} cannot be written: ${reason}`, { retryable: true, ...cause });
  }

  #end(reason: string): void {
    this.#failure ??= new CatalogStoreFailedError(`${this.#path} cannot be written: ${reason}`);
    this.#worker.unref();
    this.#pending?.reject(this.#failure);
    this.#pending = undefined;
  }
}
