import { totalmem } from "node:os";
import type { FacePlugin, Logger, Metrics } from "@revoada/fabric";
import { isDefect } from "@revoada/utils";
import { loadFace } from "../faces/checked-face.ts";
import type { PluginSource } from "./protocol.ts";
import { runTask, type ServiceTask, type Task, type TaskServices } from "./task.ts";
import { Thread, ThreadFailedError } from "./thread.ts";
import type { ThreadLimits } from "./watchdog.ts";

/** A face or controller whose thread has failed since the node started. */
export interface RestartReport {
  /** `face/NAME`, `controller/NAME`, or `workloads` for the built-in controllers and the scheduler. */
  readonly task: string;
  readonly count: number;
  /** The last failure. */
  readonly error: string;
}

export interface TaskRunnerOptions {
  readonly memoryBytes?: number | undefined;
  readonly stallMs?: number;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** A quarter of the memory of the machine or control group, within bounds. */
function defaultMemoryBytes(): number {
  const bytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  return Math.min(Math.max(bytes / 4, 256 * 2 ** 20), 4 * 2 ** 30);
}

/**
 * Runs tasks away from the thread of consensus. They share one thread, which saves memory, until it fails. Nothing tells which task was at fault, so
 * from then on each has a thread of its own.
 */
export class TaskRunner implements AsyncDisposable {
  readonly #options: TaskRunnerOptions;
  readonly #limits: ThreadLimits;
  readonly #threads = new Map<string, Thread>();
  readonly #restarts = new Map<string, RestartReport>();
  readonly #stopMeasuring: (() => void) | undefined;
  #isShared = true;
  #isClosed = false;

  constructor(options: TaskRunnerOptions) {
    const { memoryBytes = defaultMemoryBytes(), stallMs = 10_000, metrics } = options;
    this.#options = options;
    this.#limits = { memoryMiB: Math.floor(memoryBytes / 2 ** 20), stallMs };
    this.#stopMeasuring = metrics.beforeRead?.(() => {
      const sizes = [...this.#threads.values()].map((thread) => thread.memoryBytes);
      metrics.gauge("revoada_face_threads", sizes.length);
      metrics.gauge("revoada_face_thread_memory_bytes", Math.max(0, ...sizes));
      metrics.gauge("revoada_face_thread_memory_limit_bytes", memoryBytes);
    });
  }

  /** True once any thread was started. */
  get isInUse(): boolean {
    return this.#threads.size > 0 || !this.#isShared;
  }

  restarts(): readonly RestartReport[] {
    return [...this.#restarts.values()];
  }

  /** Lets a thread import a served face while the node starts. Throws for settings that cannot be sent. */
  preloadFace({ name, serve, source }: FacePlugin): void {
    if (serve !== undefined && source !== undefined) this.#threadOf(`face/${name}`).preload(structuredClone(source));
  }

  /** Lets a thread import the work of a service, so that a takeover does not wait for that. */
  preloadService({ name, module }: ServiceTask): void {
    this.#threadOf(name).preloadModule(module);
  }

  /** The same for the controller of a face, whose import would hold up the other tasks. */
  preloadController({ name, source }: FacePlugin): void {
    if (source !== undefined) this.#threadOf(`controller/${name}`).preload(structuredClone(source), "controller");
  }

  /** Runs a task until the signal aborts. Rejects if it fails to start, or with `FACE_THREAD_FAILED`; the caller starts it again. */
  async run(task: Task, services: TaskServices): Promise<void> {
    services.signal.throwIfAborted();
    if (task.kind === "service") {
      const source = task.plugin?.source;
      if (task.plugin !== undefined && source === undefined) return runTask(task, services);
      return this.#runInThread(task.name, { ...task, plugin: structuredClone(source) }, services);
    }
    const { plugin } = task;
    if (task.kind === "face" && plugin.source === undefined) {
      // The plugin of a package that was installed late learns its source when it is loaded.
      const face = await loadFace(plugin);
      if (plugin.serve === undefined) return;
      if (plugin.source !== undefined) return this.run(task, services);
      return runTask({ ...task, plugin: { ...plugin, serve: async () => face } }, services);
    }
    const { name, source } = plugin;
    if (source === undefined) return runTask(task, services);
    const limit = task.kind === "face" && { memoryBytes: this.#limits.memoryMiB * 2 ** 20 };
    // Settings that cannot be sent fail here, and not in the thread of the others.
    return this.#runInThread(`${task.kind}/${name}`, { ...task, ...limit, plugin: structuredClone(source) }, services);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#stopMeasuring?.();
    await Promise.all([...this.#threads.values()].map((thread) => thread[Symbol.asyncDispose]()));
  }

  async #runInThread(name: string, task: Task<PluginSource>, services: TaskServices): Promise<void> {
    try {
      await this.#threadOf(name).run(task, services);
    } catch (error) {
      if (error instanceof ThreadFailedError) {
        const count = (this.#restarts.get(name)?.count ?? 0) + 1;
        this.#restarts.set(name, { task: name, count, error: error.message });
        this.#options.metrics.count("revoada_face_restarts_total", 1, { task: name, reason: error.reason });
      }
      throw error;
    }
  }

  #threadOf(task: string): Thread {
    if (this.#isClosed) throw new Error("the node has stopped");
    const name = this.#isShared ? "shared" : task;
    const thread = this.#threads.getOrInsertComputed(
      name,
      () => new Thread(this.#limits, (error) => this.#onFailure(name, error)),
    );
    return thread;
  }

  #onFailure(thread: string, error: ThreadFailedError): void {
    this.#threads.delete(thread);
    this.#isShared = false;
    const stack = error.cause instanceof Error ? error.cause.stack : undefined;
    const fields = { thread, error, stack, ...(isDefect(error.cause) && { defect: true }) };
    this.#options.logger.error("a face or controller failed; restarting it", fields);
  }
}
