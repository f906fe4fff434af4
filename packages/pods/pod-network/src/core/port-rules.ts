import { positiveInteger } from "./fields.ts";
import { type Cidr, contains, formatCidr, isAddress, isLoopback } from "./ipv4.ts";
import type { Chain } from "./nft-table.ts";
import type { NetworkNode } from "./nodes.ts";
import { arrivalOf, type Arrivals } from "./own-addresses.ts";
import { type Backend, backendsOf, type Service, type ServicePort, stableTargetsOf } from "./services.ts";

/** A bit of the packet mark that kube-proxy, CNI's portmap and Tailscale do not use. The connection's mark keeps it, for the host's firewall. */
export const masqueradeBit = "0x1000";
const masquerade = `meta mark set meta mark | ${masqueradeBit} ct mark set ct mark | ${masqueradeBit}`;

/** A port of this node that leads to one of its pods. */
export interface HostPort {
  readonly protocol: "TCP" | "UDP";
  /** Empty for all addresses of the node. */
  readonly hostIp: string;
  readonly hostPort: number;
  readonly address: string;
  readonly containerPort: number;
}

/** What the rules of a port depend on, besides the port. */
export interface PortContext {
  readonly self: NetworkNode;
  /** The pod addresses of the whole cluster. */
  readonly range: Cidr;
  readonly deadNodes: ReadonlySet<string>;
  /** Where visitors reach the machine, if not at the address of `self`. */
  readonly publicAddress?: string | undefined;
  readonly arrivals?: Arrivals | undefined;
}

/** A destination that clients connect to. */
interface Frontend {
  readonly type: "cluster-ip" | "node-port" | "load-balancer" | "external-ip" | "host-port";
  readonly map: "addresses" | "whole-addresses" | "node-ports" | "loopback";
  readonly key: string;
  /** The key as clients know it, if a NAT changes the address on their way. */
  readonly outerKey?: string;
  readonly verdict: string;
  /** The addresses of its backends. */
  readonly targets: readonly string[];
  readonly flows: readonly Flows[];
}

/** The `conntrack` filters of a frontend and of its backends, in a protocol whose flows last as long as the client sends. */
type Flows = readonly [frontend: string, backends: readonly string[]];

function rejection(protocol: string): string {
  return protocol === "tcp" ? "meta l4proto tcp reject with tcp reset" : "reject";
}

/** The rule takes its share of what the rules before it left. An anonymous map per Service would make every `nft` call slower. */
function shareOf(action: string, index: number, { length }: readonly unknown[]): string {
  const remaining = length - index;
  return remaining === 1 ? action : `numgen random mod ${remaining} == 0 ${action}`;
}

/** The part of the table that forwards some ports. It does not depend on other ports. */
export class PortRules {
  readonly chains: Map<string, Chain> = new Map();
  readonly frontends: Frontend[] = [];
  /** The names of the sets that remember clients for session affinity. */
  readonly clientSets: string[] = [];
  /** A source and destination pair for each backend on this node. */
  readonly hairpins: string[] = [];
  readonly #context: PortContext;
  readonly #range: string;

  constructor({ self, range, deadNodes, publicAddress, arrivals }: PortContext) {
    this.#context = { self, range, deadNodes, publicAddress, arrivals };
    this.#range = formatCidr(range);
  }

  addServicePort(service: Service, { name, protocol, port, nodePort }: ServicePort): void {
    const { clusterIp, endpoints, externalIps, loadBalancerIps, sourceRanges } = service;
    if (clusterIp === undefined) return;
    const { self, publicAddress = self.address } = this.#context;
    const id = `${service.namespace}/${service.name}/${protocol}/${port}`;
    const backends = {
      any: this.#backendsOf(service, endpoints, name),
      local: this.#backendsOf(
        service,
        endpoints.filter(({ node }) => node === self.name),
        name,
      ),
    };
    const balance = (scope: keyof typeof backends): string =>
      this.#chain(`${scope}/${id}`, this.#balance(id, protocol, backends[scope], service.affinitySeconds));

