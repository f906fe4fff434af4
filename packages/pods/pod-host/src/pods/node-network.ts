import { existsSync } from "node:fs";
import {
  type ClusterNode,
  type ClusterNodes,
  type ObjectCatalog,
  PodRuntimeError,
  type RunPod,
  type ServiceProblem,
} from "@revoada/fabric";
import { defaultPodRange } from "@revoada/fabric/internal";
import {
  KernelNetwork,
  NodePortProxy,
  removeKernelNetwork,
  type Service,
  ServiceIndex,
  whyNoWireGuard,
} from "@revoada/pod-network";
import {
  type HostPort,
  readResolvConf,
  readUpstreams,
  type RoutingMode,
  serviceEnvironment,
  whyNoKernelNetwork,
  type WireGuardOptions,
  withdrawNode,
} from "@revoada/pod-network/internal";
import type { PodDns } from "@revoada/runtime-cri/internal";
import { Notifier, sleep, type TaskContext, TaskFailures } from "@revoada/utils";
import { changedRef, Informer, WorkQueue } from "@revoada/workload/controller";
import { isDecodable, metricsFact } from "@revoada/workload/internal/controller";
import { apiPortsOf, isRebooting, isSingletonPod, type Node, runtimeOfPod } from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import { probePortOf } from "../addresses/core/probes.ts";
import type { NodeAddresses } from "../addresses/node-addresses.ts";
import type { PodHostNeeds } from "../needs.ts";
import { PodProber } from "../paths/pod-prober.ts";
import { NodePolicies, type NodePoliciesOptions } from "../policies/node-policies.ts";
import type { RuntimeReport } from "../programs.ts";
import { CustomDnsWatch } from "./custom-dns.ts";
import { EndpointsWatch } from "./endpoints-watch.ts";
import { NetworkMembers } from "./network-members.ts";
import { modeFact, shouldEncrypt } from "./network-mode.ts";
import type { PodNetworkOptions } from "./options.ts";
import { publicAddressProblems } from "./public-address.ts";
import { recheckMs, RepairSchedule } from "./repair-schedule.ts";

const retryMs = 1_000;
/** The least time between two passes, so that a burst of changes shares them. */
const pauseMs = 50;
const servicesPerTurn = 500;
/** Twice the time in which all nodes drop an endpoint. */
const endpointDrainMs = 1_000;
/** For the only pod of its Services, whose replacement waits for its end. With less, a proxy would still dial its address, and wait for a timeout. */
const lastEndpointDrainMs = 500;
/** A pod waits this long for the network of a node that has just started, before it reports a failure. */
const startupMs = 10_000;

const selectors = [
  ...["Node", "Service"].map((kind) => ({ group: "", kind })),
  { group: "discovery.k8s.io", kind: "EndpointSlice" },
];

export interface NodeNetworkOptions
  extends TaskContext, Pick<PodHostNeeds, "cluster" | "signer" | "deriveKey" | "metrics"> {
  readonly node: { readonly name: string; readonly address: string; readonly publicAddress: string | undefined };
  readonly config: PodNetworkOptions;
  /** Addresses of this node that no Service may take. */
  readonly reserved: readonly string[];
  readonly objects: ObjectCatalog;
  readonly nodes: Pick<ClusterNodes, "list" | "onChange" | "formation" | "leader">;
  readonly directory: string;
  /** Undefined on a node without a container runtime. */
  readonly cniDirectory: string | undefined;
  readonly addresses: Pick<NodeAddresses, "pool" | "needsForwarding" | "forwarded" | "held">;
  readonly policies: Pick<NodePoliciesOptions, "catalog" | "mode" | "isWorker" | "localPods">;
  readonly hostPorts: () => readonly HostPort[];
}

/** The host's network is changed only for a container runtime, a public address or floating addresses, or if the settings name a routing mode. */
function wantsKernel({ config: { mode = "auto" }, node, cniDirectory, addresses }: NodeNetworkOptions): boolean {
  if (mode !== "auto") return mode !== "off";
  return cniDirectory !== undefined || node.publicAddress !== undefined || addresses.needsForwarding === true;
}

