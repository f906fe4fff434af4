import { existsSync } from "node:fs";
import { open, rename, stat } from "node:fs/promises";
import { constants } from "node:os";
import { join } from "node:path";
import {
  type AgentFrame,
  type AgentStream,
  isFabricError,
  PodRuntimeError,
  type RunExecOptions,
  type RunLimits,
  type RunLogOptions,
  type RunStatus,
} from "@revoada/fabric";
import { ignore, unlessMissing } from "@revoada/utils";
import { isGroupPaused, readLog, resumeGroup, type RunEnd } from "@revoada/utils/runtime";
import {
  findingsAnnotation,
  resourcesOf,
  imageIdLabel,
  imageLabel,
  stdinLabel,
  ttyLabel,
} from "./core/container-config.ts";
import { execCommand } from "./core/exec-command.ts";
import { containerState, type ContainerStatus } from "./core/messages.ts";
import { type CriClient, ignoreNotFound } from "./cri/client.ts";
import { type Exit, exitFromShim } from "./cri/shim.ts";
import { commandStream } from "./cri/streams.ts";
import { execAsDocker } from "./docker/task-exec.ts";
import { ExecSessions } from "./exec-sessions.ts";
import { wasKilledForMemory } from "./oom-kills.ts";
import type { PodLogs } from "./pod-logs.ts";
import { killContainer, signalContainer, unifiedGroupOf } from "./watchdog/cgroup.ts";
import type { Watchdog } from "./watchdog/watchdog.ts";
import { exitOfZombie } from "./zombies.ts";

const maxTerminationMessageBytes = 4096;
/** How long the runtime may take to confirm an exit after the grace period. */
const stopTimeoutMs = 30_000;
/** Keeps timers below their overflow at 2^31 ms. */
const maxGraceMs = 2 ** 30;
const killedExitCode = 137;
/** After this, the exit of a container is found out without the runtime. */
const statusTimeoutMs = 2_000;

export interface ContainerContext {
  readonly client: CriClient;
  readonly watchdog: Watchdog;
  /** Where containerd records the shims of containers. */
  readonly stateDirectories: readonly string[];
  readonly onExit: (status: RunStatus) => void;
  readonly onNotice: (status: RunStatus) => void;
}

export interface ContainerFiles {
  readonly logs: PodLogs;
  /** The file that the container writes its termination message to. */
  readonly message: string;
  /** A directory for the pipes of commands. */
  readonly pipes: string;
}

/** Containers of earlier releases have the file beside their logs, at `formerPath`. */
async function readTerminationMessage(path: string, formerPath: string): Promise<string> {
  await using file = await open(formerPath)
    .catch(() => open(path))
    .catch(ignore("the message is optional"));
  const read = await file?.read(Buffer.alloc(maxTerminationMessageBytes));
  return read?.buffer.toString("utf8", 0, read.bytesRead) ?? "";
}

/** One run of a container. */
export class Container implements RunEnd {
  readonly id: string;
  status: RunStatus;
  readonly #context: ContainerContext;
  readonly #files: ContainerFiles;
  readonly #directory: string;
  readonly #labels: Readonly<Record<string, string>>;
  readonly #exitListeners = new Set<() => void>();
  readonly #execs = new ExecSessions();
  /** Its cgroup of version 2, if the watchdog guards it. */
  readonly #group: string | undefined;
  #isStopping = false;