    // Replies to a pod pass its node anyway. Those to other clients do only if the client is masqueraded.
    const internal = service.isInternalLocal ? "local" : "any";
    const viaClusterIp = this.#chain(`cluster/${id}`, [`ip saddr != ${this.#range} ${masquerade}`, balance(internal)]);
    this.#listen("cluster-ip", clusterIp, protocol, port, viaClusterIp, backends[internal]);
    if (nodePort === undefined && externalIps.length + loadBalancerIps.length === 0) return;

    // The policy `Local` applies to clients outside the cluster, and preserves their address.
    const anywhere = `${masquerade} ${balance("any")}`;
    const standsIn =
      service.forwardsElsewhere === true && backends.local.length === 0 && loadBalancerIps.includes(publicAddress);
    const external = this.#chain(
      `external/${id}`,
      service.isExternalLocal && !standsIn
        ? [`ip saddr ${this.#range} ${anywhere}`, `fib saddr type local ${anywhere}`, balance("local")]
        : [anywhere],
    );
    const filtered =
      sourceRanges === undefined
        ? external
        : this.#chain(`filter/${id}`, [...sourceRanges.map((range) => `ip saddr ${range} ${external}`), "drop"]);
    if (nodePort !== undefined) this.#listen("node-port", "", protocol, nodePort, external, backends.any);
    for (const address of loadBalancerIps)
      this.#listen("load-balancer", address, protocol, port, filtered, backends.any);
    // The addresses of pods are not a Service's to take.
    for (const address of externalIps.filter((one) => !contains(this.#context.range, one)))
      this.#listen("external-ip", address, protocol, port, external, backends.any);
  }

  /** Only the destination address changes, so every port and protocol passes, also ICMP. */
  addStableAddresses(service: Service): void {
    if (service.stableAddresses === undefined) return;
    for (const [address, targets] of stableTargetsOf(service, this.#context.deadNodes)) {
      const pods = targets.map((target) => arrivalOf(target, this.#context.arrivals));
      const forwarding = pods.map((pod) => `dnat to ${pod}`).map(shareOf);
      const rules =
        pods.length === 0 ? [rejection("tcp"), "reject"] : [`ip saddr != ${this.#range} ${masquerade}`, ...forwarding];
      for (const pod of pods) this.#addHairpin(pod);
      const backends = pods.map((pod) => `--reply-src ${pod}`);
      this.frontends.push({
        type: "cluster-ip",
        map: "whole-addresses",
        key: address,
        verdict: this.#chain(`whole/${service.namespace}/${service.name}/${address}`, rules),
        targets: pods,
        flows: ["udp", "icmp"].map((protocol) => [`-p ${protocol} --orig-dst ${address}`, backends]),
      });
    }
  }

  addHostPort({ hostIp, hostPort, address, containerPort, ...rest }: HostPort): void {
    const arePortsValid = [hostPort, containerPort].every((port) => positiveInteger(port, 65_535) !== undefined);
    if (!arePortsValid || !isAddress(address) || (hostIp !== "" && !isAddress(hostIp))) return;
    const protocol = rest.protocol === "UDP" ? "udp" : "tcp";
    const backend = { address, port: containerPort, node: this.#context.self.name };
    const verdict = this.#chain(`host/${address}/${protocol}/${containerPort}`, [this.#dnat(protocol, backend)]);
    if (!isLoopback(hostIp)) this.#listen("host-port", hostIp, protocol, hostPort, verdict, [backend]);
    // Of the loopback addresses, a port of all addresses takes only the usual one: systemd-resolved keeps 127.0.0.53.
    if (hostIp === "" || isLoopback(hostIp))
      this.#listen("host-port", hostIp || "127.0.0.1", protocol, hostPort, verdict, [backend], "loopback");
  }

  /** A program on this host is reached without the way through the NAT. */
  #backendsOf(service: Service, endpoints: Service["endpoints"], portName: string): readonly Backend[] {
    const { self, deadNodes, arrivals } = this.#context;
    // The endpoints of the API name no node.
    const isApi = service.namespace === "default" && service.name === "kubernetes";
    return backendsOf(endpoints, portName, deadNodes).map((backend) =>
      isApi || backend.node === self.name ? { ...backend, address: arrivalOf(backend.address, arrivals) } : backend,
    );
  }

  #balance(
    id: string,
    protocol: string,
    backends: readonly Backend[],
    affinitySeconds: number | undefined,
  ): readonly string[] {
    if (backends.length === 0) return [rejection(protocol)];
    const returning: string[] = [];
    const fresh = backends.map((backend, index) => {
      let action = this.#dnat(protocol, backend);
      if (affinitySeconds !== undefined) {
        const name = `${id}/${backend.address}/${backend.port}`;
        this.clientSets.push(`clients/${name}`);
        action = this.#chain(`sticky/${name}`, [
          `update @clients/${name} { ip saddr timeout ${affinitySeconds}s }`,
          action,
        ]);
        returning.push(`ip saddr @clients/${name} ${action}`);
      }
      return shareOf(action, index, backends);
    });
    return [...returning, ...fresh];
  }

  #dnat(protocol: string, { address, port }: Backend): string {
    this.#addHairpin(address);
    return `meta l4proto ${protocol} dnat to ${address}:${port}`;
  }

  #addHairpin(address: string): void {
    if (contains(this.#context.self.pods, address)) this.hairpins.push(`${address} . ${address}`);
  }

  /** An empty address means all of this node's. */
  #listen(
    type: Frontend["type"],
    address: string,
    protocol: string,
    port: number,
    verdict: string,
    backends: readonly Backend[],
    map: Frontend["map"] = address === "" ? "node-ports" : "addresses",
  ): void {
    const targets = backends.map((backend) => backend.address);
    const frontendAt = (at: string): Frontend => {
      const flows: Flows = [
        `-p udp ${at === "" ? "" : `--orig-dst ${at} `}--orig-port-dst ${port}`,
        backends.map((backend) => `--reply-src ${backend.address} --reply-port-src ${backend.port}`),
      ];
      const key = `${at === "" ? "" : `${at} . `}${protocol} . ${port}`;
      return { type, map, key, verdict, targets, flows: protocol === "udp" ? [flows] : [] };
    };
    const frontend = frontendAt(address);
    const arrival = this.#context.arrivals?.get(address);
    this.frontends.push(frontend);
    if (arrival !== undefined) this.frontends.push({ ...frontendAt(arrival), outerKey: frontend.key });
  }

  /** Returns the verdict that enters the chain. */
  #chain(name: string, rules: readonly string[]): string {
    this.chains.set(name, { rules });
    return `goto ${name}`;
  }
}

/** Keeps the rules of each Service while the object and its context stay the same. */
export class RuleCache {
  readonly #entries = new WeakMap<Service, { readonly contextKey: string; readonly rules: PortRules }>();

  rulesOf(services: readonly Service[], context: PortContext): readonly PortRules[] {
    const { self, range, deadNodes, publicAddress = self.address, arrivals = [] } = context;
    const nodeKey = JSON.stringify([self.name, self.pods, range, publicAddress, ...arrivals]);
    return services.map((service) => {
      let contextKey = nodeKey;
      if (deadNodes.size > 0)
        for (const { node } of service.endpoints) if (deadNodes.has(node)) contextKey += ` ${node}`;
      const cached = this.#entries.get(service);
      if (cached?.contextKey === contextKey) return cached.rules;
      const rules = new PortRules(context);
      for (const port of service.ports) rules.addServicePort(service, port);
      rules.addStableAddresses(service);
      this.#entries.set(service, { contextKey, rules });
      return rules;
    });
  }
}