/** The only member of a new cluster chooses for those that join while it forms. They would otherwise differ by what each has installed. */
async function announceFirstMode({ config, node, nodes, directory, cluster }: NodeNetworkOptions): Promise<void> {
  const [first, ...others] = nodes.list();
  if (config.mode !== undefined || existsSync(directory) || first?.name !== node.name || others.length > 0) return;
  const canEncrypt = (await whyNoWireGuard(node.address)) === undefined;
  cluster.gossip().set(modeFact, shouldEncrypt(node.address, [], canEncrypt) ? "wireguard" : "auto");
}

/** Such as `b, c: the reason`, for each reason. */
function byReason(nodes: ReadonlyMap<string, string> = new Map()): readonly string[] {
  return Array.from(
    Map.groupBy(nodes, ([, reason]) => reason),
    ([reason, entries]) => `${entries.map(([name]) => name).join(", ")}: ${reason}`,
  );
}

/** Where a member serves its peers and its faces. A node outside the pod network reports no other ports. */
function daemonAddresses({ addresses, facts }: ClusterNode, apiAddress: string | undefined): readonly string[] {
  const faces = [...facts].flatMap(([key, url]) => (key.startsWith("face.") && URL.parse(url)?.host) || []);
  const floating = apiAddress === undefined ? [] : apiPortsOf(facts).map((port) => `${apiAddress}:${port}`);
  return [...addresses, ...faces, ...floating].concat(facts.get(metricsFact) ?? []);
}

/** Feeds the catalog's Nodes and Services into the kernel's pod network, or else into the NodePort proxy. Abort the signal before disposing of it. */
export class NodeNetwork implements AsyncDisposable {
  readonly policies: NodePolicies;
  readonly #options: NodeNetworkOptions;
  readonly #informer: Informer;
  readonly #index = new ServiceIndex();
  readonly #endpoints: EndpointsWatch;
  readonly #members: NetworkMembers;
  readonly #queue: WorkQueue;
  #kernel: KernelNetwork | undefined;
  #prober: PodProber | undefined;
  /** The probes' endpoint that the rules lead to. */
  #forwardedProbe: PodProber["endpoint"];
  readonly #synced = new Notifier();
  #proxy: NodePortProxy | undefined;
  #proxyReason: string | undefined;
  #customDns: CustomDnsWatch | undefined;
  readonly #unsubscribe: () => void;
  readonly #startedMs: number;
  #services: readonly Service[] | undefined;
  /** The Services of the last pass that has ended. */
  #routed: readonly Service[] = [];
  #syncing: Promise<number> | undefined;
  readonly #repairs: RepairSchedule;
  #error: string | undefined;
  #hasNoUpstreams = false;
  readonly #failures: TaskFailures;

