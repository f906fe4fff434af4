import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { isIPv4 } from "node:net";
import { join, resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { type DnsRules, InvalidValueError } from "@revoada/fabric";
import { ignore, unlessMissing } from "@revoada/utils";
import { findArrivals } from "./arrivals.ts";
import { attachPods, podMtuBesideTunnel } from "./bridge-ports.ts";
import { cniFileName, removeEmptyLeases, removeEmptyResults, writeCniConfig } from "./cni-config.ts";
import { run } from "./command.ts";
import { avoidingPodsOf, isCompatible, whyCutOff, withoutPodsOf } from "./core/cut-off.ts";
import { hasUdpEndpoint, hostEndpointsOf } from "./core/host-endpoints.ts";
import { type Cidr, formatCidr, isLoopback, isWithin, overlaps, parseCidr } from "./core/ipv4.ts";
import { layoutOf, type NetworkLayout } from "./core/layout.ts";
import {
  gatewayOf,
  hasTunnel,
  isTunnelled,
  type NetworkNode,
  readNodes,
  type RoutingMode,
  untestedSuffix,
} from "./core/nodes.ts";
import { arrivalOf, type Arrivals, returnPorts } from "./core/own-addresses.ts";
import { type HostPort, type PortRules, RuleCache } from "./core/port-rules.ts";
import { dnsPort, dnsServiceAddress, type RuleInput, serviceRules, shadowedHostPorts } from "./core/service-rules.ts";
import { wireGuardPort } from "./core/wireguard.ts";
import { type DnsClientLookup, DnsServer, type OutsideAccess } from "./dns-server.ts";
import { Encryption } from "./encryption.ts";
import { Firewall } from "./firewall.ts";
import { removeFloatingAddresses } from "./floating-links.ts";
import { droppingFirewall, whyTooOld } from "./host-checks.ts";
import { DockerRules, removeDockerRules } from "./host-firewall/docker.ts";
import { readListeners } from "./host-listeners.ts";
import { keepFile } from "./keep-file.ts";
import {
  findUnderlay,
  podMtu,
  removeLinks,
  routeLoopback,
  syncBridge,
  syncRoutes,
  type Topology,
  type Underlay,
} from "./links.ts";
import type { NetworkState } from "./node-port-proxy.ts";
import { claimPodRange, nodeRangeBits } from "./pod-range.ts";
import { PortGuard, type PortGuardOptions } from "./port-guard.ts";
import { type DirectRoutes, readDirectRoutes, writeDirectRoutes } from "./route-trial.ts";
import type { WireGuardOptions } from "./wireguard-keys.ts";

/** Written before the first change to the host. Holds the path of the CNI configuration. */
const receiptName = "installed";
/** The death of a node can change the rules of all Services. Deriving them in one turn of the event loop would delay heartbeats. */
const servicesPerTurn = 1_000;

/** Options of {@link KernelNetwork}. */
export interface KernelNetworkOptions extends PortGuardOptions {
  /** Holds the address leases of pods. */
  readonly directory: string;
  /** The pod addresses of the whole cluster, such as `10.244.0.0/16`. */
  readonly range: string;
  readonly mode: RoutingMode;
  /** Required by the mode `wireguard`, and by `shouldEncrypt`. */
  readonly wireGuard?: WireGuardOptions | undefined;
  /**
   * Lets the mode `auto` become `wireguard`, and needs `wireGuard`. A node that has never had a pod network asks it, with the modes of the Nodes by
   * name. Any other encrypts its traffic with the nodes that can, and takes the mode once all do. The mode holds until a start without this option.
   */
  readonly shouldEncrypt?: ((modes: ReadonlyMap<string, string>, canEncrypt: boolean) => boolean) | undefined;
  /** Where the container runtime reads its CNI configuration; undefined on a node without one. */
  readonly cniDirectory: string | undefined;
}

/** The input of {@link KernelNetwork.sync}. */
export interface KernelNetworkState extends NetworkState {
  readonly hostPorts: readonly HostPort[];
  /** TCP endpoints, as `address:port`, that no Service may take over. */
  readonly reserved: readonly string[];
  /** Those of `reserved` that belong to other nodes. */
  readonly peerEndpoints?: readonly string[] | undefined;
  /** The name servers for queries outside the cluster's domain. */
  readonly upstreams: readonly string[];
  /** The hosts, rewrites and stub domains of cluster DNS. Pass the same object while they are unchanged. */
  readonly dnsRules?: DnsRules | undefined;
  /** Without it, no pod sees the scoped names of Services. */
  readonly dnsClientAt?: DnsClientLookup | undefined;
  /** Without it, the queries of all clients are forwarded. */
  readonly dnsOutsideAccess?: ((address: string) => OutsideAccess) | undefined;
  /** Live nodes whose pods do not answer probes from here. Services use those pods only if they have no others. */
  readonly avoidedNodes?: ReadonlySet<string> | undefined;
  /** Live nodes to which many packets from here are lost. Services prefer their pods only to those of `avoidedNodes`. */
  readonly lossyNodes?: ReadonlySet<string> | undefined;
  /** False while the cluster has no leader. */
  readonly canWrite?: boolean | undefined;
  /** Forwarded like `hostPorts`, but not reported as used. */
  readonly probePorts?: readonly HostPort[] | undefined;
}

/** Why {@link KernelNetwork} cannot work on this host; undefined if it can. Leaves the host as it was. */
export async function whyNoKernelNetwork(address: string): Promise<string | undefined> {
  if (process.platform !== "linux") return "nftables needs Linux";
  if (process.getuid?.() !== 0) return "nftables needs root";
  if (!isIPv4(address)) return `the pod network needs an IPv4 address, not ${address}`;
  return Promise.all([run("nft list tables"), run("ip -Version")])
    .then(() => whyTooOld())
    .catch((error: Error) => error.message);
}

/** Removes the links, routes, rules and files that a {@link KernelNetwork} with this directory created. Does nothing if it created none. */
export async function removeKernelNetwork(directory: string): Promise<void> {
  const cniFile = await readFile(join(directory, receiptName), "utf8").catch(unlessMissing);
  if (cniFile === undefined) return;
  if (cniFile.endsWith(cniFileName)) await rm(cniFile, { force: true });
  await removeFloatingAddresses();
  routeLoopback(false);
  await new Firewall(directory).remove();
  await new (await import("./policies/saved-tables.ts")).SavedTables(directory).remove();
  await removeLinks();
  await removeDockerRules();
  await rm(directory, { recursive: true, force: true });
}

/** DHCP may have given this node the last address of one that is off. The kernel refuses a route through it. */
function othersOf(self: NetworkNode, nodes: readonly NetworkNode[]): readonly NetworkNode[] {
  return nodes.filter(
    ({ pods, address }) => !overlaps(pods, self.pods) && !isLoopback(address) && address !== self.address,
  );
}

/**
 * A node's part of the pod network: its address range, bridge, routes, Service rules and DNS server.
 *
 * Disposing of it hands DNS over to another node and leaves the rest in place, so packets keep flowing while the node restarts.
 */
export class KernelNetwork implements AsyncDisposable {
  readonly #options: KernelNetworkOptions;
  readonly #range: Cidr;
  readonly #owner: string;
  readonly #firewall: Firewall;
  readonly #guard: PortGuard;
  readonly #docker: DockerRules;
  readonly #cache = new RuleCache();
  readonly #encryption: Encryption;
  /** True if the node had no pod network before this object. */
  readonly #isNew: boolean;
  #podMtuBesideTunnel: number | undefined;
  #unreachable: ReadonlyMap<string, string> = new Map();
  #unencrypted: ReadonlyMap<string, string> = new Map();
  #hasLivePeers = false;
  #underlay: Underlay | undefined;
  /** Undefined after a `recheck`: DHCP may have changed the address behind the NAT. */
  #arrivals: Arrivals | undefined;
  #dns: { readonly host: string; readonly server: DnsServer } | undefined;
  /** The topology that the kernel has, as JSON. */
  #applied = "";
  #layout: NetworkLayout | undefined;
  #directRoutes: DirectRoutes | undefined;
  #firewallCheck: Promise<void> | undefined;
  #droppingTable: string | undefined;
  #shadowedPorts: readonly string[] = [];
  #rules: (RuleInput & NetworkState) | undefined;
  #ready: { readonly podRange: string; readonly nameServers: readonly string[] } | undefined;

  constructor(options: KernelNetworkOptions) {
    const range = parseCidr(options.range);
    if (range === undefined || range.bits >= nodeRangeBits)
      throw new InvalidValueError("range", options.range, `an IPv4 network larger than a /${nodeRangeBits}`);
    if ((options.mode === "wireguard" || options.shouldEncrypt !== undefined) && options.wireGuard === undefined)
      throw new InvalidValueError("wireGuard", undefined, "the keys for the mode wireguard");
    this.#options = options;
    this.#range = range;
    this.#owner = createHash("sha256").update(resolve(options.directory)).digest("hex").slice(0, 12);
    this.#firewall = new Firewall(options.directory);
    this.#guard = new PortGuard(options);
    this.#docker = new DockerRules(options.logger);
    this.#isNew = !existsSync(join(options.directory, receiptName));
    this.#encryption = new Encryption(options, this.#isNew);
  }

  /** Defined once pods can start. The second name server is another node's, in case this one crashes. */
  get ready(): { readonly podRange: string; readonly nameServers: readonly string[] } | undefined {
    return this.#ready;
  }

  /** The table of a host firewall that seems to drop the packets of pods, as of the `sync` after the last `recheck`. */
  get droppingTable(): string | undefined {
    return this.#droppingTable;
  }

  /** The host ports that pods do not get, because Docker publishes them. */
  get portsOfDocker(): readonly number[] {
    return this.#docker.yielded;
  }

  /** The host ports on loopback, as `address:port`, that pods do not get, because programs of the host listen there. */
  get shadowedPorts(): readonly string[] {
    return this.#shadowedPorts;
  }

  /** What encrypts pod traffic; undefined while there is no WireGuard link. */
  get encryption(): "kernel" | "wireguard-go" | undefined {
    return this.#encryption.link?.implementation;
  }

  /** Why the node has no WireGuard link, although its pods reach those of the other nodes only through one. */
  get missingEncryption(): string | undefined {
    return this.#encryption.isRequired && this.#hasLivePeers ? this.#encryption.linkFault : undefined;
  }

  /** The live nodes to which this one sends pod traffic in clear although its settings name no mode, with the reason for each. */
  get unencrypted(): ReadonlyMap<string, string> {
    return this.#unencrypted;
  }

  /** True while the node waits for its first WireGuard handshakes. Only a `sync` notices them. */
  get isTestingTunnel(): boolean {
    return this.#encryption.isTesting;
  }

  /** The live nodes whose pods this one cannot reach for want of encryption, with the reason for each. */
  get unreachable(): ReadonlyMap<string, string> {
    return this.#unreachable;
  }

  /** Defined once the routes are installed. */
  get layout(): NetworkLayout | undefined {
    return this.#layout;
  }

  get directRoutes(): DirectRoutes {
    return this.#directRoutes ?? "settled";
  }

  /** Records what probes have found. The next `sync` changes the routes. */
  async setDirectRoutes(state: DirectRoutes): Promise<void> {
    await writeDirectRoutes(this.#options.directory, state);
    this.#directRoutes = state;
  }

  /** Applies what has changed. On a node without a range, it claims one and expects another call with the updated Node. Calls must not overlap. */
  async sync(state: KernelNetworkState): Promise<void> {
    const { node, directory, cniDirectory } = this.#options;
    const range = this.#range;
    const underlay = (this.#underlay ??= await findUnderlay(node.address, range, this.#owner));
    const nodes = readNodes(state.nodes).filter(({ pods }) => isWithin(pods, range));
    const self = await this.#announce(nodes, underlay, state);
    if (self === undefined) return;
    const { peers, cutOff } = this.#choosePeers(self, nodes, state);
    const tunnelled = peers.filter((peer) => isTunnelled(self, peer));
    const inTunnel = tunnelled.length > 0 ? state.services : [];
    const { hosts, keys: hostEndpoints } = hostEndpointsOf(inTunnel, tunnelled, { ...state, range });
    const arrivals = (this.#arrivals ??= await findArrivals([node.address, node.publicAddress ?? node.address]));
    const topology: Topology = {
      owner: this.#owner,
      self,
      peers,
      hosts,
      udpAddress: hasUdpEndpoint(inTunnel, self) ? arrivalOf(self.address, arrivals) : undefined,
      range,
      device: underlay.device,
      mtu: hasTunnel(self)
        ? (this.#podMtuBesideTunnel ??= await podMtuBesideTunnel(underlay))
        : podMtu(underlay, this.#options.mode),
      tunnelMtu: podMtu(underlay, "wireguard"),
    };
    const lacksLink = this.encryption === undefined && (self.mode === "wireguard" || tunnelled.length > 0);
    const hasChanged = JSON.stringify(topology) !== this.#applied || lacksLink;
    if (hasChanged) await this.#install(topology);
    if (this.#dns?.host !== gatewayOf(self)) await this.#serveDns(self, state);
    const avoided = peers.filter(({ name }) => state.avoidedNodes?.has(name));
    const lossy = peers.filter(({ name }) => state.lossyNodes?.has(name));
    const reached = avoidingPodsOf(avoided, withoutPodsOf(cutOff, state.services), state.deadNodes);
    const services = avoidingPodsOf(lossy, reached, new Set([...state.deadNodes, ...(state.avoidedNodes ?? [])]));
    const ports = await this.#reviewPorts(state, arrivals);
    this.#rules = { ...state, ...ports, services, self, range, hostEndpoints, dnsAddress: dnsServiceAddress(services) };
    try {
      await this.#applyRules(this.#rules);
    } finally {
      // A name resolves only after its rules exist: a connection that starts before them is never translated, and hangs.
      await this.#serveDns(self, state);
    }
    const alive = peers.filter((peer) => !state.deadNodes.has(peer.name) && !avoided.includes(peer));
    const sound = alive.filter((peer) => !lossy.includes(peer));
    const standby = sound.find(({ pods }) => pods.base > self.pods.base) ?? sound[0] ?? alive[0];
    try {
      if (hasChanged) await this.#connect(topology);
    } finally {
      // After the rules and routes, which must follow on a full disk too.
      if (hasChanged && cniDirectory !== undefined)
        await writeCniConfig(cniDirectory, topology, resolve(directory, "leases"));
      // A peer that is unreachable does not keep pods from starting. Without the tunnel they would reach none.
      if (self.mode !== "wireguard" || this.encryption !== undefined || alive.length === 0)
        this.#ready = {
          podRange: formatCidr(self.pods),
          nameServers: (standby === undefined ? [self] : [self, standby]).map(gatewayOf),
        };
    }
    this.#layout = layoutOf(self, { peers, cutOff }, hasTunnel(self) ? topology.tunnelMtu : topology.mtu);
    this.#applied = JSON.stringify(topology);
  }

  /** Makes the next `sync` repair what others have changed on the host. */
  async recheck(): Promise<void> {
    this.#applied = "";
    this.#arrivals = undefined;
    await this.#firewall.verify();
    await this.#encryption.recheck();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#encryption[Symbol.dispose]();
    const dnsStandby = this.#ready?.nameServers[1];
    this.#ready = undefined;
    // If this fails, pods fall back to their second name server after a timeout.
    if (this.#rules !== undefined && dnsStandby !== undefined)
      await this.#applyRules({ ...this.#rules, dnsStandby }).catch(ignore("pods use their second name server"));
    await this.#stopDns();
    await this.#firewallCheck;
    await this.#firewall[Symbol.asyncDispose]();
  }

  /** What the rules must know of the machine's own addresses, and of the programs that listen there. */
  async #reviewPorts(
    state: KernelNetworkState,
    arrivals: Arrivals,
  ): Promise<
    Pick<RuleInput, "hostPorts" | "withheld" | "publicAddress" | "arrivals" | "returnPorts" | "loopbackListeners">
  > {
    const { name, publicAddress } = this.#options.node;
    const { reachable, loopback } = await readListeners();
    const podPorts = await this.#docker.yieldHostPorts(state.hostPorts, reachable);
    const withheld = this.#guard.review({ ...state, hostPorts: podPorts, listeners: reachable }, this.#range, arrivals);
    return {
      hostPorts: [...(state.probePorts ?? []), ...podPorts],
      withheld,
      loopbackListeners: loopback,
      publicAddress,
      arrivals,
      returnPorts: returnPorts(arrivals, this.#guard.listeners, state.services, name),
    };
  }

  /** Resolves with this node as its Node describes it, or with undefined if it has had to change that. */
  async #announce(
    nodes: readonly NetworkNode[],
    underlay: Underlay,
    { deadNodes, canWrite = true }: KernelNetworkState,
  ): Promise<NetworkNode | undefined> {
    const { node, objects, signal } = this.#options;
    const self = nodes.find(({ name }) => name === node.name);
    const others = self === undefined ? nodes : othersOf(self, nodes);
    await this.#encryption.advance({ self, others, deadNodes, canWrite });
    const mode = await this.#chooseMode();
    const { link, isKeyTested } = this.#encryption;
    const keyOf = (pods: Cidr): string | undefined => link?.keys.signedKey({ ...node, pods });
    if (
      self?.mode === mode &&
      `${self.address}/${self.link.bits}` === underlay.cidr &&
      self.signedKey === keyOf(self.pods) &&
      (self.isKeyUntested === true) === (link !== undefined && !isKeyTested)
    )
      return self;
    const signedKey = (pods: Cidr): string | undefined => keyOf(pods)?.concat(isKeyTested ? "" : untestedSuffix);
    const claim = { node: node.name, range: this.#range, mode, underlay: underlay.cidr, signedKey };
    await claimPodRange(objects, claim, signal);
    return undefined;
  }

  async #chooseMode(): Promise<RoutingMode> {
    const { directory } = this.#options;
    const mode = this.#encryption.isRequired ? "wireguard" : this.#options.mode;
    this.#directRoutes =
      mode === "auto" ? (this.#directRoutes ?? (await readDirectRoutes(directory, this.#isNew))) : "settled";
    return this.#directRoutes === "failed" ? "vxlan" : mode;
  }

  #choosePeers(
    self: NetworkNode,
    nodes: readonly NetworkNode[],
    { deadNodes }: NetworkState,
  ): Record<"peers" | "cutOff", readonly NetworkNode[]> {
    const { link } = this.#encryption;
    const others = othersOf(self, nodes);
    const verified = link?.keys.verified(others);
    const peers = others.filter((other) =>
      isTunnelled(self, other) ? verified?.includes(other) === true : isCompatible(self, other),
    );
    const cutOff = others.filter((other) => !peers.includes(other));
    const silent = peers.filter((peer) => isTunnelled(self, peer) && link?.silentPeers.includes(peer.name) === true);
    const reasons = [
      ...cutOff.map((other) => [other.name, whyCutOff(self, other)] as const),
      ...silent.map(({ name }) => [name, `no WireGuard handshake on UDP port ${wireGuardPort}`] as const),
    ];
    const alive = peers.filter(({ name }) => !deadNodes.has(name));
    this.#unreachable = new Map(reasons.filter(([name]) => !deadNodes.has(name)));
    this.#unencrypted = this.#encryption.unencrypted(self, alive);
    this.#hasLivePeers = alive.length > 0;
    return { peers, cutOff };
  }

  async #connect(topology: Topology): Promise<void> {
    this.#applied = "";
    try {
      await this.#encryption.connect(topology);
    } finally {
      // Also without a link, so that no route of an unencrypted mode stays.
      await syncRoutes(topology);
    }
    await this.#encryption.forgetStrandedFlows(topology);
  }

  async #applyRules(input: RuleInput & NetworkState): Promise<void> {
    const parts: PortRules[] = [];
    while (parts.length < input.services.length) {
      parts.push(...this.#cache.rulesOf(input.services.slice(parts.length, parts.length + servicesPerTurn), input));
      await setImmediate();
    }
    await this.#firewall.apply(serviceRules(parts, input));
    this.#shadowedPorts = shadowedHostPorts(input);
    routeLoopback(input.hostPorts.some(({ hostIp }) => hostIp === "" || isLoopback(hostIp)));
  }

  async #stopDns(): Promise<void> {
    await this.#dns?.server[Symbol.asyncDispose]();
    this.#dns = undefined;
  }

  async #install(topology: Topology): Promise<void> {
    const { directory, cniDirectory } = this.#options;
    if (this.#ready === undefined) {
      await writeDirectRoutes(directory, this.directRoutes);
      await keepFile(
        join(directory, receiptName),
        cniDirectory === undefined ? "" : resolve(cniDirectory, cniFileName),
      );
      await removeEmptyLeases(resolve(directory, "leases"));
      if (cniDirectory !== undefined) await removeEmptyResults();
    }
    await syncBridge(topology);
    await attachPods(resolve(directory, "leases"));
    this.#firewallCheck ??= this.#checkHostFirewall(topology).finally(() => (this.#firewallCheck = undefined));
    // Later checks must not hold up the removal of an endpoint, for which its pod waits only a second.
    if (this.#ready === undefined) await this.#firewallCheck;
  }

  /** Never rejects. */
  async #checkHostFirewall({ range, device }: Topology): Promise<void> {
    await this.#docker.sync();
    this.#droppingTable = await droppingFirewall(formatCidr(range), device).catch(ignore("the hint is optional"));
  }

  async #serveDns(
    self: NetworkNode,
    { services, upstreams, dnsRules, dnsClientAt, dnsOutsideAccess }: KernelNetworkState,
  ): Promise<void> {
    const host = gatewayOf(self);
    if (this.#dns?.host !== host) {
      await this.#stopDns();
      this.#dns = { host, server: await DnsServer.listen({ host, port: dnsPort }) };
    }
    this.#dns.server.update(
      services,
      upstreams.map((one) => ({ host: one, port: 53 })),
      dnsRules,
      dnsClientAt,
      dnsOutsideAccess,
    );
  }
}
