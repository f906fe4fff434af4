import { inspect } from "node:util";
import { MessageChannel, Worker } from "node:worker_threads";
import { FabricError } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { ignore, onAbort, waitAtMost } from "@revoada/utils";
import { Channel } from "./channel.ts";
import { fromPortable } from "./portable.ts";
import type { PluginSource, ThreadApi, ThreadOwnerApi } from "./protocol.ts";
import { serveTask, type TaskChannel } from "./serve-task.ts";
import type { Task, TaskServices } from "./task.ts";
import { type ThreadLimits, Watchdog, type WatchedThread } from "./watchdog.ts";

const entryUrl = import.meta.url.endsWith(".ts")
  ? new URL("./main.ts", import.meta.url)
  : new URL("./main.js", import.meta.url);
/** How long a task has to stop, and a thread to exit. */
const stopTimeoutMs = 5_000;
/** V8 aborts the whole process if a large allocation crosses a thread's heap limit. So that limit is far beyond the one of the watchdog. */
const heapReserveMiB = 4096;
const youngGenerationMiB = 48;

/** A thread has ended with its tasks. */
export class ThreadFailedError extends FabricError {
  readonly reason: "stall" | "memory" | "crash";

  constructor(reason: ThreadFailedError["reason"], detail: string, cause?: unknown) {
    super("FACE_THREAD_FAILED", `its thread ${detail}`, { retryable: true, cause });
    this.reason = reason;
  }
}

/** One worker thread and its tasks, until it fails or is disposed of. */
export class Thread implements AsyncDisposable {
  readonly #worker: Worker;
  readonly #control: Channel<ThreadApi, ThreadOwnerApi>;
  readonly #watchdog: Watchdog;
  /** For each task, what rejects its run. */
  readonly #tasks = new Map<TaskChannel, (error: unknown) => void>();
  readonly #onFailure: (error: ThreadFailedError) => void;
  #ending: Promise<void> | undefined;
  /** Heap and buffers, when they were last measured. */
  memoryBytes = 0;

  constructor(limits: ThreadLimits, onFailure: (error: ThreadFailedError) => void) {
    const { port1, port2 } = new MessageChannel();
    this.#onFailure = onFailure;
    // A thread inherits the flags of its process, and `--input-type` allows no file as an entry.
    this.#worker = new Worker(`import(${JSON.stringify(entryUrl)})`, {
      eval: true,
      name: "revoada-faces",
      workerData: port2,
      transferList: [port2],
      resourceLimits: {
        maxOldGenerationSizeMb: 2 * limits.memoryMiB + heapReserveMiB,
        maxYoungGenerationSizeMb: youngGenerationMiB,
      },
    });
    this.#worker.on("error", (error) => this.#crash(error));
    this.#worker.on("exit", (code) => this.#fail(new ThreadFailedError("crash", `exited with code ${code}`)));
    this.#control = new Channel<ThreadApi, ThreadOwnerApi>(
      port1,
      { ignoredDefect: ([reason, error]) => ignore(reason)(fromPortable(error)) },
      { onError: (error) => this.#crash(error) },
    );
    this.#watchdog = new Watchdog(this.#watched(), limits, systemClock());
  }

  /** Imports code ahead of the task that needs it, and leaves it to that task to report a failure. */
  preload(source: PluginSource, part: "serve" | "controller" = "serve"): void {
    this.#control.call("preload", [source, part]).catch(ignore("the task reports the failure"));
  }

  preloadModule(url: string): void {
    this.#control.call("preloadModule", [url]).catch(ignore("the task reports the failure"));
  }

  /** Like `runTask`, but also rejects when the thread fails. A task that does not stop in time is cut off from the node. */
  async run(task: Task<PluginSource>, services: TaskServices): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const [channel, port] = serveTask(services, (error) => this.#crash(error));
    let deadline: NodeJS.Timeout | undefined;
    const unsubscribe = onAbort(services.signal, () => (deadline = setTimeout(resolve, stopTimeoutMs)));
    this.#tasks.set(channel, reject);
    this.#worker.postMessage(port, [port.port]);
    try {
      await Promise.race([promise, channel.call("run", [task], services.signal)]);
    } finally {
      unsubscribe();
      clearTimeout(deadline);
      channel.close();
      this.#tasks.delete(channel);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return (this.#ending ??= this.#end(new Error("the node has stopped")));
  }

  #watched(): WatchedThread {
    return {
      loopMs: () => this.#worker.performance.eventLoopUtilization(),
      cpuMs() {
        const { user, system } = process.cpuUsage();
        return (user + system) / 1000;
      },
      memoryMiB: async () => {
        const heap = await this.#worker.getHeapStatistics();
        this.memoryBytes = heap.used_heap_size + heap.external_memory;
        return this.memoryBytes / 2 ** 20;
      },
      ping: () => this.#control.call("ping", []),
      collectGarbage: () => this.#control.call("collectGarbage", []),
      // No event announces a new revision or leader.
      onCheck: () => this.#tasks.forEach((_reject, channel) => channel.flushSoon()),
      fail: (reason, detail) => this.#fail(new ThreadFailedError(reason, detail)),
    };
  }

  #crash(cause: unknown): void {
    const text = cause instanceof Error ? cause.message : inspect(cause);
    this.#fail(new ThreadFailedError("crash", `crashed: ${text}`, cause));
  }

  #fail(error: ThreadFailedError): void {
    if (this.#ending !== undefined) return;
    this.#ending = this.#end(error);
    this.#onFailure(error);
  }

  async #end(reason: Error): Promise<void> {
    this.#watchdog[Symbol.dispose]();
    // Its sockets are closed before its tasks start again, unless it hangs in a system call.
    await waitAtMost(stopTimeoutMs, this.#worker.terminate(), { clock: systemClock() });
    this.#control.close();
    for (const reject of this.#tasks.values()) reject(reason);
  }
}
