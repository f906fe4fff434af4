import { lookup } from "node:dns/promises";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  privateCatalog,
  updateObject,
  type Address,
  type AgentAccess,
  type Catalog,
  type Clock,
  type ClusterNodes,
  type Formation,
  type Logger,
  type NodeId,
  type ObjectCatalog,
  type Random,
  type SessionStrategy,
  type Transport,
} from "@revoada/fabric";
import { removeTree, type WitnessedNode } from "@revoada/fabric/runtime";
import type { CriRuntime } from "@revoada/runtime-cri";
import {
  nodeProblemKeys,
  objectOf,
  retry,
  sleep,
  timestamp,
  valueOf,
  withRuntimeProblem,
  workloadKeys,
  type Node,
  type TaskContext,
} from "@revoada/workload";
import {
  agentAccess,
  defaultUserPolicy,
  nodeAgent,
  processRuntime,
  serveAgentCalls,
  type NodeAgent,
  type NodeAgentOptions,
  type ProcessRuntime,
  type ServedAgentCalls,
} from "@revoada/workload/agent";
import type { NodeConfig } from "../../../../apps/node/src/config/config.ts";
import { agentExtensions } from "../faces/extensions.ts";
import { version } from "../../../../apps/node/src/version.ts";
import {
  containerDirectory,
  findRuntime,
  networkDirectory,
  rememberSocket,
  removeContainers,
  removePodNetwork,
} from "./container-runtime.ts";
import { admitRegistry } from "./crio-registry.ts";
import { claimDirectory, reclaimVolumes } from "./local-volumes.ts";
import { isMachineShuttingDown } from "./machine-shutdown.ts";
import type { NodeNetwork } from "./node-network.ts";
import { directoryProblem, probeFile, watchReadiness } from "./node-readiness.ts";

/** How long a stopping node waits for the cluster to extend its session. */
const restartNoticeMs = 5_000;
const agentStopMs = 3_000;
/** The grace period of all pods when the node leaves its cluster. */
const leaveGraceMs = 10_000;
/** The longest grace period when the machine shuts down. The service has 60 s to stop. */
const shutdownGraceMs = 30_000;
/** How long a runtime may take to come up before the node's pods move. */
const runtimeWaitMs = 60_000;
/** A gossip value has at most 512 bytes. */
const maxProblemLength = 170;

/** The state of a runtime or of Service forwarding, as `status` shows it. */
export interface RuntimeReport {
  readonly name: string;
  readonly state: "running" | "starting" | "unused";
  /** The version or mode. */
  readonly detail?: string;
  readonly error?: string;
}

/** The OOM killer spares `Guaranteed` pods, and would pick the daemon before them. Only root can lower its score. */
function outliveGuaranteedPods(): void {
  writeFile("/proc/self/oom_score_adj", "-999").catch(() => undefined);
}

export interface PodRunnerOptions {
  readonly node: {
    readonly id: NodeId;
    readonly name: string;
    readonly addresses: readonly Address[];
    readonly formerIds?: readonly NodeId[];
  };
  readonly processes?: NodeConfig["processes"];
  readonly config: NodeConfig;
  readonly nodes: ClusterNodes;
  readonly tokens?: Pick<NodeAgentOptions, "issueToken" | "onTokenChange">;
  /** The URL of this node's registry, which mirrors images. */
  readonly registryUrl?: () => Promise<string>;
  readonly formation: () => Formation;
  /** The session settings of the active strategy. */
  readonly sessions: () => SessionStrategy | undefined;
  readonly isStalled: () => boolean;
  /** Sets a gossip key of this node. */
  readonly gossip: (key: string, value: string) => void;
  readonly transport: Transport;
  readonly catalog: Catalog;
  readonly objects: ObjectCatalog;
  /** The node's data directory. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The directory of a node's process runtime. */
export function processDirectory(dataDirectory: string): string {
  return join(dataDirectory, "pods", "processes");
}

/** The host of `host:port`, without the brackets of an IPv6 address. */
function hostOf(address: Address): string {
  return address.slice(0, address.lastIndexOf(":")).replace(/^\[|\]$/g, "");
}

function isLoopback(address: Address): boolean {
  return /^(127\.|::1$|localhost$)/.test(hostOf(address));
}

/** The calling node's face has authorized the user. Worker-only nodes are not trusted with that, or a compromised one could run commands everywhere. */
function isTrusted(caller: NodeId, formation: Formation): boolean {
  const record = formation.nodes.get(caller);
  return record !== undefined && record.limitedTo === undefined;
}

/**
 * Starts the node's runtimes, pod network and agent. A node without a runtime still registers itself.
 *
 * Disposing of it stops no pod: they keep running while the node restarts.
 */
export class PodRunner implements AsyncDisposable {
  /** The agents of all nodes. */
  readonly agents: AgentAccess;
  readonly #options: PodRunnerOptions;
  readonly #abort = new AbortController();
  readonly #context: TaskContext;
  readonly #starting: Promise<void>;
  readonly #reports = new Map<string, RuntimeReport>();
  #address: string;
  #processes: ProcessRuntime | undefined;
  #containers: CriRuntime | undefined;
  #network: NodeNetwork | undefined;
  #agent: NodeAgent | undefined;
  #calls: ServedAgentCalls | undefined;
  #stopping: Promise<void> | undefined;

