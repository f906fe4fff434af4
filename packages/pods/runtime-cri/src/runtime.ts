import { mkdir, readdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import {
  type AgentFrame,
  type AgentStream,
  type HeldPod,
  type Logger,
  type MemoryMountOptions,
  type PodNetwork,
  type PodRuntime,
  PodRuntimeError,
  type PodRuntimeManifest,
  type RunExecOptions,
  type RunLogOptions,
  type RunPod,
  type RunResizeOptions,
  type RunSpec,
  type RunStartOptions,
  type RunStatus,
  type RuntimeStorage,
  type RunUsage,
  silentLogger,
} from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { sleepAligned, unlessMissing } from "@revoada/utils";
import { mountMemory, removeTree, unmountMemory, type WitnessedNode } from "@revoada/utils/runtime";
import type { Container } from "./container.ts";
import { containerState, type SandboxItem, sandboxReady } from "./core/messages.ts";
import { ownerLabel, podAnnotation, type PodDns, type PortMapping, portMappings } from "./core/sandbox-config.ts";
import { CriClient } from "./cri/client.ts";
import { portStream } from "./cri/streams.ts";
import { type ImageRetention, Images } from "./images.ts";
import { inspectRuntime, type RuntimeInfo } from "./inspect.ts";
import { cgroupOf, ownerOf, removeCgroups } from "./owner.ts";
import type { BlobSource, ImageBlob, PinnedImage } from "./peer-images.ts";
import { unpublishLogs } from "./pod-logs.ts";
import { RuntimeProcesses } from "./runtime-processes.ts";
import { Sandbox, type SandboxContext } from "./sandbox.ts";
import { unstageMounts } from "./staged-mounts.ts";
import { readIfPresent, signalProcess } from "./watchdog/cgroup.ts";
import { Pauses } from "./watchdog/pauses.ts";
import { Watchdog } from "./watchdog/watchdog.ts";

/** CRI has no exit events before containerd 1.7, so main processes are polled often and the runtime rarely. */
const processPollMs = 100;
const relistMs = 2_000;
const imageCollectionMs = 300_000;
/** A runtime may forget its sandboxes in a reboot. Their logs stay this long, for collectors and for pods that return. */
const strayLogsMs = 3_600_000;

const testPod = { id: "start-check", namespace: "kube-system", name: "start-check", ports: [] };

/** Options of {@link criRuntime}. */
export interface CriRuntimeOptions {
  readonly socket: string;
  /** Holds logs and generated files, and identifies this client's pods in the runtime. */
  readonly directory: string;
  /** The node's IP address. */
  readonly address: string;
  /** Default: the runtime copies the node's `resolv.conf`. */
  readonly dns?: () => PodDns;
  /** Resolves with `host:port` of a registry that is tried first, with the origin's host in front of the repository. */
  readonly mirror?: () => Promise<string>;
  /** Resolves with the machines from which containerd can get a pinned image whose registry fails. */
  readonly peers?: (image: PinnedImage) => Promise<readonly BlobSource[]>;
  /** Awaited before a sandbox is created. Rejects while the pod cannot get an address. */
  readonly networkReady?: (pod: RunPod) => Promise<void>;
  /** Awaited once the sandbox has its address, before containers start in it. `isNew`: the pod has not had a container yet. */
  readonly sandboxReady?: (pod: RunPod, isNew: boolean) => Promise<void>;
  /** Called when the result of `hostPorts()` may have changed. */
  readonly onHostPorts?: () => void;
  /** Keeps logs in its subdirectories `pods` and `containers`, as kubelet does in `/var/log`. Default: logs stay in `directory`. */
  readonly logRoot?: string | undefined;
  /** The size at which a log is rotated. Default: 10 MiB. */
  readonly logFileBytes?: number;
  /** The node's id and listening addresses, at which the watchdog confirms to other nodes that containers run. */
  readonly witness?: WitnessedNode;
  readonly logger?: Logger;
}

/** A pod runtime on top of containerd or CRI-O. */
export interface CriRuntime extends PodRuntime {
  readonly info: RuntimeInfo;
  /** Why the runtime failed its last periodic check; undefined if it passed. */
  readonly problem: string | undefined;
  /** For pod networks that forward host ports without CNI's `portmap`. */
  hostPorts(): readonly (PortMapping & { readonly address: string })[];
  /** Reads a blob of an image for the `peers` of another machine. Undefined if it is not here, or not open to that namespace. */
  readImage?(image: PinnedImage, digest: string, signal: AbortSignal): Promise<ImageBlob | undefined>;
  /** Deletes unused images and returns their ids. Also runs every five minutes. */
  collectImages(retention?: Partial<ImageRetention>): Promise<readonly string[]>;
  /** Stops and removes all pods, and deletes the pulled images and the directory. */
  shutdown(options: { readonly graceMs: number }): Promise<void>;
}

/** Connects to a CRI v1 runtime and recovers the pods that were started with the same directory. Rejects with `RUNTIME_UNAVAILABLE`. */
export async function criRuntime(options: CriRuntimeOptions): Promise<CriRuntime> {
  const info = await inspectRuntime(options.socket);
  await mkdir(options.directory, { recursive: true, mode: 0o700 });
  const runtime = new Runtime(options, info);
  try {
    await runtime.open();
    return runtime;
  } catch (error) {
    await runtime[Symbol.asyncDispose]();
    throw error;
  }
}

function overlaps(a: PortMapping, b: PortMapping): boolean {
  return (
    a.protocol === b.protocol &&
    a.hostPort === b.hostPort &&
    (a.hostIp === b.hostIp || a.hostIp === "" || b.hostIp === "")
  );
}

class Runtime implements CriRuntime {
  readonly manifest: PodRuntimeManifest;
  readonly info: RuntimeInfo;
  storage: RuntimeStorage | undefined;
  readonly #processes = new RuntimeProcesses();
  readonly #options: CriRuntimeOptions;
  readonly #context: SandboxContext;
  readonly #sandboxes = new Map<string, Sandbox>();
  readonly #listeners = new Set<(status: RunStatus) => void>();
  readonly #noticeListeners = new Set<(status: RunStatus) => void>();
  readonly #pauses: Pauses;
  readonly #failures = new Map<string, string>();
  readonly #closed = new AbortController();
  /** A client of its own, so that a test pod does not queue behind the sandboxes of other pods. */
  #testClient: CriClient | undefined;
  #loops: readonly Promise<void>[] = [];

  constructor(options: CriRuntimeOptions, info: RuntimeInfo) {
    const directory = resolve(options.directory);
    const client = new CriClient(options.socket);
    const owner = ownerOf(directory);
    const features = { images: true, imageMounts: true, memoryLimits: true, containment: true, sessions: true };
    const dockerOptions = info.name === "containerd";
    this.manifest = { name: "cri", engine: info.name, cdi: info.hasCdi === true, dockerOptions, ...features };
    this.info = info;
    this.#options = options;
    this.#pauses = new Pauses(join(directory, "watchdog"));
    this.#context = {
      client,
      owner,
      directory,
      logRoot: options.logRoot === undefined ? undefined : resolve(options.logRoot),
      logger: options.logger ?? silentLogger,
      hostAddress: options.address,
      isContainerd: info.name === "containerd",
      stateDirectories: info.stateDirectories ?? [],
      hasUnifiedMemory: readIfPresent("/sys/fs/cgroup/cgroup.controllers").split(/\s/).includes("memory"),
      cgroupParent: { cgroupfs: cgroupOf(owner), systemd: "revoada.slice", default: "" }[
        info.cgroupDriver ?? "default"
      ],
      images: new Images(
        client,
        join(directory, "images.json"),
        options.mirror,
        info.name === "containerd" ? options.peers : undefined,
      ),
      watchdog: new Watchdog(join(directory, "watchdog")),
      dns: options.dns ?? (() => ({ clusterServers: [], node: { servers: [], searches: [], options: [] } })),
      onExit: (status) => this.#listeners.forEach((listener) => listener(status)),
      onNotice: (status) => this.#noticeListeners.forEach((listener) => listener(status)),
    };
  }

  async open(): Promise<void> {
    const { client, watchdog, directory } = this.#context;
    const stages = join(directory, "mounts");
    for (const pod of (await readdir(stages).catch(unlessMissing)) ?? []) await unstageMounts(join(stages, pod));
    const containers = (await client.call("ListContainers")).items;
    for (const item of await this.#listSandboxes()) {
      const sandbox = new Sandbox(this.#context, JSON.parse(item.annotations[podAnnotation] ?? "") as RunPod);
      await sandbox.recover(item, containers);
      this.#sandboxes.set(sandbox.pod.id, sandbox);
    }
    const imageDirectory = await this.#context.images.directory();
    const reclaim = async (): Promise<void> => {
      await this.#context.images.collect({}, true);
    };
    if (imageDirectory !== undefined)
      this.storage = {
        directory: imageDirectory,
        layers: () => this.#layers(),
        reclaim,
        images: () => this.#context.images.list(),
        stock: this.#context.images,
      };
    const { logFileBytes = 10 * 1024 * 1024 } = this.#options;
    this.#loops = [
      this.#every(processPollMs, "detect exits", () => this.#detectExits()),
      this.#every(processPollMs, "detect pauses", async () => watchdog.mayHavePaused() && this.#followPauses()),
      this.#every(relistMs, "detect late pauses", async () => this.#followPauses()),
      this.#every(processPollMs, "allow pauses", async () => this.#pauses.update(this.#running())),
      this.#every(processPollMs, "run the watchdog", () => watchdog.ensureRunning()),
      this.#every(processPollMs, "update the witness", async () => this.#updateWitness()),
      this.#every(relistMs, "list containers", () => this.#relist()),
      this.#every(relistMs, "rotate logs", () =>
        Promise.all(this.#running().map((one) => one.rotateLog(logFileBytes))),
      ),
      this.#every(imageCollectionMs, "delete unused images", () => this.collectImages()),
      this.#every(strayLogsMs, "delete stray logs", () => this.#deleteStrayLogs()),
    ];
  }

  get problem(): string | undefined {
    return this.#failures.get("list containers");
  }

  refusal({ image = "" }: Pick<RunSpec, "image">): string | undefined {
    return image === "" ? "it has no image, and a pod cannot mix containers and processes" : undefined;
  }

  async prepare(pod: RunPod): Promise<PodNetwork> {
    await this.#options.networkReady?.(pod);
    this.#assertPortsFree(pod);
    const sandbox = this.#sandboxes.getOrInsertComputed(pod.id, () => new Sandbox(this.#context, pod));
    await sandbox.prepare(pod);
    this.#announcePorts(sandbox);
    await this.#options.sandboxReady?.(pod, sandbox.containers.size === 0);
    return sandbox.held().network;
  }

  async start(pod: string, spec: RunSpec, options: RunStartOptions = {}): Promise<RunStatus> {
    return this.#sandbox(pod).start(spec, options);
  }

  /** A sandbox is a container too: it needs a snapshot, a cgroup, the shim, the OCI runtime and the CNI plugins. */
  async checkStart({ hostNetwork }: Pick<RunPod, "hostNetwork">): Promise<void> {
    const pod = { ...testPod, hostNetwork };
    await this.#options.networkReady?.(pod);
    this.#closed.signal.throwIfAborted();
    this.#testClient ??= new CriClient(this.#options.socket);
    const sandbox = new Sandbox({ ...this.#context, client: this.#testClient, logRoot: undefined }, pod);
    // `prepare` would adopt a sandbox that an earlier test left behind.
    await sandbox.remove();
    await sandbox.prepare();
    await sandbox.remove();
  }

  async stop(pod: string, program: string, options: Parameters<PodRuntime["stop"]>[2]): Promise<void> {
    await this.#sandboxes.get(pod)?.containers.get(program)?.stop(options);
  }

  async signal(pod: string, program: string, signal: string): Promise<void> {
    const { pid } = this.#runningContainer(pod, program).status;
    if (pid === undefined) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `${this.info.name} reports no process ids`);
    signalProcess(pid, signal);
  }

  async resize(pod: string, program: string, { limits }: RunResizeOptions): Promise<void> {
    await this.#runningContainer(pod, program).resize(limits);
  }

  async release(pod: string): Promise<void> {
    const sandbox = this.#sandboxes.get(pod);
    await sandbox?.stop();
    this.#announcePorts(sandbox);
  }

  async remove(pod: string): Promise<void> {
    const sandbox = this.#sandboxes.get(pod);
    await sandbox?.remove();
    this.#sandboxes.delete(pod);
    this.#pauses.forget(pod);
    await this.setPatience(pod, 0);
    this.#announcePorts(sandbox);
  }

  async pods(): Promise<readonly HeldPod[]> {
    return [...this.#sandboxes.values()].map((sandbox) => sandbox.held());
  }

  onExit(listener: (status: RunStatus) => void, onNotice?: (status: RunStatus) => void): () => void {
    this.#listeners.add(listener);
    if (onNotice !== undefined) this.#noticeListeners.add(onNotice);
    return () => {
      this.#listeners.delete(listener);
      if (onNotice !== undefined) this.#noticeListeners.delete(onNotice);
    };
  }

  async *logs(pod: string, program: string, options: RunLogOptions, signal: AbortSignal): AsyncGenerator<AgentFrame> {
    const container = this.#sandbox(pod).containers.get(program);
    if (container === undefined) throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `container ${program} never ran`);
    yield* container.logs(options, signal);
  }

  async exec(pod: string, program: string, options: RunExecOptions): Promise<AgentStream> {
    return this.#runningContainer(pod, program).exec(options);
  }

  async attach(pod: string, program: string, options: { readonly stdin: boolean }): Promise<AgentStream> {
    const held = this.#sandbox(pod).heldStreams.get(program);
    return (held ?? this.#runningContainer(pod, program)).attach(options.stdin);
  }

  async forward(pod: string, containerPort: number): Promise<AgentStream> {
    const sandbox = this.#sandbox(pod);
    if (sandbox.running().length === 0)
      throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `pod ${sandbox.pod.name} has no running container`);
    const { url } = await this.#context.client.call("PortForward", { id: sandbox.id });
    return portStream(url, containerPort);
  }

  async statistics(): Promise<readonly RunUsage[]> {
    const { items } = await this.#context.client.call("ListContainerStats");
    const byId = new Map(items.map((item) => [item.attributes.id, item]));
    return this.#running().map(({ id, status: { pod, program } }) => {
      const cpuNanoseconds = byId.get(id)?.cpu?.usageCoreNanoSeconds?.value;
      const memoryBytes = byId.get(id)?.memory?.workingSetBytes?.value;
      return {
        pod,
        program,
        ...(cpuNanoseconds === undefined ? {} : { cpuNanoseconds }),
        ...(memoryBytes === undefined ? {} : { memoryBytes }),
      };
    });
  }

  mountMemory(directory: string, options: MemoryMountOptions): Promise<void> {
    return mountMemory(directory, {
      ...options,
      owner: this.#context.owner,
      viewers: async () => this.#processes.pids(),
    });
  }

  async extendSession(untilNs: bigint, options?: { readonly graceMs: number }): Promise<void> {
    this.#context.watchdog.extend(untilNs, options?.graceMs);
  }

  async setPatience(pod: string, patienceMs: number): Promise<void> {
    const containers = [...(this.#sandboxes.get(pod)?.containers.values() ?? [])].map(({ id }) => id);
    this.#context.watchdog.setPatience(pod, patienceMs, containers);
  }

  async allowPause(pod: string, limitMs: number): Promise<void> {
    if (this.#sandboxes.has(pod)) this.#pauses.allow(pod, limitMs);
    this.#pauses.update(this.#running());
  }

  async resume(pod: string): Promise<void> {
    this.#context.watchdog.assertSession();
    for (const container of this.#sandboxes.get(pod)?.running() ?? []) container.resume();
  }

  hostPorts(): ReturnType<CriRuntime["hostPorts"]> {
    return [...this.#sandboxes.values()]
      .filter(({ isStopped, address, pod }) => !isStopped && address !== "" && !pod.hostNetwork)
      .flatMap(({ pod, address }) => portMappings(pod).map((port) => ({ ...port, address })));
  }

  collectImages(retention?: Partial<ImageRetention>): Promise<readonly string[]> {
    return this.#context.images.collect(retention);
  }

  async shutdown({ graceMs }: { readonly graceMs: number }): Promise<void> {
    await Promise.allSettled(this.#running().map((container) => container.stop({ graceMs })));
    await Promise.all([...this.#sandboxes.keys()].map((pod) => this.remove(pod)));
    await this.#deleteStrayLogs();
    await this.#context.images.collect({ maxUnusedMs: 0, minUnusedMs: 0 }, true);
    await this[Symbol.asyncDispose]();
    this.#updateWitness();
    removeCgroups(this.#context.owner);
    await unmountMemory({ owner: this.#context.owner });
    await removeTree(this.#context.directory);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    this.#context.client[Symbol.dispose]();
    this.#testClient?.[Symbol.dispose]();
    await Promise.all(this.#loops);
  }

  async #deleteStrayLogs(): Promise<void> {
    const { directory, logger } = this.#context;
    for (const pod of (await readdir(join(directory, "pods")).catch(unlessMissing)) ?? [])
      if (!this.#sandboxes.has(pod)) await unpublishLogs(join(directory, "pods", pod), logger);
  }

  #followPauses(): void {
    for (const container of this.#running()) container.followPause();
  }

  #updateWitness(): void {
    const node = this.#options.witness;
    const pids = this.#running().flatMap(({ status }) => status.pid ?? []);
    if (node !== undefined) this.#context.watchdog.witness(node, pids);
  }

  /** All at once, because each may wait for a runtime that hangs. Only then is it worth looking for zombies. */
  async #detectExits(): Promise<void> {
    const ended = this.#running().filter(
      (container) => container.hasLostProcess() || (this.problem !== undefined && container.isZombie()),
    );
    await Promise.all(ended.map((container) => container.refresh()));
  }

  /** Finds containers and sandboxes that ended unnoticed. Judges only what existed before the lists were requested. */
  async #relist(): Promise<void> {
    const { client, watchdog } = this.#context;
    const running = this.#running();
    const guarded = watchdog.guarded();
    const sandboxes = [...this.#sandboxes.values()]
      .filter((one) => !one.isStopped)
      .map((one) => [one.id, one] as const);
    const states = new Map((await client.call("ListContainers")).items.map(({ id, state }) => [id, state]));
    for (const container of running) {
      const state = states.get(container.id);
      if (state === containerState.unknown) await container.stop({ graceMs: 0 });
      else if (state !== containerState.running) await container.refresh();
    }
    for (const id of guarded) if (!states.has(id)) watchdog.release(id);
    const ready = new Set(
      (await this.#listSandboxes()).filter(({ state }) => state === sandboxReady).map(({ id }) => id),
    );
    for (const [id, sandbox] of sandboxes) {
      if (id === "" || ready.has(id)) continue;
      await sandbox.stop(id);
      this.#announcePorts(sandbox);
    }
  }

  readImage(image: PinnedImage, digest: string, signal: AbortSignal): Promise<ImageBlob | undefined> {
    return this.#context.images.read(image, digest, signal);
  }

  /** Includes exited containers: one that has filled the disk often crashes. */
  async #layers(): ReturnType<RuntimeStorage["layers"]> {
    const { items } = await this.#context.client.call("ListContainerStats");
    const byId = new Map(items.map(({ attributes, writableLayer }) => [attributes.id, writableLayer]));
    return [...this.#sandboxes.values()]
      .flatMap(({ containers }) => [...containers.values()])
      .map(({ id, status: { pod, program } }) => {
        const layer = byId.get(id);
        return { pod, program, bytes: layer?.usedBytes?.value ?? 0, inodes: layer?.inodesUsed?.value ?? 0 };
      });
  }

  async #listSandboxes(): Promise<readonly SandboxItem[]> {
    const filter = { labelSelector: { [ownerLabel]: this.#context.owner } };
    return (await this.#context.client.call("ListPodSandbox", { filter })).items;
  }

  /** Repeats a task until the runtime is disposed of. Logs only the first of consecutive failures. */
  async #every(intervalMs: number, task: string, run: () => Promise<unknown>): Promise<void> {
    const { logger } = this.#context;
    const { signal } = this.#closed;
    const clock = systemClock();
    for (;;) {
      await sleepAligned(this.#failures.has(task) ? Math.max(intervalMs, relistMs) : intervalMs, { clock, signal });
      if (signal.aborted) return;
      try {
        await run();
        this.#failures.delete(task);
      } catch (error) {
        if (signal.aborted) return;
        if (!this.#failures.has(task)) logger.warn("container maintenance failed", { task, error });
        this.#failures.set(task, (error as Error).message);
      }
    }
  }

  #assertPortsFree(pod: RunPod): void {
    const wanted = portMappings(pod);
    for (const { pod: other, isStopped } of this.#sandboxes.values()) {
      if (isStopped || other.id === pod.id) continue;
      const taken = portMappings(other).find((port) => wanted.some((own) => overlaps(own, port)));
      if (taken !== undefined)
        throw new PodRuntimeError("RUNTIME_PORT_IN_USE", `host port ${taken.hostPort} is used by pod ${other.name}`);
    }
  }

  #announcePorts(sandbox: Sandbox | undefined): void {
    if (sandbox !== undefined && portMappings(sandbox.pod).length > 0) this.#options.onHostPorts?.();
  }

  #running(): readonly Container[] {
    return [...this.#sandboxes.values()].flatMap((sandbox) => sandbox.running());
  }

  #sandbox(pod: string): Sandbox {
    const sandbox = this.#sandboxes.get(pod);
    if (sandbox === undefined) throw new PodRuntimeError("RUNTIME_POD_NOT_FOUND", `pod ${pod} has no sandbox`);
    return sandbox;
  }

  #runningContainer(pod: string, program: string): Container {
    const container = this.#sandbox(pod).containers.get(program);
    if (container === undefined || container.isOver())
      throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `container ${program} is not running`);
    return container;
  }
}
