import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AgentFrame,
  type AgentStream,
  type HeldPod,
  isFabricError,
  type MemoryMountOptions,
  type PodNetwork,
  PodRuntimeError,
  type PodRuntimeManifest,
  type Random,
  type RunExecOptions,
  type RunLogOptions,
  type RunPod,
  type RunResizeOptions,
  type RunSpec,
  type RunStartOptions,
  type RunStatus,
  type RunUsage,
  type RunUser,
} from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { ignore, Mutex, unlessMissing, whenAborted } from "@revoada/utils";
import {
  forwardTo,
  mountMemory,
  openLog,
  readLog,
  removeTree,
  resolveMountSource,
  type RunEnd,
  unmountMemory,
} from "@revoada/utils/runtime";
import { defaultUserPolicy, resolveUser, type UserPolicy } from "../../core/agent/user-policy.ts";
import { ControlGroup, sendSignal } from "../../supervisor/control-groups.ts";
import type { LaunchCommand } from "../../supervisor/launch.ts";
import { defaultLogLimits } from "../../supervisor/log-file.ts";
import { ProcessFamily } from "../../supervisor/process-table.ts";
import type { RunRecord, StartRun } from "../../supervisor/protocol.ts";
import { markOf } from "../../supervisor/run.ts";
import type { ProcessUsage } from "../metrics/process-usage.ts";
import { isReachable } from "./access-rights.ts";
import { defaultPath, findCommand, hostPathOf } from "./find-command.ts";
import { assignPorts, defaultPortRange, portKey } from "./host-ports.ts";
import { isolate, unenforcedOnNode } from "./isolator.ts";
import { namedUser } from "./named-user.ts";
import { execBeside } from "./process-exec.ts";
import { resizeRun } from "./process-resize.ts";
import type { ProcessRuntime, ProcessRuntimeOptions } from "./process-runtime.ts";
import { SupervisorClient } from "./supervisor-client.ts";
import { instanceOf, socketPath } from "./supervisor-socket.ts";
import { NamespaceUsers } from "./users/namespace-users.ts";

/** The longest delay of a timer. With a longer one, the supervisor would kill at once. */
const maxGraceMs = 2 ** 31 - 1;

const testPodId = "start-check";

const idPattern = /^[a-z0-9][a-z0-9-]{0,62}$/;
/** Program names become directory and cgroup names. */
const programPattern = /^[^./\0][^/\0]*$/;