  constructor(options: PodRunnerOptions) {
    const { node, transport, clock, logger } = options;
    this.#options = options;
    this.#context = { clock, logger, signal: this.#abort.signal };
    this.#address = hostOf(node.addresses[0] ?? "127.0.0.1:0");
    this.agents = agentAccess({ transport, local: () => this.#calls, clock });
    this.#starting = this.#start().finally(clock.schedule(runtimeWaitMs, () => void this.#reportStuckRuntime()));
  }

  reports(): readonly RuntimeReport[] {
    const error = this.#containers?.problem;
    const runtimes = [...this.#reports.values()].map((one) =>
      one.name === "cri" && error !== undefined ? { ...one, error } : one,
    );
    return this.#network === undefined ? runtimes : [...runtimes, this.#network.report()];
  }

  /** Extends the node's session, so that its pods stay through a restart. If the whole machine goes down, stops them instead. */
  async prepareStop(): Promise<void> {
    if (!this.#hasRuntime() || this.#agent === undefined) return;
    if (await isMachineShuttingDown()) {
      this.#options.logger.info("the machine is shutting down; stopping its pods");
      this.#announce("notReady", "the machine is shutting down");
      const stopped = this.#agent.prepareShutdown({ graceMs: shutdownGraceMs });
      return Promise.race([stopped, sleep(shutdownGraceMs + agentStopMs, this.#context)]);
    }
    const extended = this.#agent
      .prepareRestart()
      .catch((error: unknown) => this.#options.logger.warn("failed to extend the session for the restart", { error }));
    await Promise.race([extended, sleep(restartNoticeMs, this.#context)]);
  }

  /** Stops all pods and removes what was created for them, except persistent volumes: the node has left its cluster. */
  async endPrograms(): Promise<void> {
    const { directory, logger } = this.#options;
    const report = (error: unknown): void => logger.error("failed to remove the pods of this node", { error });
    await (this.#stopping ??= this.#stop());
    await Promise.all([
      this.#processes?.shutdown({ graceMs: leaveGraceMs }).catch(report),
      removeContainers(directory, leaveGraceMs).catch(report),
    ]);
    await removePodNetwork(directory).catch(report);
    await removeTree(join(directory, "pods", "volumes", "pods")).catch(report);
    await removeTree(join(directory, "pods", probeFile)).catch(report);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (this.#stopping ??= this.#stop());
    await this.#processes?.[Symbol.asyncDispose]();
  }

  async #stop(): Promise<void> {
    this.#abort.abort();
    await this.#starting;
    await this.#calls?.[Symbol.asyncDispose]();
    // The agent stops acting at once, but a catalog call can take one timeout for each unreachable replica.
    const deadline = Promise.withResolvers<void>();
    const cancel = this.#options.clock.schedule(agentStopMs, deadline.resolve);
    await Promise.race([this.#agent?.[Symbol.asyncDispose](), deadline.promise]).finally(cancel);
    for (const part of [this.#network, this.#containers]) await part?.[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    // The node may advertise a host name, and pods and Services need an IP address.
    this.#address = await lookup(this.#address, { order: "ipv4first" }).then(
      ({ address }) => address,
      () => this.#address,
    );
    await this.#open("process", () => this.#openProcesses());
    await this.#open("cri", () => this.#openContainers());
    await retry("failed to start the pod network", this.#context, () => this.#startNetwork());
    if (this.#abort.signal.aborted) return;
    this.#startAgent();
    if (!this.#hasRuntime()) return;
    const report = (message: string): void => this.#announce("notReady", message);
    void retry("failed to check the node's readiness", this.#context, () =>
      watchReadiness(() => this.#problem(), report, this.#context),
    );
  }

  async #problem(): Promise<string | undefined> {
    if (this.#options.isStalled()) return "the replica is stalled: its disk may be full, failing or hung";
    const problem = this.#containers?.problem;
    return problem === undefined
      ? directoryProblem(join(this.#options.directory, "pods"))
      : `the container runtime failed: ${problem}`;
  }

  #announce(problem: keyof typeof nodeProblemKeys, message: string): void {
    this.#options.gossip(nodeProblemKeys[problem], message.slice(0, maxProblemLength).toWellFormed());
  }

  /** The node answers gossip, so without this it would keep its pods and get new ones. */
  #reportStuckRuntime(): Promise<void> {
    const { node, objects, clock } = this.#options;
    const mark: Parameters<typeof updateObject>[2] = (current) => {
      const stuck = this.reports().find(({ state }) => state === "starting");
      if (current === undefined || stuck === undefined || this.#agent !== undefined) return "keep";
      const message = `the ${stuck.name} runtime has not started: ${stuck.error ?? "it does not answer"}`;
      return valueOf(withRuntimeProblem(objectOf<Node>(current), message, timestamp(clock.wallMs())));
    };
    return retry("failed to report an unavailable runtime", this.#context, async () => {
      await updateObject(objects, { kind: "Node", name: node.name }, mark, { signal: this.#abort.signal });
    });
  }

  /** Retries until the runtime answers. Without it, the agent would take the runtime's pods for stopped. */
  #open(name: string, open: () => Promise<Omit<RuntimeReport, "name"> | undefined>): Promise<void> {
    return retry("failed to open a runtime", this.#context, async () => {
      try {
        const report = await open();
        if (report !== undefined) this.#reports.set(name, { name, ...report });
      } catch (error) {
        this.#reports.set(name, { name, state: "starting", error: (error as Error).message });
        throw error;
      }
    });
  }

  async #openProcesses(): Promise<Omit<RuntimeReport, "name"> | undefined> {
    const { config, directory, clock, random } = this.#options;
    const { processes = "off", processIds = [] } = config;
    if (processes === "off") return undefined;
    if (!this.#reports.has("process")) this.#reports.set("process", { name: "process", state: "starting" });
    const extraIds = processIds
      .map((range) => range.split("-").map(Number))
      .map(([from = 1, to = 0]) => ({ from, to }));
    const searchPath = processes === "own-user" ? process.env["PATH"] : undefined;
    this.#processes = await processRuntime({
      directory: processDirectory(directory),
      users: { allowNodeUser: processes === "own-user", allowedIds: [...defaultUserPolicy.allowedIds, ...extraIds] },
      ...(searchPath === undefined ? {} : { searchPath }),
      address: this.#address,
      witness: this.#witness(),
      clock,
      random,
      logger: this.#options.logger,
    });
    const unenforced = (await this.#processes.unenforced?.().catch(() => undefined)) ?? [];
    return { state: "running", ...(unenforced.length === 0 ? {} : { detail: unenforced.join("; ") }) };
  }

  async #openContainers(): Promise<Omit<RuntimeReport, "name"> | undefined> {
    const { node, config, directory, transport, registryUrl, logger } = this.#options;
    const mirror = registryUrl && (async (): Promise<string> => new URL(await registryUrl()).host);
    if (config.containers === "off")
      await removeContainers(directory, leaveGraceMs).catch((error: unknown) =>
        logger.warn("failed to remove the containers of this node", { error }),
      );
    const isLoopbackOnly = transport.listening().every(isLoopback) || node.addresses.every(isLoopback);
    const found = await findRuntime(config, { directory, isLoopbackOnly });
    if (found === undefined) return undefined;
    if ("skipped" in found) return { state: "unused", detail: `not used: ${found.skipped}` };
    rememberSocket(directory, found.socket);
    const { criRuntime } = await import("@revoada/runtime-cri");
    // Only the agent causes these calls, and it starts after the network.
    const network = (): NodeNetwork => this.#network as NodeNetwork;
    this.#containers = await criRuntime({
      socket: found.socket,
      directory: containerDirectory(directory),
      address: this.#address,
      witness: this.#witness(),
      dns: () => network().dns(),
      networkReady: (pod) => network().assertReady(pod),
      onHostPorts: () => this.#network?.refresh(),
      ...(mirror === undefined ? {} : { mirror }),
      logger,
    });
    if (found.info.name === "cri-o")
      mirror?.().then(
        (location) => admitRegistry(location, logger),
        (error: unknown) => logger.warn("failed to serve the registry for CRI-O", { error: String(error) }),
      );
    return { state: "running", detail: `${found.info.name} ${found.info.version}` };
  }

  async #startNetwork(): Promise<void> {
    const { node, config, objects, nodes } = this.#options;
    const directory = networkDirectory(this.#options.directory);
    const isRouter = config.podNetwork === "direct" || config.podNetwork === "vxlan";
    if (!this.#hasRuntime() && !isRouter && !existsSync(directory)) return;
    const containers = this.#containers;
    this.#network = await (
      await import("./node-network.ts")
    ).NodeNetwork.start({
      ...this.#context,
      node: { name: node.name, address: this.#address },
      config,
      objects,
      nodes,
      directory,
      cniDirectory: containers && (config.cniConfigDir ?? containers.info.cniConfigDirectory),
      hostPorts: () => containers?.hostPorts() ?? [],
    });
  }

  #startAgent(): void {
    const { node, config, catalog, objects, directory, transport, formation, tokens, clock, random, logger } =
      this.#options;
    const volumes = join(directory, "pods", "volumes");
    const claims = { ...this.#context, node: node.name, objects, random, directory: join(volumes, "claims") };
    const info = this.#containers?.info;
    if (this.#hasRuntime()) void reclaimVolumes(claims);
    if (this.#hasRuntime()) outliveGuaranteedPods();
    const evictions = {
      disk: { reserveBytes: config.diskReserve, onPressure: this.#announce.bind(this, "diskPressure") },
      memory: { reserveBytes: config.memoryReserve, onPressure: this.#announce.bind(this, "memoryPressure") },
    };
    this.#agent = nodeAgent({
      ...agentExtensions({ faces: config.faces, processes: config.processes, directory }),
      node: { id: node.id, name: node.name, address: this.#address, formerIds: node.formerIds },
      runtimes: [this.#processes, this.#containers].filter((runtime) => runtime !== undefined),
      directory: volumes,
      ...(this.#hasRuntime() ? evictions : {}),
      claimDirectory: (namespace, name) => claimDirectory(claims, namespace, name),
      serviceEnvironment: (pod) => this.#network?.environment(pod) ?? {},
      drainMs: (pod) => this.#network?.drainMs(pod) ?? 0,
      session: {
        keys: privateCatalog(catalog, workloadKeys),
        leases: catalog.leases,
        strategy: this.#options.sessions,
      },
      nodeInfo: {
        kubeletVersion: `revoada-${version}`,
        ...(info === undefined ? {} : { containerRuntimeVersion: `${info.name}://${info.version}` }),
      },
      objects,
      ...tokens,
      clock,
      logger,
    });
    const authorize = async ({ from }: { readonly from: NodeId }): Promise<boolean> =>
      from === node.id || isTrusted(from, formation());
    this.#calls = serveAgentCalls({ agent: this.#agent, authorize, transport, clock, logger });
  }

  #witness(): WitnessedNode {
    return { id: this.#options.node.id, addresses: this.#options.transport.listening() };
  }

  #hasRuntime(): boolean {
    return this.#processes !== undefined || this.#containers !== undefined;
  }
}