  /** Counts as running until `observe` or `refresh` finds otherwise. */
  constructor(context: ContainerContext, pod: string, files: ContainerFiles, { status, info }: ContainerStatus) {
    const { pid = 0 } = JSON.parse(info["info"] ?? "{}") as { pid?: number };
    const { [imageLabel]: image, [imageIdLabel]: imageId = status.imageRef } = status.labels;
    this.id = status.id;
    this.#context = context;
    this.#files = files;
    this.#directory = join(files.logs.directory, status.metadata.name);
    this.#labels = status.labels;
    this.#group = pid > 0 && context.watchdog.guarded().includes(this.id) ? unifiedGroupOf(this.id, pid) : undefined;
    this.status = {
      pod,
      program: status.metadata.name,
      run: status.metadata.attempt,
      state: "running",
      startedMs: Math.floor(status.startedAt / 1e6),
      containerId: status.id,
      ...(image === undefined ? {} : { image }),
      imageId,
      ...(pid > 0 ? { pid } : {}),
      ...(this.#isPaused() && { isPaused: true }),
      notes: [],
      ...(JSON.parse(status.annotations[findingsAnnotation] ?? "{}") as Partial<RunStatus>),
    };
  }

  /** The cgroup by which it can be paused. One that is stopping uses what is left of the session for that instead. */
  get pauseGroup(): string | undefined {
    return this.#isStopping ? undefined : this.#group;
  }

  /** Reports the beginning or the end of a pause. That of a container which is being killed ends with its exit. */
  followPause(): void {
    const { isPaused: wasPaused = false, ...status } = this.status;
    if (this.isOver() || (wasPaused && (this.#isStopping || this.hasLostProcess()))) return;
    if (this.#isPaused() === wasPaused) return;
    this.status = wasPaused ? status : { ...status, isPaused: true };
    this.#context.onNotice(this.status);
  }

  resume(): void {
    if (this.pauseGroup !== undefined) resumeGroup(this.pauseGroup);
    this.followPause();
  }

  isOver(): boolean {
    return this.status.state === "exited";
  }

  onOver(listener: () => void): () => void {
    this.#exitListeners.add(listener);
    return () => this.#exitListeners.delete(listener);
  }

  /** A hint that is far cheaper than asking the runtime. */
  hasLostProcess(): boolean {
    return this.status.pid !== undefined && !existsSync(`/proc/${this.status.pid}`);
  }

  /** True if the main process has exited, and the shim has not collected it. */
  isZombie(): boolean {
    return this.status.pid !== undefined && exitOfZombie(this.status.pid) !== undefined;
  }

  /** Rejects if the runtime does not answer, unless the container is known to have exited anyway. */
  async refresh(): Promise<void> {
    const options = { timeoutMs: statusTimeoutMs };
    try {
      await this.observe(
        await this.#context.client.call("ContainerStatus", { id: this.id }, options).catch(ignoreNotFound),
      );
    } catch (error) {
      const exit = isFabricError(error, "RUNTIME_UNAVAILABLE") ? await this.#exitWithoutRuntime() : undefined;
      if (exit === undefined) throw error;
      // In a shared PID namespace, other processes outlive the main one until the runtime ends them.
      killContainer(this.id);
      await this.#end(exit);
    }
  }

  /** Records and reports an exit, once. Undefined means that the container was removed from the runtime. */
  async observe(response: ContainerStatus | undefined): Promise<void> {
    if (response === undefined) return this.#end(undefined);
    const { state, exitCode, finishedAt, reason } = response.status;
    if (state === containerState.exited)
      await this.#end({ exitCode, finishedMs: Math.floor(finishedAt / 1e6) }, reason);
  }

  async #exitWithoutRuntime(): Promise<Exit | undefined> {
    const { pid } = this.status;
    const exit = pid === undefined ? undefined : exitOfZombie(pid);
    return (
      exit ?? exitFromShim(this.#context.stateDirectories, this.id).catch(ignore("the runtime's failure is reported"))
    );
  }

  async #end(exit: Exit | undefined, reason = ""): Promise<void> {
    const message = await readTerminationMessage(
      this.#files.message,
      join(this.#directory, `${this.status.run}.message`),
    );
    const { exitCode = killedExitCode, finishedMs = Date.now() } = exit ?? {};
    const isUnexplained = exit !== undefined && exitCode === killedExitCode && !this.#isStopping;
    const isOutOfMemory = reason === "OOMKilled" || (isUnexplained && (await wasKilledForMemory(this.id)));
    if (this.isOver()) return;
    const signal = Object.entries(constants.signals).find(([, number]) => number === exitCode - 128)?.[0];
    const cause = this.#causeOfExit(isOutOfMemory);
    const { isPaused: _isPaused, ...status } = this.status;
    this.status = {
      ...status,
      state: "exited",
      exitCode,
      finishedMs,
      ...(signal === undefined ? {} : { signal }),
      ...(cause === undefined ? {} : { cause }),
      // containerd gives this reason to a container whose shim it has not found again.
      ...((exit === undefined || reason === "Unknown") && { isLost: true }),
      ...(message === "" ? {} : { message }),
    };
    for (const listener of this.#exitListeners) listener();
    this.#context.onExit(this.status);
  }

  /** Its coming exit is not its own doing. */
  expectKill(): void {
    this.#isStopping = true;
  }

  /** The kill at the end of the grace period goes to the cgroup, so it happens even if the runtime hangs. */
  async stop(options: { readonly graceMs: number; readonly signal?: string }): Promise<void> {
    if (this.isOver()) return;
    this.followPause();
    this.#isStopping = true;
    const isPaused = this.status.isPaused === true;
    // Before the runtime is asked: runc thaws a container once it has killed the first process.
    if (isPaused) killContainer(this.id);
    const graceMs = isPaused ? 0 : Math.min(options.graceMs, maxGraceMs);
    const { promise: finished, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(() => {
      killContainer(this.id);
      resolve();
    }, graceMs).unref();
    this.onOver(() => {
      clearTimeout(timer);
      resolve();
    });
    // StopContainer always sends the stop signal of the image.
    if (options.signal !== undefined) {
      signalContainer(this.id, options.signal);
      await finished;
    }
    const request = { id: this.id, timeout: Math.ceil(graceMs / 1000) };
    await this.#context.client
      .call("StopContainer", request, { timeoutMs: graceMs + stopTimeoutMs })
      .catch(ignoreNotFound);
    await this.refresh();
  }

  async resize(limits: RunLimits): Promise<void> {
    await this.#context.client.call("UpdateContainerResources", { id: this.id, linux: resourcesOf(limits) });
  }

  async exec(options: RunExecOptions): Promise<AgentStream> {
    const { stdin, tty, docker } = options;
    if (docker !== undefined) {
      const onEnd = this.#execs.begin(this.id, this.status.pid ?? 0);
      const target = { ...this.#context, id: this.id, directory: this.#files.pipes, onEnd };
      return execAsDocker(target, { ...options, docker });
    }
    const request = { id: this.id, cmd: execCommand(options), stdin, tty, stdout: true, stderr: !tty };
    const { url } = await this.#context.client.call("Exec", request);
    const end = this.#execs.begin(this.id, this.status.pid ?? 0);
    return commandStream(url, request, end).catch((error: unknown) => {
      end(false);
      throw error;
    });
  }

  async attach(wantsStdin: boolean): Promise<AgentStream> {
    const tty = this.#labels[ttyLabel] === "true";
    const stdin = wantsStdin && this.#labels[stdinLabel] === "true";
    const request = { id: this.id, stdin, tty, stdout: true, stderr: !tty };
    return commandStream((await this.#context.client.call("Attach", request)).url, request);
  }

  async *logs(options: RunLogOptions, signal: AbortSignal): AsyncGenerator<AgentFrame> {
    const { previous = false, allRuns = false, follow = false } = options;
    const { run: newest, program } = this.status;
    const wanted = previous ? [newest - 1] : allRuns ? [newest - 1, newest] : [newest];
    const runs = wanted.filter((run) => run === newest || existsSync(this.#logPath(run)));
    if (runs.length === 0) throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `container ${program} has no previous run`);
    for (const run of runs)
      yield* readLog(this.#directory, run, { ...options, follow: follow && run === newest }, signal, this);
  }

  linkLog(): void {
    this.#files.logs.link(this.status.program, this.status.run, this.id);
  }

  /** Starts a new log file if the current one exceeds `maxBytes`, and keeps two older ones. */
  async rotateLog(maxBytes: number): Promise<void> {
    const path = this.#logPath(this.status.run);
    const size = (await stat(path).catch(unlessMissing))?.size;
    if (size === undefined) this.linkLog();
    else {
      if (size <= maxBytes) return;
      if (existsSync(`${path}.1`)) await rename(`${path}.1`, `${path}.2`);
      await rename(path, `${path}.1`);
    }
    await this.#context.client.call("ReopenContainerLog", { id: this.id });
  }

  #isPaused(): boolean {
    return this.#group !== undefined && isGroupPaused(this.#group);
  }

  #causeOfExit(isOutOfMemory: boolean): RunStatus["cause"] {
    if (this.#context.watchdog.release(this.id) || this.status.isPaused === true) return "session-ended";
    if (isOutOfMemory) return "out-of-memory";
    return this.#isStopping ? "stopped" : undefined;
  }

  #logPath(run: number): string {
    return join(this.#directory, `${run}.log`);
  }
}
