/**
 * Keeps a container's output for its first client, as `docker run` does. CRI attaches only to a container that runs, and has dropped what came before.
 *
 * The shim opens containerd's pipes by their paths when the container starts. For that moment, our pipes are at those paths. We pass the output on to
 * containerd's, for the log.
 */
import { existsSync } from "node:fs";
import { link, readdir, rename } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type AgentStream, isFabricError, PodRuntimeError } from "@revoada/fabric";
import { ignore, unlessAborted, unlessCode, unlessMissing } from "@revoada/utils";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/utils/runtime";
import type { CriClient } from "../cri/client.ts";
import {
  awaitExit,
  closeShimInput,
  pipePaths,
  readPipe,
  type Task,
  TaskPipes,
  writePipe,
  writeTo,
} from "./task-pipes.ts";

/** After this, the container goes on without a client. */
const attachTimeoutMs = 120_000;
const retryMs = 500;
/** Several times what the pipes of an ended container can hold. */
const maxLateBytes = 8 * 2 ** 20;
const heldSuffix = ".held";
const asideSuffix = ".aside";

interface Runtime {
  readonly client: CriClient;
  readonly stateDirectories: readonly string[];
}

/** Where containerd's CRI plugin has the pipes of a container. Each of its commands has a directory beside that. */
async function pipeDirectory({ stateDirectories }: Runtime, id: string): Promise<string | undefined> {
  for (const state of stateDirectories) {
    const parent = join(state, "io.containerd.grpc.v1.cri", "containers", id, "io");
    const names = (await readdir(parent).catch(unlessCode("ENOENT", "EACCES"))) ?? [];
    const found = names.find((name) => existsSync(join(parent, name, `${id}-stdout`)));
    if (found !== undefined) return join(parent, found);
  }
  return undefined;
}

function refuseClient(): never {
  throw new PodRuntimeError("RUNTIME_NOT_RUNNING", "the container takes only one client, right after its start");
}

/**
 * A container whose streams were lost with the last daemon would block on a full pipe. Its further output is dropped. Resolves with what then stands
 * for them, or with nothing for any other container.
 */
export async function releaseHeldStreams(
  runtime: Runtime,
  id: string,
): Promise<Pick<HeldStreams, "attach"> | undefined> {
  const directory = await pipeDirectory(runtime, id);
  if (directory === undefined || !existsSync(join(directory, `${id}-stdout${heldSuffix}`))) return undefined;
  for (const channel of ["stdout", "stderr"]) {
    const path = join(directory, `${id}-${channel}${heldSuffix}`);
    if (existsSync(path)) readPipe(path).unref().resume();
  }
  const isTerminal = !existsSync(join(directory, `${id}-stderr${heldSuffix}`));
  if (!isTerminal) await closeShimInput(runtime.client, { containerId: id });
  return { attach: refuseClient };
}

/** Outlasts a restart of containerd, which must not lift the bound on the queue. */
async function untilExit(client: CriClient, task: Task): Promise<void> {
  while ((await awaitExit(client, task).catch(exitIfGone)) === undefined)
    await sleep(retryMs, undefined, { ref: false });
}

function exitIfGone(error: unknown): true | undefined {
  return isFabricError(error, "RUNTIME_UNAVAILABLE") ? undefined : true;
}

/** Undefined if containerd does not read it. The output is then missing only from the log. */
function openLog(path: string): Socket | undefined {
  try {
    return writePipe(path);
  } catch (error) {
    return unlessCode("ENXIO")(error);
  }
}

/** The streams of one container. They outlast it, so even the shortest command has its output delivered. */
export class HeldStreams {
  readonly #pipes: TaskPipes;
  readonly #queue = new FrameQueue();
  #isClaimed = false;

  private constructor(pipes: TaskPipes) {
    this.#pipes = pipes;
    setTimeout(() => this.#abandon(), attachTimeoutMs).unref();
  }

  /** Calls `start`, which starts the created container `id`. */
  static async around(
    runtime: Runtime,
    id: string,
    options: { readonly stdin: boolean; readonly tty: boolean },
    start: () => Promise<unknown>,
  ): Promise<HeldStreams> {
    const directory = await pipeDirectory(runtime, id);
    if (directory === undefined)
      throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "awaitsAttach needs a runtime whose io_type is fifo");
    const paths = pipePaths(options, (channel) => join(directory, `${id}-${channel}`));
    const ours = pipePaths(options, (channel) => join(directory, `${id}-${channel}${heldSuffix}`));
    const task = { containerId: id };
    const pipes = await TaskPipes.create(runtime.client, task, ours);
    const logs = new Map<string, Socket | undefined>();
    try {
      for (const [channel, path] of Object.entries(paths)) {
        if (channel !== "stdin") logs.set(channel, openLog(path));
        await rename(path, path + asideSuffix);
        await link(path + heldSuffix, path);
      }
      await start();
      // containerd opens them again after a restart. It deletes them when the container has ended.
      for (const path of Object.values(paths)) await rename(path + asideSuffix, path).catch(unlessMissing);
    } catch (error) {
      pipes[Symbol.dispose]();
      for (const log of logs.values()) log?.destroy();
      throw error;
    }
    const held = new HeldStreams(pipes);
    void held.#relay(logs, untilExit(runtime.client, task));
    return held;
  }

  /** Throws `RUNTIME_NOT_RUNNING` for a second client, or one that is too late: it would miss output without knowing. */
  attach(wantsStdin: boolean): AgentStream {
    if (this.#isClaimed) refuseClient();
    this.#isClaimed = true;
    const endInput = (): Promise<void> => this.#pipes.endInput();
    if (!wantsStdin) void endInput();
    return queuedStream({ queue: this.#queue, send: (frame) => this.#pipes.send(frame), close: endInput });
  }

  #abandon(): void {
    if (!this.#isClaimed) void this.attach(false)[Symbol.asyncDispose]();
  }

  async #relay(logs: ReadonlyMap<string, Socket | undefined>, exit: Promise<unknown>): Promise<void> {
    // Two seconds after the exit, the shim drops what is still in its pipes. That much is queued without waiting for the client.
    const exited = new AbortController();
    void exit.then(() => exited.abort());
    let lateBytes = 0;
    await this.#pipes.read(async (channel, bytes) => {
      const log = logs.get(channel);
      if (exited.signal.aborted) lateBytes += bytes.length;
      const pushed = this.#queue.push({ channel, bytes });
      // A failed wait looks like an exit, although the container may write on.
      const taken = lateBytes > maxLateBytes ? pushed : unlessAborted(pushed, exited.signal);
      await Promise.all([taken.catch(ignore("the frame stays queued")), log && writeTo(log, bytes)]);
    });
    for (const log of logs.values()) log?.destroy();
    // A program that has closed its output may still read.
    await exit;
    // As with CRI's attach, only the container's status has the exit code.
    void this.#queue.push(exitFrame({ code: 0 }));
    this.#queue.end();
    this.#pipes[Symbol.dispose]();
  }
}
