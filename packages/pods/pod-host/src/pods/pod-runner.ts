import { lookup } from "node:dns/promises";
import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  type AgentAccess,
  type AgentCall,
  type AgentStream,
  type NodeId,
  PodRuntimeError,
  type ServiceProblem,
} from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { hostOf, ignore, retry, type TaskContext, waitAtMost } from "@revoada/utils";
import { agentAccess, type NodeAgent, serveAgentCalls, type ServedAgentCalls } from "@revoada/workload/agent";
import { AgentError } from "@revoada/workload/internal/agent";
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  agentStartedKey,
  type Node,
  nodeProblemKeys,
  notReadyRuntimeKey,
  shuttingDown,
  timestamp,
  valueOf,
  withRuntimeProblem,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { NodeAddresses } from "../addresses/node-addresses.ts";
import { registryKey } from "../keys.ts";
import { KubeletListener } from "../kubelet/listener.ts";
import type { PodHostNeeds } from "../needs.ts";
import { pathFacts } from "../paths/core/network-report.ts";
import { pathProblems } from "../paths/core/problems.ts";
import type { NetworkReport } from "../paths/report.ts";
import type { PolicyMode } from "../policies/policy-mode.ts";
import type { AddressFit, DiskPlaces, NetworkPolicyReport, RuntimeReport } from "../programs.ts";
import { isTrusted } from "../volumes/context.ts";
import { networkDirectory } from "./container-runtime.ts";
import { FileSystems } from "./file-systems.ts";
import { delayShutdown, isMachineShuttingDown, orderShutdown } from "./machine-shutdown.ts";
import { modeFact } from "./network-mode.ts";
import type { NodeNetwork } from "./node-network.ts";
import { announcedProblems, gossipText, podsProblem } from "./node-problems.ts";
import { directoryProblem, type NotReady, watchReadiness } from "./node-readiness.ts";
import { removePrograms } from "./remove-programs.ts";
import type { RuntimeContext } from "./runtime-plugin.ts";
import { Runtimes } from "./runtimes.ts";
import { startAgent } from "./start-agent.ts";
import type { WorkloadOptions } from "./workload-options.ts";

/** How long a stopping node waits for the cluster to extend its session. */
const restartNoticeMs = 5_000;
const agentStopMs = 3_000;
/** How long a runtime may take to come up before the node's pods move. */
const runtimeWaitMs = 60_000;