  private constructor(options: NodeNetworkOptions, proxyReason: string | undefined) {
    this.#failures = new TaskFailures("failed to update the pod network", { ...options, expectedLevel: "warn" });
    const { mode = "auto", range = defaultPodRange } = options.config;
    this.#options = options;
    this.#proxyReason = proxyReason;
    if (mode !== "off" && proxyReason === undefined) this.#kernel = this.#createKernel(mode);
    else if (mode !== "off") this.#proxy = new NodePortProxy(options.node);
    this.#startedMs = options.clock.monotonicMs();
    this.#repairs = new RepairSchedule(this.#startedMs);
    this.#queue = new WorkQueue(options, async () => {
      const delayMs = await (this.#syncing = this.#trySync());
      this.#reportForwarding();
      this.policies.refresh();
      this.#startProber();
      this.#synced.notify();
      await sleep(pauseMs, options);
      return delayMs;
    });
    this.#endpoints = new EndpointsWatch(options, this.#index, () => this.refresh());
    this.#informer = new Informer(options, selectors, undefined, isDecodable);
    this.#informer.onChange((changes) => {
      for (const change of changes)
        if (changedRef(change).kind !== "Node")
          this.#index.replace(change.previous, change.type === "put" ? change.object : undefined);
      this.refresh();
    });
    this.policies = new NodePolicies({
      ...options,
      ...options.policies,
      range,
      whyNoRules: () => (this.#kernel === undefined ? "its node does not use the built-in pod network" : undefined),
      networkNodes: () => (this.#isReady() ? this.#informer.list({ kind: "Node" }) : undefined),
      onPoliciesChange: () => this.#members.clients.invalidate(),
    });
    this.#members = new NetworkMembers({
      ...options,
      ...options.policies,
      nodes: () => this.#informer.list({ kind: "Node" }),
      policies: () => this.policies.inForce(),
    });
    this.#unsubscribe = options.nodes.onChange(() => this.refresh());
    this.refresh();
  }

  static async start(options: NodeNetworkOptions): Promise<NodeNetwork> {
    const proxyReason = wantsKernel(options) ? await whyNoKernelNetwork(options.node.address) : "no container runtime";
    if (proxyReason === undefined) await announceFirstMode(options);
    return new NodeNetwork(options, proxyReason);
  }

  refresh(): void {
    this.#queue.add("network");
  }

  report(): RuntimeReport {
    const kernel =
      this.#kernel && `nftables, pods in ${this.#kernel.ready?.podRange ?? "no range yet"}${this.#encryptionDetail()}`;
    const proxy = this.#proxy && `proxy for NodePorts only: ${this.#proxyReason}`;
    const state = this.#isReady() ? "running" : "starting";
    const error = this.#error ?? this.#encryptionProblem() ?? this.#hostProblem() ?? this.#customDns?.problem;
    return {
      name: "services",
      state,
      detail: kernel ?? proxy ?? "off",
      ...(error === undefined ? {} : { error }),
    };
  }

  /** Why containers that started here would reach no other node. */
  whyNoContainers(): string | undefined {
    const fault = this.#kernel?.missingEncryption;
    return fault && `the pod network must be encrypted, and ${fault}`;
  }

  /** Visitors of such a port would get another app. */
  portProblem(): string | undefined {
    const ports = this.#kernel?.portsOfDocker ?? [];
    if (ports.length === 0) return undefined;
    return `Docker publishes a pod's hostPort on this machine, and gets its visitors: change either port (${ports.join(", ")})`;
  }

  publicAddressProblems(): readonly ServiceProblem[] {
    const { node, nodes, addresses } = this.#options;
    if (node.publicAddress === undefined) return [];
    const isUsed = this.#services?.some(({ externalIps, loadBalancerIps }) =>
      [...externalIps, ...loadBalancerIps].includes(node.publicAddress ?? ""),
    );
    const whyNoRules = this.#proxy && this.#proxyReason;
    return publicAddressProblems({
      node,
      members: nodes.list(),
      isWorker: ({ id }) => nodes.formation().nodes.get(id)?.limitedTo !== undefined,
      pool: addresses.pool.addresses,
      whyNoRules,
      isUsed: isUsed ?? true,
    });
  }

  /** Health passes: any user can ask for such a port, and the node has nothing to mend. */
  loopbackProblems(): readonly ServiceProblem[] {
    const ports = this.#kernel?.shadowedPorts ?? [];
    if (ports.length === 0) return [];
    const message = `a program of this machine listens at a pod's hostPort, and gets its clients: change either port (${ports.join(", ")})`;
    return [{ subject: "pods", message, failsHealth: false }];
  }

  /** Rejects while the pod cannot get an address. */
  async assertReady({ hostNetwork }: RunPod): Promise<void> {
    const { clock, signal } = this.#options;
    while (!this.#isReady() && !signal.aborted && clock.monotonicMs() < this.#startedMs + startupMs)
      await sleep(50, this.#options);
    if (hostNetwork || (this.#isReady() && this.#proxy === undefined)) return;
    const reason = (this.#proxy && this.#proxyReason) ?? this.#error ?? "waiting for the cluster";
    throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `the pod network is not ready: ${reason}`);
  }

  async protect(pod: RunPod, isNew: boolean): Promise<void> {
    await this.policies.admit(pod, isNew);
    if (this.#kernel !== undefined && !pod.hostNetwork) await this.#members.admit(pod.id);
  }

  dns(): PodDns {
    return {
      clusterServers: this.#kernel?.ready?.nameServers ?? [],
      node: readResolvConf(this.#options.config.resolvConf),
    };
  }

  /** Processes get Service variables only where they can reach cluster IPs. */
  environment(pod: Pod): Readonly<Record<string, string>> {
    if (this.#kernel === undefined && runtimeOfPod(pod) === "process") return {};
    const namespace = pod.spec.enableServiceLinks === false ? undefined : (pod.metadata.namespace ?? "default");
    return serviceEnvironment(this.#index.list(), namespace);
  }

  drainMs(pod: Pod): number {
    const { uid } = pod.metadata;
    const own = (this.#services ?? []).filter(({ endpoints }) => endpoints.some(({ podUid }) => podUid === uid));
    if (own.length === 0) return 0;
    const isLast = own.every(({ endpoints }) => endpoints.every(({ podUid }) => podUid === uid));
    return isLast && isSingletonPod(pod) ? lastEndpointDrainMs : endpointDrainMs;
  }

  /** Headless Services have no rules, except for their stable addresses. */
  isRouted({ metadata }: Pod): boolean {
    return this.#routed.some(
      ({ isHeadless, stableAddresses, endpoints }) =>
        (!isHeadless || stableAddresses !== undefined) &&
        endpoints.some(({ podUid, state }) => podUid === metadata.uid && state === "ready"),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe();
    await this.#syncing;
    await this.#prober?.[Symbol.asyncDispose]();
    await this.policies[Symbol.asyncDispose]();
    await this.#members[Symbol.asyncDispose]();
    this.#proxy?.[Symbol.dispose]();
    await this.#kernel?.[Symbol.asyncDispose]();
  }

  #startProber(): void {
    const kernel = this.#kernel;
    if (kernel?.layout === undefined || this.#options.signal.aborted) return;
    this.#prober ??= new PodProber({
      ...this.#options,
      name: this.#options.node.name,
      isRouter: this.#options.cniDirectory === undefined,
      kernel,
      applyRules: async () => {
        this.refresh();
        await this.#synced.until(() => this.#forwardedProbe === this.#prober?.endpoint, this.#options.signal);
        await this.policies.catchUp();
      },
      repair: () => {
        this.#repairs.request();
        this.refresh();
      },
      onChange: () => this.refresh(),
    });
  }

  #upstreams(): readonly string[] {
    return readUpstreams(this.#kernel?.ready?.nameServers[0], this.#options.config.resolvConf);
  }

  #createKernel(mode: RoutingMode): KernelNetwork {
    const { config } = this.#options;
    return new KernelNetwork({
      ...this.#options,
      mode,
      range: config.range ?? defaultPodRange,
      wireGuard: this.#wireGuardOptions(),
      shouldEncrypt:
        config.mode === undefined ? (modes, canEncrypt) => this.#shouldEncrypt(modes, canEncrypt) : undefined,
    });
  }

  #shouldEncrypt(modes: ReadonlyMap<string, string>, canEncrypt: boolean): boolean {
    const { node, nodes } = this.#options;
    const members = nodes.list().map((member) => ({
      ...member,
      mode: modes.get(member.name),
      isLimited: nodes.formation().nodes.get(member.id)?.limitedTo !== undefined,
    }));
    return shouldEncrypt(node.address, members, canEncrypt);
  }

  #wireGuardOptions(): WireGuardOptions {
    const { signer, deriveKey, nodes, logger } = this.#options;
    const onExit = (): void => {
      logger.warn("wireguard-go has exited; starting it again");
      this.refresh();
    };
    return { signer, privateKey: deriveKey("wireguard"), members: () => nodes.list(), onExit };
  }

  #encryptionProblem(): string | undefined {
    if (this.#proxy !== undefined && this.#options.config.mode === "wireguard")
      return `cannot use WireGuard: ${this.#proxyReason}`;
    const problems = byReason(this.#kernel?.unreachable).map((problem) => `no pod traffic with ${problem}`);
    return problems.join("; ") || undefined;
  }

  #encryptionDetail(): string {
    const gaps = byReason(this.#kernel?.unencrypted).map((gap) => `, not encrypted to ${gap}`);
    const encryption = this.#kernel?.encryption;
    if (gaps.length > 0 || encryption === undefined) return gaps.join("");
    return `, encrypted by ${encryption === "kernel" ? "the kernel's WireGuard" : encryption}`;
  }

  /** What keeps pods from reaching others, although the network is set up. */
  #hostProblem(): string | undefined {
    const table = this.#kernel?.droppingTable;
    if (table !== undefined)
      return `the firewall's table "${table}" drops forwarded packets and has no exception for the pod range: revoada doctor names the remedy`;
    return this.#hasNoUpstreams
      ? "no name server is configured, so pods resolve only names of the cluster: set --resolv-conf"
      : undefined;
  }

  /** A pool of floating addresses was set: the proxy serves no load balancers. */
  async #leaveProxy(): Promise<void> {
    const { node, addresses, config } = this.#options;
    const { mode = "auto" } = config;
    if (this.#proxy === undefined || mode !== "auto" || addresses.needsForwarding !== true) return;
    this.#proxyReason = await whyNoKernelNetwork(node.address);
    if (this.#proxyReason !== undefined) return;
    this.#proxy[Symbol.dispose]();
    this.#proxy = undefined;
    this.#kernel = this.#createKernel(mode);
  }

  #reportForwarding(): void {
    if (this.#services === undefined) return;
    const unready = this.#isReady() ? undefined : "the network is starting";
    const problem = (this.#proxy && this.#proxyReason) ?? this.#error ?? unready;
    const rebooting = this.#informer.list({ kind: "Node" }).filter((stored) => isRebooting(objectOf<Node>(stored)));
    this.#options.addresses.forwarded({
      services: this.#services,
      problem,
      rebooting: rebooting.map(({ ref }) => ref.name),
    });
  }

  #isReady(): boolean {
    return this.#services !== undefined && (this.#kernel === undefined || this.#kernel.ready !== undefined);
  }

  /** Resolves with the delay until the next pass. Logs a lasting failure once. */
  async #trySync(): Promise<number> {
    try {
      await this.#sync();
      this.#error = undefined;
      this.#failures.clear();
      return this.#kernel?.isTestingTunnel === true ? retryMs : recheckMs;
    } catch (error) {
      const { message } = error as Error;
      this.#failures.record(error);
      this.#error = message;
      return retryMs;
    } finally {
      // Also after a failure, which can follow the rules and last, as for a route that the kernel refuses.
      this.#routed = this.#services ?? [];
    }
  }

  async #sync(): Promise<void> {
    const { node, nodes, reserved, objects, directory, clock, signal, hostPorts } = this.#options;
    // Until then, the rules of the previous process are better than none.
    await this.#informer.synced();
    await this.#endpoints.adjust();
    await this.#leaveProxy();
    if (this.#kernel !== undefined) this.#customDns ??= new CustomDnsWatch(this.#options, () => this.refresh());
    // Otherwise the operator's names would resolve to their public addresses for a moment.
    await this.#customDns?.attempted;
    const isUnwanted = !wantsKernel(this.#options) && this.#options.addresses.needsForwarding !== undefined;
    if (isUnwanted && this.#kernel === undefined && existsSync(directory)) {
      await withdrawNode(objects, node.name, signal);
      await removeKernelNetwork(directory);
    }
    // The limit grows, so that the loop ends however fast Services change.
    for (let limit = servicesPerTurn; !this.#index.readChanges(limit); limit += 10)
      await new Promise<void>((resolve) => clock.nextTurn(resolve));
    if (this.#repairs.take(this.#index.list(), clock.monotonicMs())) await this.#kernel?.recheck();
    const members = nodes.list();
    this.#services = this.#index.list();
    const state = {
      services: this.#services,
      nodes: this.#informer.list({ kind: "Node" }),
      deadNodes: new Set(
        members.filter(({ isAlive, silence }) => !isAlive && silence !== "restarting").map(({ name }) => name),
      ),
    };
    await this.#proxy?.sync(state);
    if (this.#kernel !== undefined) await this.#members.sync(state.services);
    const upstreams = this.#kernel === undefined ? undefined : this.#upstreams();
    this.#hasNoUpstreams = upstreams?.length === 0;
    const probe = this.#prober?.endpoint;
    const probePort = probePortOf(members.find(({ name }) => name === node.name) ?? { addresses: [] });
    await this.#kernel?.sync({
      ...state,
      canWrite: nodes.leader() !== undefined,
      avoidedNodes: this.#prober?.avoidedNodes,
      lossyNodes: this.#prober?.lossyNodes,
      probePorts: probe?.hostPorts(this.#options.addresses.held, probePort),
      hostPorts: hostPorts(),
      reserved: [
        ...members.flatMap((one) => daemonAddresses(one, this.#options.addresses.pool.apiAddress)),
        ...reserved,
      ],
      peerEndpoints: members.flatMap((one) => (one.name === node.name ? [] : daemonAddresses(one, undefined))),
      upstreams: upstreams ?? [],
      dnsRules: this.#customDns?.rules,
      dnsClientAt: (address) => this.#members.clients.at(address),
      dnsOutsideAccess: (address) => this.#members.clients.outsideAccess(address),
    });
    this.#forwardedProbe = probe;
    if (this.#kernel !== undefined)
      this.#options.metrics.gauge("revoada_pod_network_unreachable_nodes", this.#kernel.unreachable.size);
  }
}