/** Runs pods as processes of a supervisor that outlives the node. */
export class SupervisedProcesses implements ProcessRuntime {
  readonly #options: ProcessRuntimeOptions;
  readonly #users: UserPolicy;
  /** Undefined if all namespaces have the same default user. */
  readonly #namespaceUsers: NamespaceUsers | undefined;
  readonly #random: Random;
  readonly #instance: string;
  readonly #client: SupervisorClient;
  readonly #listeners = new Set<(status: RunStatus | undefined) => void>();
  readonly #noticeListeners = new Set<(status: RunStatus) => void>();
  readonly #pods = new Map<string, { readonly pod: RunPod; readonly network: PodNetwork }>();
  /** Serializes port assignment, so that no two pods get the same port. */
  readonly #portMutex = new Mutex();
  /** Ports of pods that are still being prepared. */
  readonly #assigned = new Map<string, PodNetwork["ports"]>();
  readonly #preparing = new Map<string, Promise<PodNetwork>>();
  /** Finished pods, whose ports may be reused. The agent releases them again after a restart. */
  readonly #released = new Set<string>();
  /** By pod, then by program: what is not enforced of the isolation that its latest run asked for. */
  readonly #isolationNotes = new Map<string, Map<string, readonly string[] | undefined>>();
  #mounting: Promise<void> = Promise.resolve();
  #execs = 0;
  readonly #execMutex = new Mutex();
  #manifest: PodRuntimeManifest = {
    name: "process",
    images: false,
    memoryLimits: false,
    containment: false,
    sessions: true,
  };
  #usage: Promise<ProcessUsage> | undefined;

  constructor(options: ProcessRuntimeOptions) {
    const { directory, clock = systemClock(), random = systemRandom() } = options;
    this.#options = options;
    this.#random = random;
    this.#users = { ...defaultUserPolicy, ...options.users };
    const hasOneUser = this.#users.allowNodeUser || this.#users.defaultUser !== defaultUserPolicy.defaultUser;
    this.#namespaceUsers = hasOneUser || process.getuid?.() !== 0 ? undefined : new NamespaceUsers(options);
    this.#instance = instanceOf(directory);
    this.#client = new SupervisorClient(
      {
        socket: socketPath(directory),
        instance: this.#instance,
        logLimits: { ...defaultLogLimits, ...options.logs },
        controlGroups: options.controlGroups ?? true,
        errorLog: join(directory, "supervisor.log"),
      },
      clock,
      {
        onExit: (record) => {
          // This may be a new supervisor. If the request fails, another reconnect follows.
          if (record === undefined) this.#startWitness().catch(ignore("a reconnect tries again"));
          for (const listener of this.#listeners) listener(record === undefined ? undefined : this.#statusOf(record));
        },
        onNotice: (record) => {
          for (const listener of this.#noticeListeners) listener(this.#statusOf(record));
        },
      },
    );
  }

  get manifest(): PodRuntimeManifest {
    return this.#manifest;
  }

  async open(): Promise<void> {
    const { tracking, limits } = await this.#client.hello();
    const containment = tracking === "control-group";
    this.#manifest = { ...this.#manifest, containment, memoryLimits: limits.includes("memory") };
    for (const id of await readdir(join(this.#options.directory, "pods"))) await this.#recover(id);
    for (const { pod, program } of this.#pods.size === 0 ? [] : await this.#client.list()) {
      const spec = await this.#client
        .request<StartRun>({ verb: "describe", pod, program })
        .catch(ignore("the run has ended"));
      if (spec === undefined) continue;
      this.#noteIsolation(spec);
      const held = this.#pods.get(pod);
      if (held !== undefined) this.#namespaceUsers?.adopt(held.pod, spec);
    }
    await this.#startWitness();
  }

  unenforced(): Promise<readonly string[]> {
    return unenforcedOnNode();
  }

  mountMemory(directory: string, options: MemoryMountOptions): Promise<void> {
    const viewers = async (): Promise<number[]> => [(await this.#client.hello()).pid];
    const mounted = mountMemory(directory, { ...options, owner: this.#instance, viewers });
    this.#mounting = Promise.allSettled([this.#mounting, mounted]).then(() => undefined);
    return mounted;
  }

  async #startWitness(): Promise<void> {
    const node = this.#options.witness;
    if (node !== undefined) await this.#client.request({ verb: "witness", node });
  }

  async #recover(id: string): Promise<void> {
    const text = await readFile(this.#path(id, "pod.json"), "utf8")
      .catch(unlessMissing)
      .catch((error: unknown) => this.#options.logger?.warn("failed to read the record of a pod", { uid: id, error }));
    try {
      if (text === undefined) return;
      const { pod, network } = JSON.parse(text) as { pod: RunPod; network: PodNetwork };
      // The node may have had another address when it wrote the record.
      this.#pods.set(id, { pod, network: { ...network, address: this.#options.address } });
    } catch {
      // The file is not synced, so a power loss can empty it. The agent prepares the pod again.
      this.#options.logger?.warn("discarding the damaged record of a pod", { uid: id });
      await this.#client.request({ verb: "remove", pod: id });
      await removeTree(this.#path(id));
    }
  }

  refusal({ image, command }: Pick<RunSpec, "image" | "command">): string | undefined {
    if (command.length > 0) return undefined;
    const what = image === undefined ? "it has no command" : `it has only the image ${JSON.stringify(image)}`;
    return `${what}, and processes run commands: give it a command that is installed on the node, or install containerd and switch on the CRI runtime`;
  }

  async prepare(pod: RunPod): Promise<PodNetwork> {
    if (!idPattern.test(pod.id))
      throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `invalid pod id ${JSON.stringify(pod.id)}`);
    const held = this.#pods.get(pod.id);
    if (held !== undefined) return held.network;
    const before = this.#preparing.get(pod.id);
    if (before !== undefined) return before;
    const prepared = this.#prepareNew(pod).finally(() => this.#preparing.delete(pod.id));
    this.#preparing.set(pod.id, prepared);
    return prepared;
  }

  async defaultUser(pod: Pick<RunPod, "id" | "namespace">, program: string): Promise<RunUser | undefined> {
    return this.#namespaceUsers?.userOf(pod, program);
  }

  async start(id: string, spec: RunSpec, options: RunStartOptions = {}): Promise<RunStatus> {
    const pod = this.#pods.get(id)?.pod;
    if (pod === undefined) throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", `pod ${id} is not held here`);
    const { name: program, run, stdin, exclusive } = spec;
    const { maxProcesses, stopAsGroup, keptRuns } = spec.process ?? {};
    const limits = maxProcesses === undefined ? spec.limits : { ...spec.limits, processes: maxProcesses };
    if (!programPattern.test(program))
      throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `invalid program name ${JSON.stringify(program)}`);
    const plain = await this.#resolve(pod, spec, options.signal);
    const { command, notes: isolationNotes } = await this.#isolate(id, spec, plain);
    await mkdir(command.scratch, { recursive: true });
    const logDirectory = this.#path(id, "logs", program);
    const start: StartRun = {
      pod: id,
      program,
      run,
      command,
      limits,
      logDirectory,
      stdin,
      exclusive,
      stopAsGroup,
      keptRuns,
      isolationNotes,
      reservesUser: this.#namespaceUsers !== undefined,
    };
    this.#noteIsolation(start);
    const started = this.#client.request<RunRecord>({ verb: "start", ...start });
    // A start that hangs on a volume ends only with its process.
    const signal = spec.mounts.some(({ isExternal }) => isExternal) ? options.signal : undefined;
    const forget =
      signal &&
      whenAborted(
        signal,
        () => void this.stop(id, program, { graceMs: 0 }).catch(ignore("the pod's worker stops it too")),
      );
    return this.#statusOf(await started.finally(forget));
  }

  async checkStart(): Promise<void> {
    await this.remove(testPodId);
    await this.prepare({ id: testPodId, namespace: "kube-system", name: testPodId, ports: [], hostNetwork: true });
    try {
      await this.start(testPodId, {
        name: "main",
        run: 0,
        command: ["/bin/sh"],
        args: ["-c", ":"],
        environment: {},
        limits: {},
        mounts: [],
        stdin: false,
        exclusive: false,
      });
    } catch (error) {
      // The settings may forbid the default user, and allow others.
      if (!isFabricError(error, "RUNTIME_FORBIDDEN_USER")) throw error;
    } finally {
      await this.remove(testPodId);
    }
  }

  async stop(
    pod: string,
    program: string,
    options: { readonly graceMs: number; readonly signal?: string },
  ): Promise<void> {
    try {
      const graceMs = Math.min(options.graceMs, maxGraceMs);
      await this.#client.request({ verb: "stop", pod, program, ...options, graceMs });
    } catch (error) {
      if ((error as PodRuntimeError).code !== "RUNTIME_NOT_RUNNING") throw error;
    }
  }

  async signal(pod: string, program: string, signal: string): Promise<void> {
    await this.#client.request({ verb: "signal", pod, program, signal });
  }

  async resize(pod: string, program: string, options: RunResizeOptions): Promise<void> {
    resizeRun(await this.#running(pod, program), options);
  }

  async release(id: string): Promise<void> {
    if (this.#pods.has(id)) this.#released.add(id);
    this.#namespaceUsers?.release(id);
  }

  async remove(id: string): Promise<void> {
    if (!this.#pods.has(id)) return;
    await this.#client.request({ verb: "remove", pod: id });
    this.#pods.delete(id);
    this.#released.delete(id);
    this.#isolationNotes.delete(id);
    this.#namespaceUsers?.release(id);
    await removeTree(this.#path(id));
  }

  async pods(): Promise<readonly HeldPod[]> {
    const records = await this.#client.list();
    const pods = [...this.#pods].filter(([id]) => id !== testPodId);
    return pods.map(([id, held]) => ({
      ...held,
      runs: records.filter(({ pod }) => pod === id).map((record) => this.#statusOf(record)),
    }));
  }

  onExit(listener: (status: RunStatus | undefined) => void, onNotice?: (status: RunStatus) => void): () => void {
    this.#listeners.add(listener);
    if (onNotice !== undefined) this.#noticeListeners.add(onNotice);
    return () => {
      this.#listeners.delete(listener);
      if (onNotice !== undefined) this.#noticeListeners.delete(onNotice);
    };
  }

  async *logs(id: string, program: string, options: RunLogOptions, signal: AbortSignal): AsyncGenerator<AgentFrame> {
    const run = await this.#runWithLogs(id, program, options.previous === true);
    const logged = options.allRuns === true ? await this.#loggedRuns(id, program) : [];
    for (const one of [...logged.filter((earlier) => earlier < run), run]) {
      const selection = one < run ? { ...options, previous: true } : options;
      yield* this.#logsAfter(id, program, one, selection, signal);
    }
  }

  async *#logsAfter(
    id: string,
    program: string,
    run: number,
    options: Parameters<typeof readLog>[2],
    signal: AbortSignal,
  ): AsyncGenerator<AgentFrame> {
    const listeners = new Set<() => void>();
    let isOver = options.previous === true;
    const stopListening = this.onExit((status) => {
      if (status !== undefined && (status.pod !== id || status.program !== program)) return;
      isOver = true;
      for (const listener of listeners) listener();
    });
    const end: RunEnd = {
      isOver: () => isOver,
      onOver(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    };
    try {
      if ((await this.#record(id, program))?.state !== "running") isOver = true;
      yield* readLog(this.#path(id, "logs", program), run, options, signal, end);
    } finally {
      stopListening();
    }
  }

  /** The numbers of the runs that have logs, in ascending order. */
  async #loggedRuns(id: string, program: string): Promise<readonly number[]> {
    const files = (await readdir(this.#path(id, "logs", program)).catch(unlessMissing)) ?? [];
    return [...new Set(files.map((name) => Number.parseInt(name, 10)))].toSorted((a, b) => a - b);
  }

  async #runWithLogs(id: string, program: string, isPrevious: boolean): Promise<number> {
    const run = (await this.#loggedRuns(id, program)).at(isPrevious ? -2 : -1);
    if (run !== undefined) return run;
    const which = isPrevious ? "previous run" : "run";
    throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `there are no logs of a ${which} of ${program}`);
  }

  /** Starts one command at a time. A spawn blocks the event loop, so the probes of many pods in one turn would delay heartbeats. */
  exec(id: string, program: string, options: RunExecOptions): Promise<AgentStream> {
    return this.#execMutex.run(() => this.#exec(id, program, options));
  }

  async #exec(id: string, program: string, options: RunExecOptions): Promise<AgentStream> {
    const record = await this.#running(id, program);
    // Until its volumes are mounted, the process is in the host's mount namespace, which the command would join.
    if (record.isStarting === true)
      throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `${program} of pod ${id} is still starting`);
    const spec = await this.#client.request<StartRun>({ verb: "describe", pod: id, program });
    const [name = "", ...args] = options.command;
    const { environment, workingDirectory, mounts } = spec.command;
    const file = findCommand(name, { environment, workingDirectory, mounts });
    this.#execs += 1;
    const mark = `${markOf(this.#instance, record)}exec-${process.pid}-${this.#execs}/`;
    return execBeside({ ...spec.command, file, args, mergeStderr: false }, { ...options, record, mark });
  }

  async attach(id: string, program: string, { stdin }: { readonly stdin: boolean }): Promise<AgentStream> {
    const { run } = await this.#running(id, program);
    const stop = new AbortController();
    const from = await openLog(this.#path(id, "logs", program), run, { tailLines: 0 });
    const frames = this.#logsAfter(id, program, run, { follow: true, from }, stop.signal);
    return {
      receive: () => frames,
      send: async ({ channel, bytes }) => {
        if (channel !== "stdin" || !stdin) return;
        const data = bytes.length === 0 ? {} : { data: bytes.toBase64() };
        await this.#client.request({ verb: "input", pod: id, program, ...data });
      },
      async [Symbol.asyncDispose]() {
        stop.abort();
        await frames.return(undefined);
        // The reader closes it only if it was started.
        await from[Symbol.asyncDispose]();
      },
    };
  }

  async forward(id: string, containerPort: number): Promise<AgentStream> {
    const network = this.#pods.get(id)?.network;
    if (network === undefined) throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", `pod ${id} is not held here`);
    const port = network.ports.find((one) => one.containerPort === containerPort && one.protocol === "TCP")?.port;
    if (port === undefined)
      throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `the pod declares no TCP port ${containerPort}`);
    return forwardTo(["127.0.0.1", "::1", network.address], port);
  }

  async statistics(): Promise<readonly RunUsage[]> {
    const runs = (await this.#client.list())
      .filter(({ state }) => state === "running")
      .map(({ pod, program, pid, groups }) => ({
        pid,
        usage: { pod, program, ...(groups.length === 0 ? {} : new ControlGroup(groups).usage()) },
      }));
    const unmeasured = runs.filter(
      ({ usage }) => usage.cpuNanoseconds === undefined || usage.memoryBytes === undefined,
    );
    if (unmeasured.length === 0) return runs.map(({ usage }) => usage);
    this.#usage ??= import("../metrics/process-usage.ts").then((module) => new module.ProcessUsage());
    const found = await (await this.#usage).measure(unmeasured.map(({ pid }) => pid));
    return runs.map(({ pid, usage }) => ({ ...found.get(pid), ...usage }));
  }

  async extendSession(untilNs: bigint, options?: { readonly graceMs: number }): Promise<void> {
    await this.#client.request({ verb: "session", untilNs: untilNs.toString(), ...options });
  }

  setPatience(pod: string, patienceMs: number): Promise<void> {
    return this.#client.request({ verb: "patience", pod, patienceMs: patienceMs === Infinity ? null : patienceMs });
  }

  allowPause(pod: string, limitMs: number): Promise<void> {
    return this.#client.request({ verb: "allow-pause", pod, limitMs });
  }

  async resume(pod: string): Promise<void> {
    await this.#client.request({ verb: "resume", pod });
  }

  async shutdown({ graceMs }: { readonly graceMs: number }): Promise<void> {
    await this.#client.request({ verb: "shutdown", graceMs });
    await this[Symbol.asyncDispose]();
    await this.#unmountMemory();
  }

  async kill(): Promise<void> {
    const { pid, groups = [] } = await this.#client.hello();
    const records = await this.#client.list();
    await this[Symbol.asyncDispose]();
    // The supervisor goes first, so that it cannot record the exits.
    sendSignal(pid, "SIGKILL");
    for (const record of records.filter(({ state }) => state === "running")) {
      const group = record.groups.length === 0 ? undefined : new ControlGroup(record.groups);
      await new ProcessFamily(group, markOf(this.#instance, record), record.pid).kill();
    }
    // A power loss leaves no cgroups either. The kernel keeps one until its processes have exited.
    const root = new ControlGroup(groups);
    for (let tries = 0; tries < 100 && !root.remove(); tries += 1) await sleep(10);
    await this.#unmountMemory();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listeners.clear();
    this.#noticeListeners.clear();
    await this.#client[Symbol.asyncDispose]();
  }

  #path(...parts: readonly string[]): string {
    return join(this.#options.directory, "pods", ...parts);
  }

  async #prepareNew(pod: RunPod): Promise<PodNetwork> {
    const assigned = this.#portMutex.run(() => this.#assign(pod));
    const network = { address: this.#options.address, ports: await assigned };
    try {
      await mkdir(this.#path(pod.id), { recursive: true, mode: 0o700 });
      const file = this.#path(pod.id, "pod.json");
      await writeFile(`${file}.new`, JSON.stringify({ pod, network }));
      await rename(`${file}.new`, file);
      this.#pods.set(pod.id, { pod, network });
      return network;
    } finally {
      this.#assigned.delete(pod.id);
    }
  }

  async #assign(pod: RunPod): Promise<PodNetwork["ports"]> {
    const active = [...this.#pods.values()].filter((held) => !this.#released.has(held.pod.id));
    const others = [...active.map(({ network }) => network.ports), ...this.#assigned.values()].flat();
    const taken = new Set(others.map(({ protocol, port }) => portKey(protocol, port)));
    const range = this.#options.ports ?? defaultPortRange;
    const ports = await assignPorts(pod, { range, random: this.#random, taken });
    this.#assigned.set(pod.id, ports);
    return ports;
  }

  async #unmountMemory(): Promise<void> {
    await this.#mounting;
    await unmountMemory({ owner: this.#instance });
  }

  async #isolate(
    id: string,
    { name, process: { isolation = {} } = {} }: RunSpec,
    command: LaunchCommand,
  ): Promise<{ readonly command: LaunchCommand; readonly notes?: readonly string[] | undefined }> {
    if (Object.keys(isolation).length === 0) return { command };
    // The supervisor answers or refuses this start from its record. The private directories must stay.
    if ((await this.#record(id, name))?.state === "running")
      return { command, notes: this.#isolationNotes.get(id)?.get(name) };
    return isolate(command, isolation, {
      allowsNodeUser: this.#users.allowNodeUser,
      directory: this.#path(id, "private", name),
    });
  }

  #noteIsolation({ pod, program, isolationNotes }: StartRun): void {
    const programs = this.#isolationNotes.get(pod);
    if (programs !== undefined) programs.set(program, isolationNotes);
    else if (isolationNotes !== undefined) this.#isolationNotes.set(pod, new Map([[program, isolationNotes]]));
  }

  #statusOf(record: RunRecord): RunStatus {
    const status = statusOf(record);
    const notes = this.#isolationNotes.get(record.pod)?.get(record.program);
    return notes === undefined ? status : { ...status, isIsolated: true, notes: [...status.notes, ...notes] };
  }

  /** The command of a run, with its user. */
  async #resolve(pod: RunPod, given: RunSpec, signal: AbortSignal | undefined): Promise<LaunchCommand> {
    const refused = this.refusal(given);
    if (refused !== undefined) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", refused);
    const spec = { ...given, user: { ...given.user, ...(await namedUser(given.process)) } };
    const users = this.#namespaceUsers;
    if (users === undefined) return this.#commandOf(pod.id, spec, this.#users);
    const records = users.knows(pod.id) ? await this.#client.list() : [];
    const running = records.filter((one) => one.pod === pod.id && one.state === "running").map((one) => one.program);
    // The supervisor answers or refuses this start from its record.
    if (running.includes(spec.name))
      return this.#commandOf(pod.id, spec, { ...this.#users, defaultUser: await users.userOf(pod, spec.name) });
    const defaultUser = await users.defaultsFor(pod, { spec, running, signal });
    if (!this.#pods.has(pod.id)) throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", `pod ${pod.id} was removed`);
    const allowedIds = [
      ...this.#users.allowedIds,
      ...[defaultUser.uid, defaultUser.gid].map((id) => ({ from: id, to: id })),
    ];
    const command = this.#commandOf(pod.id, spec, { ...this.#users, defaultUser, allowedIds });
    if (command.user !== undefined) users.reserve(pod, spec.name, command.user, defaultUser.gid);
    return command;
  }

  #commandOf(id: string, spec: RunSpec, policy: UserPolicy): LaunchCommand {
    const { name: program, workingDirectory = "/" } = spec;
    const mounts = spec.mounts.map((mount) => ({ ...mount, source: resolveMountSource(mount) }));
    const own = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
    const resolved = resolveUser(spec.user, own, policy);
    if ("refused" in resolved) throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", resolved.refused);
    const closed = mounts.find(
      ({ source, isOfHost }) => isOfHost && !isReachable(source, resolved.user ?? { ...own, groups: [] }),
    );
    if (closed !== undefined)
      throw new PodRuntimeError(
        "RUNTIME_START_FAILED",
        `hostPath ${closed.source}: permission denied for user ${resolved.user?.uid}`,
      );
    if (!existsSync(hostPathOf(workingDirectory, mounts) ?? "/"))
      throw new PodRuntimeError("RUNTIME_START_FAILED", `the working directory ${workingDirectory} does not exist`);
    const environment = { PATH: this.#options.searchPath ?? defaultPath, ...spec.environment };
    const [name = "", ...args] = [...spec.command, ...spec.args];
    return {
      file: findCommand(name, { environment, workingDirectory, mounts }),
      args,
      environment,
      workingDirectory,
      mounts,
      oomScoreAdjust: spec.limits.oomScoreAdjust,
      umask: spec.process?.umask,
      mergeStderr: spec.process?.mergeStderr,
      scratch: this.#path(id, "scratch", program),
      ...(resolved.user === undefined ? {} : { user: resolved.user }),
    };
  }

  async #record(id: string, program: string): Promise<RunRecord | undefined> {
    const records = await this.#client.list();
    return records.find((one) => one.pod === id && one.program === program);
  }

  async #running(id: string, program: string): Promise<RunRecord> {
    const record = await this.#record(id, program);
    if (record?.state === "running") return record;
    throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `${program} of pod ${id} is not running`);
  }
}

function statusOf(record: RunRecord): RunStatus {
  const { startTicks: _ticks, logDirectory: _directory, isStarting: _starting, groups, unenforced, ...status } = record;
  const limits = unenforced.map((limit) => `the ${limit} limit is not enforced: this node has no control group for it`);
  const containment =
    groups.length > 0 ? [] : ["this node has no control groups: a process that leaves its session may outlive the pod"];
  return { ...status, notes: [...containment, ...limits] };
}