type PodRunnerOptions = PodHostNeeds & WorkloadOptions & { readonly policyMode: PolicyMode };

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
  readonly #addresses: NodeAddresses;
  #starting: Promise<void>;
  #address: string;
  readonly #runtimes = new Runtimes();
  #network: NodeNetwork | undefined;
  #agent: NodeAgent | undefined;
  readonly #calls: ServedAgentCalls;
  readonly #kubelet: KubeletListener;
  readonly #fileSystems: FileSystems;
  readonly #volumeDirectory: string;
  #isStartOverdue = false;
  #notReady = "";
  #stopping: Promise<void> | undefined;

  constructor(options: PodRunnerOptions) {
    const { node, transport, clock, logger } = options;
    this.#options = options;
    this.#context = { clock, logger, signal: this.#abort.signal };
    this.#fileSystems = new FileSystems(this.#context);
    this.#volumeDirectory = join(options.directory, "pods", "volumes");
    this.#address = hostOf(node.addresses[0] ?? "127.0.0.1:0");
    if (options.network !== undefined) options.cluster.gossip().set(modeFact, options.network.mode ?? "default");
    this.agents = agentAccess({ transport, local: () => this.#calls, clock });
    // The calling node's face has authorized the user. Workers are not trusted with that, or a compromised one could run commands everywhere.
    const authorize = async ({ from }: { readonly from: NodeId }): Promise<boolean> =>
      from === node.id || isTrusted(this.#options, from);
    this.#calls = serveAgentCalls({ agent: { open: (call) => this.#call(call) }, authorize, transport, clock, logger });
    const served = { ...options, ...this.#context, agents: this.agents, address: () => this.#address };
    this.#kubelet = new KubeletListener(served, options.metricsListen);
    this.#addresses = new NodeAddresses(options, options.network && (options.addresses ?? {}), () =>
      this.#followPool(),
    );
    this.#starting = this.#start().finally(clock.schedule(runtimeWaitMs, () => void this.#reportStuckRuntime()));
  }

  problems(): readonly ServiceProblem[] {
    const { node, nodes } = this.#options;
    const own = [
      this.#isStartOverdue ? this.#runtimes.stuck() : undefined,
      this.#fileSystems.problem(this.#optionalDirectories()),
      this.#network?.portProblem(),
    ];
    return [
      ...pathProblems(pathFacts(nodes), node.name),
      ...this.#addresses.problems(),
      ...announcedProblems(nodes.list(), nodes.formation(), node.id),
      ...own.filter((message) => message !== undefined).map(podsProblem),
      ...(this.#network?.loopbackProblems() ?? []),
      ...(this.#network?.publicAddressProblems() ?? []),
    ];
  }

  reports(): readonly RuntimeReport[] {
    const runtimes = [...this.#runtimes.reports(), ...this.#addresses.reports(), ...this.#kubelet.reports()];
    return this.#network === undefined ? runtimes : [...runtimes, this.#network.report()];
  }

  /** Asks the runtimes, which also know the programs of pods that the cluster has forgotten. */
  async usesClaim(claim: { readonly namespace: string; readonly name: string }): Promise<boolean> {
    if (this.#agent === undefined) return true;
    const held = await Promise.all(this.#runtimes.opened.map(({ runtime }) => runtime.pods()));
    const known = new Map(this.#agent.pods().map((pod) => [pod.metadata.uid, claimRefsOf(pod)]));
    return held
      .flat()
      .filter(({ pod, runs }) => pod.namespace === claim.namespace && runs.some(({ state }) => state !== "exited"))
      .some(({ pod }) => known.get(pod.id)?.some(({ name }) => name === claim.name) ?? true);
  }

  async checkFreezer(selects: Parameters<NodeAgent["whileFrozen"]>[0]): Promise<void> {
    await this.#agent?.checkFreezer?.(selects);
  }

  async whileFrozen(...call: Parameters<NodeAgent["whileFrozen"]>): Promise<void> {
    await waitAtMost(runtimeWaitMs, this.#starting, this.#context);
    if (this.#agent === undefined)
      throw new PodRuntimeError("RUNTIME_UNAVAILABLE", "the node's runtimes have not started");
    await this.#agent.whileFrozen(...call);
  }

  async diskPlaces(): Promise<DiskPlaces> {
    const { podPlaces } = await import("./disk-places.ts");
    const images = this.#runtimes.opened.flatMap(({ runtime }) => runtime.storage?.directory ?? []);
    return { images, ...(await podPlaces(this.#options.directory, this.#agent?.pods() ?? [])) };
  }

  async checkNetwork(signal: AbortSignal): Promise<NetworkReport> {
    return (await import("../paths/check-network.ts")).checkNetwork(this.#options, this.#addresses, signal);
  }

  async addressFit(): Promise<AddressFit> {
    return (await import("../addresses/own-fit.ts")).checkOwnFit(this.#options, this.#address);
  }

  networkPolicies(): NetworkPolicyReport {
    return { mode: this.#options.policyMode.current, problems: [], ...this.#network?.policies.report() };
  }

  /** Extends the node's session, so that its pods stay through a restart. If the whole machine goes down, stops them instead. */
  async prepareStop(): Promise<void> {
    if (await isMachineShuttingDown()) return this.#shutDown();
    await this.#addresses.agent?.handOver(true);
    if (!this.#runtimes.hasAny || this.#agent === undefined) return;
    const extended = this.#agent
      .prepareRestart()
      .catch((error: unknown) => this.#options.logger.warn("failed to extend the session for the restart", { error }));
    await waitAtMost(restartNoticeMs, extended, this.#context);
  }

  async prepareLeave(): Promise<() => void> {
    const { node, nodes } = this.#options;
    const { agent } = this.#addresses;
    // A leave that the cluster will refuse must not break connections.
    if (agent !== undefined)
      await nodes
        .checkOrder?.("remove", node.id)
        .then(() => agent.handOver(false), ignore("the leave reports the refusal"));
    return () => agent?.resume();
  }

  /** Stops all pods and removes what was created for them, except persistent volumes: the node has left its cluster. */
  async endPrograms(): Promise<void> {
    await (this.#stopping ??= this.#stop());
    await removePrograms(this.#options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (this.#stopping ??= this.#stop());
  }

  async #shutDown(): Promise<void> {
    using _delay = delayShutdown(this.#context);
    const handedOver = this.#addresses.agent?.handOver(false);
    // A daemon that has just restarted must first find its programs.
    await Promise.all([handedOver, waitAtMost(runtimeWaitMs, this.#starting, this.#context)]);
    if (!this.#runtimes.hasAny || this.#agent === undefined) return;
    this.#options.logger.info("the machine is shutting down; stopping its pods");
    this.#announceNotReady({ message: shuttingDown });
    await this.#agent.prepareShutdown({ graceMs: Number.POSITIVE_INFINITY });
  }

  async #stop(): Promise<void> {
    this.#abort.abort();
    await this.#addresses[Symbol.asyncDispose]();
    await this.#starting;
    await this.#calls[Symbol.asyncDispose]();
    // The agent stops acting at once, but a catalog call can take one timeout for each unreachable replica.
    if (this.#agent !== undefined)
      await waitAtMost(agentStopMs, this.#agent[Symbol.asyncDispose](), { clock: this.#options.clock });
    await this.#network?.[Symbol.asyncDispose]();
    await this.#runtimes[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    // The node may advertise a host name, and pods and Services need an IP address.
    this.#address = await lookup(this.#address, { order: "ipv4first" }).then(
      ({ address }) => address,
      () => this.#address,
    );
    await this.#openRuntimes();
    if (this.#runtimes.hasAny) void retry("failed to set systemd's order of shutdown", this.#context, orderShutdown);
    await retry("failed to start the pod network", this.#context, () => this.#startNetwork());
    if (this.#abort.signal.aborted) return;
    this.#agent = startAgent(this.#options, {
      task: this.#context,
      address: this.#address,
      runtimes: this.#runtimes,
      network: () => this.#network,
      port: this.#kubelet.port,
      announce: (problem, message) => this.#announce(problem, message),
    });
    this.#options.cluster.gossip().set(agentStartedKey, "1");
    if (this.#runtimes.hasAny) this.#watchReadiness();
  }

  #watchReadiness(): void {
    const ofRuntimes = this.#runtimes.opened.flatMap(({ directories = [] }) => directories);
    void this.#fileSystems.watch([this.#volumeDirectory, ...ofRuntimes, ...this.#optionalDirectories()]);
    void retry("failed to check the node's readiness", this.#context, () =>
      watchReadiness(
        () => this.#problem(),
        (problem) => this.#announceNotReady(problem),
        this.#context,
      ),
    );
  }

  /** Not all pods need these, and any pod can fill them. So their faults are reported, and keep no pod away. */
  #optionalDirectories(): readonly string[] {
    const logs = this.#runtimes.opened.flatMap(({ logDirectory }) => logDirectory ?? []);
    return [...logs, join(this.#volumeDirectory, "claims")];
  }

  /** A node without a runtime has no network until it may get a floating address. */
  #followPool(): void {
    this.#starting = this.#starting.then(async () => {
      if (this.#network !== undefined) this.#network.refresh();
      else await retry("failed to start the pod network", this.#context, () => this.#startNetwork());
    });
  }

  async #problem(): Promise<NotReady | undefined> {
    const { cluster, directory } = this.#options;
    if (cluster.replica().isStalled())
      return { message: "the replica is stalled: its disk may be full, failing or hung" };
    const message =
      (await directoryProblem(join(directory, "pods"))) ?? this.#fileSystems.problem([this.#volumeDirectory]);
    if (message !== undefined) return { message };
    return this.#runtimes.problem(
      ({ runtime, containers, directories = [] }) =>
        this.#fileSystems.problem(directories) ??
        (containers && this.#network?.whyNoContainers()) ??
        this.#agent?.startFault?.(runtime),
    );
  }

  #announceNotReady(problem: NotReady | undefined): void {
    if (this.#notReady === shuttingDown) return;
    this.#notReady = problem?.message ?? "";
    this.#options.cluster.gossip().set(notReadyRuntimeKey, problem?.runtime ?? "");
    this.#announce("notReady", this.#notReady);
  }

  #announce(problem: keyof typeof nodeProblemKeys, message: string): void {
    this.#options.cluster.gossip().set(nodeProblemKeys[problem], gossipText(message));
  }

  /** The node answers gossip, so without this it would keep its pods and get new ones. */
  #reportStuckRuntime(): Promise<void> {
    const { node, objects, clock } = this.#options;
    this.#isStartOverdue = true;
    const mark: Parameters<typeof updateObject>[2] = (current) => {
      const message = this.#runtimes.stuck();
      if (current === undefined || message === undefined || this.#agent !== undefined) return "keep";
      return valueOf(withRuntimeProblem(objectOf<Node>(current), message, timestamp(clock.wallMs())));
    };
    return retry("failed to report an unavailable runtime", this.#context, async () => {
      await updateObject(objects, { kind: "Node", name: node.name }, mark, { signal: this.#abort.signal });
    });
  }

  async #openRuntimes(): Promise<void> {
    const { node, transport, runtimes = [], network = {} } = this.#options;
    const context: RuntimeContext = {
      ...this.#options,
      address: this.#address,
      witness: { id: node.id, addresses: transport.listening() },
      networkOptions: network,
      network: () => this.#network,
    };
    for (const plugin of runtimes) await this.#runtimes.open(plugin, context, this.#context);
  }

  async #startNetwork(): Promise<void> {
    const { node, network: config, objects, nodes, service, signer, deriveKey, metrics } = this.#options;
    if (config === undefined) return;
    const directory = networkDirectory(this.#options.directory);
    const publicAddress = node.publicAddress === "none" ? undefined : node.publicAddress;
    const { mode = "auto" } = config;
    const isRouter = mode === "auto" ? publicAddress !== undefined : mode !== "off";
    if (!this.#runtimes.hasAny && !isRouter && !this.#addresses.needsForwarding && !existsSync(directory)) return;
    const { containers } = this.#runtimes;
    const module = await import("./node-network.ts");
    this.#network = await module.NodeNetwork.start({
      ...this.#context,
      cluster: this.#options.cluster,
      config,
      objects,
      nodes,
      directory,
      signer,
      deriveKey,
      metrics,
      node: { name: node.name, address: this.#address, publicAddress },
      reserved: [node.adminListen ?? "", ...(service(registryKey)?.addresses ?? [])],
      addresses: this.#addresses,
      cniDirectory: containers?.cniDirectory,
      policies: {
        catalog: this.#options.catalog,
        mode: this.#options.policyMode,
        isWorker: () => nodes.formation().nodes.get(node.id)?.limitedTo === "worker",
        localPods: () => this.#agent?.pods() ?? [],
      },
      hostPorts: () => containers?.hostPorts() ?? [],
    });
  }

  async #call(call: AgentCall): Promise<AgentStream> {
    const agent = this.#agent;
    const { renderMetrics } = this.#options;
    const problem = agent === undefined ? "the node's runtimes have not started" : this.#notReady;
    if (call.verb === "metrics")
      return (await import("../kubelet/pages.ts")).openPage(call.path, { agent, problem, renderMetrics });
    if (agent === undefined) throw new AgentError("AGENT_NOT_RUNNING", problem);
    return agent.open(call);
  }
}
