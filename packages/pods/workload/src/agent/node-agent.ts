import { mkdirSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import { join } from "node:path";
import {
  type AgentCall,
  type AgentStream,
  type CatalogObject,
  type Clock,
  type DeviceSource,
  type Leases,
  type Logger,
  type Metrics,
  type NodeId,
  type ObjectCatalog,
  type PodRuntime,
  type PrivateCatalog,
  type Revision,
  type SessionStrategy,
  silentLogger,
  silentMetrics,
  type VolumePlugin,
} from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { systemClock } from "@revoada/fabric/node";
import { updateObject } from "@revoada/fabric/objects";
import { KeyedMutex, unlessAborted } from "@revoada/utils";
import { standbyFeature } from "../contract/claim-requests.ts";
import { confinementHandler, dockerOptionsHandler, umaskHandler } from "../contract/docker-options.ts";
import { endingsHandler } from "../contract/endings.ts";
import { historyPointHandler } from "../contract/history-viewer.ts";
import { isSingletonPod, isStaticUid } from "../contract/pod-marks.ts";
import { type NodeRegistration, registeredNode, runtimeProblemOf } from "../contract/registered-node.ts";
import { type BackOffLimits, defaultBackOff } from "../core/agent/back-off.ts";
import { WorkQueue } from "../faces/work-queue.ts";
import type { FaceWorkerModule } from "../faces/worker.ts";
import { objectOf, refOf, valueOf } from "../helpers/objects.ts";
import { keepWatching, retry, type TaskContext } from "../helpers/retry.ts";
import type { Node } from "../types/core.ts";
import type { Pod } from "../types/pod.ts";
import { BoundPods } from "./pods/bound-pods.ts";
import { AgentError } from "./calls/call-errors.ts";
import { DiskManager, type DiskOptions } from "./eviction/disk-manager.ts";
import { EventWriter } from "./event-writer.ts";
import { bootId, hostInfo } from "./host-info.ts";
import { MemoryManager, type MemoryOptions } from "./eviction/memory-manager.ts";
import type { NodeMetrics } from "./metrics/node-metrics.ts";
import { NodeDevices } from "./node-devices.ts";
import { NodeImages } from "./node-images.ts";
import { NodeSession } from "./node-session.ts";
import { endSession, shutDownPods } from "./shutdown.ts";
import { callPod, podStatistics, textStream } from "./calls/pod-calls.ts";
import type { PodDependencies, SingletonGuard } from "./pods/pod-dependencies.ts";
import { SourceReader } from "./pods/pod-sources.ts";
import type { VolumeDependencies } from "./volumes/pod-volumes.ts";
import type { UseLedger } from "./volumes/use-ledger.ts";
import { VolumePlugins } from "./volumes/volume-plugins.ts";
import { PodFreezer } from "./pods/pod-freezer.ts";
import { PodWorkers } from "./pods/pod-workers.ts";
import { KubernetesPod } from "./pods/kubernetes-pod.ts";
import { StartCheck } from "./pods/start-check.ts";
import { StaticPods } from "./pods/static-pods.ts";
import { StatusWriter } from "./pods/status-writer.ts";

/** Options of {@link nodeAgent}. */
export interface NodeAgentOptions {
  readonly node: {
    readonly id: NodeId;
    readonly name: string;
    readonly address: string;
    /** Where visitors reach it, or `none`. */
    readonly publicAddress?: string | undefined;
    /** Its ids before key rotations. It continues a session of theirs. */
    readonly formerIds?: readonly NodeId[] | undefined;
  };
  readonly objects: ObjectCatalog;
  /** The enabled runtimes. The agent does not dispose of them. */
  readonly runtimes: readonly PodRuntime[];
  /** Holds the volumes of pods. Must survive restarts. */
  readonly directory: string;
  /** Required to run singleton pods. */
  readonly session?: {
    readonly keys: PrivateCatalog;
    readonly leases: Leases;
    /** The session settings of the active strategy. */
    readonly strategy?: () => SessionStrategy | undefined;
  };
  /** Issues service account tokens. Required for projected token volumes. */
  readonly issueToken?: VolumeDependencies["issueToken"];
  /** Calls `listener` when `issueToken` may have new tokens, until the returned function is called. Without it, tokens are checked every minute. */
  readonly onTokenChange?: ((listener: () => void) => () => void) | undefined;
  /** Provides the directory of a PersistentVolumeClaim. Default: one below `directory`. */
  readonly claimDirectory?: VolumeDependencies["claimDirectory"];
  /** Mount the volumes that are not directories of the node. The agent opens them, and disposes of them. */
  readonly volumePlugins?: readonly VolumePlugin[] | undefined;
  /** Default: files in `directory`. */
  readonly volumeLedger?: UseLedger | undefined;
  /** Provides devices as extended resources. The agent opens it, and disposes of it. */
  readonly devices?: DeviceSource | undefined;
  /** Variables that describe Services. A container's own variables override them. */
  readonly serviceEnvironment?: (pod: Pod) => Readonly<Record<string, string>>;
  /** How long a deleted pod keeps running, so that all nodes drop its endpoints first. Capped at half its grace period. */
  readonly drainMs?: (pod: Pod) => number;
  /** True while this node sends new connections to a pod. For a few seconds at most, `drainMs` counts only from when that ends. */
  readonly isRouted?: (pod: Pod) => boolean;
  /** Imports the worker of the face that a pod's `revoada.dev/worker` annotation names. */
  readonly loadWorker?: (face: string) => Promise<FaceWorkerModule>;
  /** Polled for pods that run without a quorum. Must return the same array while nothing has changed. */
  readonly staticPods?: (logger: Logger) => Promise<readonly Pod[]>;
  /** Tells face workers that programs run as the daemon's user by default. */
  readonly runsAsNodeUser?: boolean;
  /** The resources available to pods, such as `{cpu: "4", memory: "8Gi"}`. Default: the whole machine. */
  readonly capacity?: NodeRegistration["capacity"];
  /** Enables `ephemeral-storage`, its limits, and eviction under disk pressure. */
  readonly disk?: DiskOptions;
  /** Enables eviction under memory pressure. */
  readonly memory?: MemoryOptions;
  /** Extra fields of `status.nodeInfo`, such as `kubeletVersion`. */
  readonly nodeInfo?: Readonly<Record<string, string>>;
  readonly backOff?: Partial<BackOffLimits>;
  readonly clock?: Clock;
  /** The time base of `extendSession`. Default: `process.hrtime.bigint()`. */
  readonly hrtime?: () => bigint;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
  /** Resolves with the port for the Node's `daemonEndpoints`, or 0 for none. The registration does not wait for it. */
  readonly port?: Promise<number>;
}

/** A node's agent. Disposing of it leaves the programs running. */
export interface NodeAgent extends AsyncDisposable {
  /** The pods on this node. */
  pods(): readonly Pod[];
  /** Why a runtime fails to start even a test pod. Undefined while nothing speaks against it. */
  startFault?(runtime: PodRuntime): string | undefined;
  /**
   * Opens a call without authorizing it; `serveAgentCalls` does that. Rejects with `AGENT_POD_NOT_FOUND`, `AGENT_CONTAINER_NOT_FOUND` or
   * `AGENT_NOT_RUNNING`.
   */
  open(call: AgentCall): Promise<AgentStream>;
  /**
   * Runs `work` while the selected pods are frozen: they start no program and are not probed. Needs cgroup v2. They are thawed at once, and the call
   * rejects, if the signal aborts or one is deleted. They are also thawed if this process dies or hangs.
   */
  whileFrozen(selects: (pod: Pod) => boolean, work: () => Promise<void>, signal: AbortSignal): Promise<void>;
  /** Rejects with `RUNTIME_UNSUPPORTED` if one of the selected pods could not be frozen. Freezes none. */
  checkFreezer?(selects: (pod: Pod) => boolean): Promise<void>;
  /** Extends the node's session to two minutes, so that its pods stay in place during a planned restart. */
  prepareRestart(): Promise<void>;
  /** Stops all programs, and starts no more, because the machine shuts down. Grace periods are capped at `graceMs`. Disposal then ends the session. */
  prepareShutdown(options: { readonly graceMs: number }): Promise<void>;
}

const noSessions: SingletonGuard = {
  hasSession: () => false,
  admit: async () => ({ obstacle: "this node has no sessions, which singleton pods need" }),
  isValid: () => false,
  release: async () => undefined,
  changed: () => undefined,
  isReturning: () => false,
};

/**
 * Starts a node's agent, which runs the pods bound to the node and reports their status.
 *
 * @example
 * ```ts
 * const runtime = await processRuntime({ directory: join(data, "pods"), address });
 * await using agent = nodeAgent({ node: { id, name, address }, objects, runtimes: [runtime], directory: join(data, "volumes") });
 * ```
 */
export function nodeAgent(options: NodeAgentOptions): NodeAgent {
  mkdirSync(options.directory, { recursive: true, mode: 0o700 });
  return new RunningAgent(options);
}

class RunningAgent implements NodeAgent {
  readonly #options: NodeAgentOptions;
  readonly #stop = new AbortController();
  readonly #shutdown = new AbortController();
  readonly #context: TaskContext;
  readonly #workers: PodWorkers;
  readonly #startChecks: ReadonlyMap<PodRuntime, StartCheck>;
  readonly #plugins: VolumePlugins;
  readonly #devices: NodeDevices;
  readonly #images: NodeImages;
  readonly #freezer: PodFreezer;
  readonly #staticPods: StaticPods;
  readonly #bound: BoundPods;
  readonly #statuses: StatusWriter;
  readonly #events: EventWriter;
  readonly #disk: DiskManager | undefined;
  readonly #session: NodeSession | undefined;
  /** Resolves once all pods of this node are known. */
  readonly #listed = Promise.withResolvers<void>();
  /** An older count of devices must not overtake a newer one. */
  readonly #registering = new KeyedMutex();
  readonly #tasks: Promise<unknown>;
  #metrics: Promise<NodeMetrics> | undefined;
  #port: number | undefined;

  constructor(options: NodeAgentOptions) {
    const { node, objects, directory, runtimes, disk, clock = systemClock(), logger = silentLogger } = options;
    const context = { clock, logger, signal: this.#stop.signal };
    this.#options = options;
    this.#context = context;
    this.#events = new EventWriter(objects, clock, logger);
    this.#session = this.#createSession();
    this.#disk =
      disk && new DiskManager({ ...disk, ...context, directory, runtimes, workers: () => this.#workers.all() });
    const plugins = options.volumePlugins ?? [];
    this.#plugins = new VolumePlugins({
      ...context,
      plugins,
      ledger: options.volumeLedger,
      directory,
      objects,
      nodeName: node.name,
      machine: node,
      onGranted: (uid) => this.#refreshVolumes(uid),
    });
    this.#devices = this.#createDevices();
    this.#freezer = new PodFreezer(directory, () => this.#workers.all(), context);
    this.#startChecks = new Map(runtimes.map((runtime) => [runtime, new StartCheck(runtime, context)]));
    this.#workers = new PodWorkers(this.#podDependencies());
    const shared = { ...context, nodeName: node.name, objects, workers: this.#workers, plugins: this.#plugins };
    this.#staticPods = new StaticPods(shared);
    this.#bound = new BoundPods({ ...shared, staticPods: this.#staticPods, session: this.#session });
    this.#statuses = new StatusWriter(objects, this.#bound, context);
    this.#session?.lease.start();
    const unsubscribe = options.onTokenChange?.(() => this.#refreshVolumes());
    context.signal.addEventListener("abort", () => unsubscribe?.());
    void this.#staticPods.run(options.staticPods);
    this.#images = new NodeImages({ ...shared, runtimes, reserveBytes: disk?.reserveBytes });
    void this.#images.run();
    void options.port?.then((port) => {
      this.#port = port;
      return retry("failed to register the node's port", context, () => this.#register());
    });
    this.#tasks = Promise.all([
      keepWatching("failed to register the node", context, () => this.#stayRegistered()),
      keepWatching("failed to watch pods", context, () => this.#bound.watch(this.#listed.resolve)),
      this.#watchClaims(),
      this.#disk?.run(),
      options.memory &&
        new MemoryManager({ ...options.memory, ...context, runtimes, workers: () => this.#workers.all() }).run(),
    ]);
  }

  pods(): readonly Pod[] {
    return this.#workers.all().map(({ pod }) => pod);
  }

  startFault(runtime: PodRuntime): string | undefined {
    return this.#startChecks.get(runtime)?.fault;
  }

  async open(call: AgentCall): Promise<AgentStream> {
    const { runtimes } = this.#options;
    if (call.verb === "machine") return textStream(JSON.stringify(await (await this.#loadMetrics()).machine()));
    if (call.verb === "metrics") return textStream(await (await this.#loadMetrics()).page(call.path));
    if (call.pod === undefined) return podStatistics(this.#workers.all(), runtimes);
    const { name, namespace, uid } = call.pod;
    const worker = this.#workers
      .all()
      .findLast(
        ({ pod: { metadata } }) =>
          metadata.name === name && metadata.namespace === namespace && (uid === undefined || uid === metadata.uid),
      );
    if (worker === undefined) throw new AgentError("AGENT_POD_NOT_FOUND", `this node runs no pod ${namespace}/${name}`);
    return call.verb === "statistics" ? podStatistics([worker], runtimes) : callPod(call, worker);
  }

  async whileFrozen(selects: (pod: Pod) => boolean, work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    await unlessAborted(this.#listed.promise, signal);
    await this.#freezer.whileFrozen(selects, work, AbortSignal.any([signal, this.#shutdown.signal]));
  }

  checkFreezer(selects: (pod: Pod) => boolean): Promise<void> {
    return this.#freezer.check(selects);
  }

  async prepareRestart(): Promise<void> {
    await this.#session?.lease.prepareRestart();
  }

  async prepareShutdown({ graceMs }: { readonly graceMs: number }): Promise<void> {
    this.#shutdown.abort();
    const lease = this.#session?.lease;
    await shutDownPods({ ...this.#context, workers: this.#workers, bound: this.#bound, lease, maxGraceMs: graceMs });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    this.#listed.resolve();
    this.#statuses.close();
    this.#events.close();
    this.#workers.close();
    const { clock, logger } = this.#context;
    if (this.#shutdown.signal.aborted && this.#session !== undefined)
      await endSession(this.#session.lease, this.#options.runtimes, { clock, logger });
    await this.#session?.lease[Symbol.asyncDispose]();
    await this.#plugins[Symbol.asyncDispose]();
    await this.#devices[Symbol.asyncDispose]();
    await this.#tasks;
  }

  #loadMetrics(): Promise<NodeMetrics> {
    const { node, directory, runtimes } = this.#options;
    const context = { ...this.#context, nodeName: node.name, directory, runtimes, workers: this.#workers };
    return (this.#metrics ??= import("./metrics/node-metrics.ts").then((module) => new module.NodeMetrics(context)));
  }

  #createSession(): NodeSession | undefined {
    const { session, node, objects, runtimes, hrtime = () => process.hrtime.bigint() } = this.#options;
    if (session === undefined) return undefined;
    return new NodeSession({
      ...session,
      ...this.#context,
      ...{ node, objects, runtimes, hrtime },
      timings: () => sessionTimings(session.strategy?.()),
      singletons: () =>
        this.#workers.all().flatMap(({ pod, isRemoved }) => (isSingletonPod(pod) && !isRemoved ? [pod] : [])),
      onClaimGone: (uid) => this.#workers.get(uid)?.revoke(),
    });
  }

  #createDevices(): NodeDevices {
    const { devices: source, directory, runtimes } = this.#options;
    const changes = new WorkQueue(this.#context, async () => {
      await this.#register();
    });
    return new NodeDevices({
      ...this.#context,
      source,
      directory,
      runtimes,
      bootId: this.#bootId(),
      activePods: () => this.#workers.all().flatMap((one) => (one.isRemoved || one.isFinished ? [] : one.pod)),
      listed: this.#listed.promise,
      onChange: () => changes.add("devices"),
    });
  }

  #bootId(): string {
    return this.#options.nodeInfo?.["bootID"] ?? bootId();
  }

  #podDependencies(): PodDependencies {
    const { node, runtimes, objects, directory, serviceEnvironment, loadWorker, issueToken, backOff } = this.#options;
    const { runsAsNodeUser = false, claimDirectory = this.#claimDirectory.bind(this) } = this.#options;
    return {
      ...this.#context,
      ...{ runtimes, runsAsNodeUser, objects, serviceEnvironment, loadWorker },
      metrics: this.#options.metrics ?? silentMetrics,
      startChecks: this.#startChecks,
      drainMs: this.#options.drainMs,
      isRouted: this.#options.isRouted,
      nodeName: node.name,
      shutdown: this.#shutdown.signal,
      bootId: this.#bootId(),
      allocatable: this.#capacity(),
      volumes: { directory: join(directory, "pods"), issueToken, claimDirectory },
      plugins: this.#plugins,
      devices: this.#devices,
      sources: new SourceReader(objects, this.#context),
      singletons: this.#session ?? noSessions,
      workers: () => this.#workers.all(),
      hasPredecessor: (pod) => this.#workers.hasPredecessor(pod),
      isCopied: (uid) => this.#freezer.wasFrozen(this.#workers.get(uid)),
      wasFrozen: (uid, sinceMs) => {
        const worker = this.#workers.get(uid);
        return this.#freezer.wasFrozen(worker, sinceMs) || worker?.pause.wasPaused(sinceMs) === true;
      },
      backOff: { ...defaultBackOff, ...backOff },
      report: (uid) => this.#report(uid),
      recordEvent: (event) => this.#events.record(event),
    };
  }

  #refreshVolumes(only?: string): void {
    for (const worker of this.#workers.all())
      if (worker instanceof KubernetesPod && (only ?? worker.uid) === worker.uid) worker.refresh();
  }

  #report(uid: string): void {
    if (!isStaticUid(uid)) return this.#statuses.report(uid);
    const worker = this.#workers.get(uid);
    if (worker !== undefined) this.#staticPods.syncMirror(refOf(worker.pod));
  }

  /** Registers the node, and returns when its object is deleted, as by `kubectl delete node`, or has an outdated runtime problem. */
  async #stayRegistered(): Promise<void> {
    const { objects, node } = this.#options;
    const fromRevision = (((await this.#register()) ?? 0) + 1) as Revision;
    const registered = await objects.get({ kind: "Node", name: node.name }, { signal: this.#stop.signal });
    if (registered !== undefined) this.#observeNode(registered);
    const options = { fromRevision, name: node.name, previous: false, signal: this.#stop.signal };
    for await (const batch of objects.watch({ group: "", kind: "Node" }, options)) {
      const changes = batch.type === "changes" ? batch.changes : [];
      if (changes.some((change) => change.type === "delete" && change.ref.name === node.name)) return;
      const own = changes.flatMap((one) => (one.type === "put" && one.object.ref.name === node.name ? one.object : []));
      for (const object of own) this.#observeNode(object);
      if (own.some((object) => runtimeProblemOf(objectOf<Node>(object)) !== undefined)) return;
    }
  }

  #observeNode(stored: CatalogObject): void {
    this.#plugins.uses.observe(stored);
    this.#images.observe(objectOf<Node>(stored));
  }

  #register(): Promise<Revision | undefined> {
    return this.#registering.run("", () => this.#writeNode());
  }

  async #writeNode(): Promise<Revision | undefined> {
    const { node, runtimes, objects, nodeInfo } = this.#options;
    const handlers = runtimes.flatMap(({ manifest: { name, dockerOptions } }) =>
      dockerOptions === true ? [name, dockerOptionsHandler, endingsHandler, umaskHandler, confinementHandler] : [name],
    );
    const { publicAddress = "none" } = node;
    const registration: NodeRegistration = {
      id: node.id,
      formerIds: node.formerIds,
      name: node.name,
      capacity: this.#capacity(),
      devices: await this.#devices.resources(),
      // An empty list says that the node runs no pods.
      runtimes: handlers.length === 0 ? [] : [...handlers, historyPointHandler],
      features: this.#plugins.find({ flexVolume: {} }) === undefined ? [] : [standbyFeature],
      addresses: [
        { type: "InternalIP", address: node.address },
        ...(publicAddress === "none" ? [] : [{ type: "ExternalIP", address: publicAddress }]),
        { type: "Hostname", address: node.name },
      ],
      takesNoVisitors: node.publicAddress === "none",
      port: this.#port,
      nodeInfo: { ...hostInfo(), ...nodeInfo },
    };
    return updateObject(
      objects,
      { kind: "Node", name: node.name },
      (current) =>
        valueOf(this.#plugins.uses.listedIn(registeredNode(current && objectOf<Node>(current), registration))),
      { signal: this.#stop.signal },
    );
  }

  #capacity(): NodeRegistration["capacity"] {
    const machine = { cpu: String(availableParallelism()), memory: `${Math.floor(totalmem() / 1024)}Ki`, pods: "110" };
    const storage = this.#disk && { "ephemeral-storage": `${Math.floor(this.#disk.capacityBytes / 1024)}Ki` };
    return { ...machine, ...storage, ...this.#options.capacity };
  }

  /** The path includes the uid, so that a later claim of the same name starts empty. */
  async #claimDirectory(namespace: string, name: string): Promise<string | undefined> {
    const { directory, objects } = this.#options;
    const claim = await objects.get({ kind: "PersistentVolumeClaim", namespace, name });
    if (claim === undefined) return undefined;
    return join(directory, "claims", `${namespace}_${name}_${objectOf(claim).metadata.uid ?? "claim"}`);
  }

  async #watchClaims(): Promise<void> {
    const session = this.#session;
    if (session === undefined) return;
    await this.#listed.promise;
    // Not awaited: it may be waiting for a runtime.
    void session.patience.run();
    await keepWatching("failed to watch claims", this.#context, () => session.followClaims(this.#stop.signal));
  }
}
