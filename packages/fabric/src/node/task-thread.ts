import { extname } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { FabricError } from "../errors.ts";
import { ignore } from "../failures/handlers.ts";
import type { IgnoredDefect, TaskAnswer } from "./task-thread-main.ts";

/** Options of a {@link TaskThread}. Keep a heap limit generous: V8 aborts the process if one large allocation crosses it. */
export interface TaskThreadOptions extends Pick<WorkerOptions, "execArgv" | "resourceLimits"> {
  /** For one task, from its start. Default: 60 s. */
  readonly timeoutMs?: number;
}

const idleMs = 5_000;

/** The extension follows that of `base`: `.ts` from sources, `.js` when compiled. */
function moduleUrl(path: string, base: string): URL {
  return new URL(path + extname(new URL(base).pathname), base);
}

function failure(reason: string): FabricError {
  return new FabricError("FABRIC_TASK_FAILED", `a task in a worker thread failed: ${reason}`);
}

/** Runs the functions of a module in a worker thread, one at a time. The thread starts on demand and ends when idle. */
export class TaskThread<Tasks extends Record<keyof Tasks, (...args: never[]) => unknown>> {
  readonly #module: URL;
  readonly #options: TaskThreadOptions;
  /** The first task is running. */
  readonly #queue: { readonly call: unknown; readonly settle: (answer: TaskAnswer) => void }[] = [];
  #worker: Worker | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** `path` has no extension and is relative to `base`, the caller's `import.meta.url`. */
  constructor(path: string, base: string, options: TaskThreadOptions = {}) {
    this.#module = moduleUrl(path, base);
    this.#options = options;
  }

  /**
   * Calls a function. Arguments and results are cloned, and errors keep their message and fields. A task that runs out of time or memory rejects with
   * `FABRIC_TASK_FAILED`, and the next one gets a new thread.
   */
  async run<Name extends keyof Tasks>(
    name: Name,
    ...args: Parameters<Tasks[Name]>
  ): Promise<Awaited<ReturnType<Tasks[Name]>>> {
    const answer = await new Promise<TaskAnswer>((settle) => {
      if (this.#queue.push({ call: [name, args], settle }) === 1) this.#next();
    });
    if ("result" in answer) return answer.result as Awaited<ReturnType<Tasks[Name]>>;
    throw Object.assign(answer.error as Error, answer.fields);
  }

  /** Ends the thread and rejects all tasks. A later task starts it again. */
  stop(): void {
    for (const { settle } of this.#queue.splice(1)) settle({ error: failure("it was stopped"), fields: {} });
    this.#abort("it was stopped");
  }

  #next(): void {
    clearTimeout(this.#timer);
    const [task] = this.#queue;
    if (task === undefined) {
      this.#timer = this.#worker && setTimeout(() => this.stop(), idleMs).unref();
      return;
    }
    const { timeoutMs = 60_000 } = this.#options;
    // This timer also keeps the process alive.
    this.#timer = setTimeout(() => this.#abort(`it took more than ${timeoutMs} ms`), timeoutMs);
    try {
      (this.#worker ??= this.#start()).postMessage(task.call, []);
    } catch (error) {
      this.#abort(String(error));
    }
  }

  #start(): Worker {
    const worker = new Worker(moduleUrl("./task-thread-main", import.meta.url), {
      resourceLimits: { maxYoungGenerationSizeMb: 24 },
      ...this.#options,
      workerData: this.#module.href,
    });
    worker.on("message", (message: TaskAnswer | IgnoredDefect) => {
      if ("reason" in message) ignore(message.reason)(Object.assign(message.error, message.fields));
      else if (this.#worker === worker) this.#finish(message);
    });
    worker.on("error", (error) => this.#worker === worker && this.#abort(String(error)));
    worker.unref();
    return worker;
  }

  #finish(answer: TaskAnswer): void {
    this.#queue.shift()?.settle(answer);
    this.#next();
  }

  #abort(reason: string): void {
    void this.#worker?.terminate();
    this.#worker = undefined;
    this.#finish({ error: failure(reason), fields: {} });
  }
}
