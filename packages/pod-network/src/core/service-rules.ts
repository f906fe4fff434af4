import { positiveInteger } from "./fields.ts";
import { type Cidr, contains, formatCidr, isAddress } from "./ipv4.ts";
import type { Table } from "./nft-table.ts";
import { gatewayOf, type NetworkNode } from "./nodes.ts";
import { type Backend, backendsOf, type Service, type ServicePort } from "./services.ts";

/** Queries to port 53 of the gateway are redirected here, so that a resolver on the host can keep port 53. */
export const dnsPort = 10_053;

/** A bit of the packet mark that kube-proxy, CNI's portmap and Tailscale do not use. */
const masqueradeBit = "0x1000";
const masquerade = `meta mark set meta mark | ${masqueradeBit}`;

/** A port of this node that leads to one of its pods. */
export interface HostPort {
  readonly protocol: "TCP" | "UDP";
  /** Empty for all addresses of the node. */
  readonly hostIp: string;
  readonly hostPort: number;
  readonly address: string;
  readonly containerPort: number;
}

export interface RuleInput {
  readonly self: NetworkNode;
  /** The pod addresses of the whole cluster. */
  readonly range: Cidr;
  readonly services: readonly Service[];
  readonly hostPorts: readonly HostPort[];
  readonly deadNodes: ReadonlySet<string>;
  /** The `address:port` at which each node's daemon listens. No Service can take these over. */
  readonly reserved: readonly string[];
  /** Another node's gateway, which answers DNS queries in place of this one. */
  readonly dnsStandby?: string;
}

/** What the kernel must know to forward Services and host ports. */
export interface Rules {
  readonly table: Table;
  /** By `conntrack` filter for each UDP frontend: the filters of its backends. */
  readonly udpFlows: ReadonlyMap<string, readonly string[]>;
}

export function serviceRules(input: RuleInput): Rules {
  const builder = new RuleBuilder(input);
  for (const service of input.services) for (const port of service.ports) builder.addServicePort(service, port);
  for (const port of input.hostPorts) builder.addHostPort(port);
  return builder.finish();
}

function rejection(protocol: string): string {
  return protocol === "tcp" ? "meta l4proto tcp reject with tcp reset" : "reject";
}

/** The first packet of a connection is looked up in a verdict map, so its cost does not grow with the number of Services. */
class RuleBuilder {
  readonly #input: RuleInput;
  readonly #range: string;
  readonly #table: Table = { chains: new Map(), sets: new Map() };
  readonly #byAddress = new Map<string, string>();
  readonly #byNodePort = new Map<string, string>();
  readonly #localPods = new Set<string>();
  readonly #udpFlows = new Map<string, readonly string[]>();

  constructor(input: RuleInput) {
    this.#input = input;
    this.#range = formatCidr(input.range);
    for (const [address, port] of input.reserved.map((one) => one.split(":")))
      if (isAddress(address) && positiveInteger(Number(port), 65_535) !== undefined)
        this.#byAddress.set(`${address} . tcp . ${Number(port)}`, "accept");
  }

  addServicePort(service: Service, { name, protocol, port, nodePort }: ServicePort): void {
    const { clusterIp, endpoints, externalIps, loadBalancerIps, sourceRanges } = service;
    if (clusterIp === undefined) return;
    const { self, deadNodes } = this.#input;
    const id = `${service.namespace}/${service.name}/${protocol}/${port}`;
    const backends = {
      any: backendsOf(endpoints, name, deadNodes),
      local: backendsOf(
        endpoints.filter(({ node }) => node === self.name),
        name,
        deadNodes,
      ),
    };
    const balance = (scope: keyof typeof backends): string =>
      this.#chain(`${scope}/${id}`, this.#balance(id, protocol, backends[scope], service.affinitySeconds));

    // Replies to a pod pass its node anyway. Those to other clients do only if the client is masqueraded.
    const internal = service.isInternalLocal ? "local" : "any";
    const viaClusterIp = this.#chain(`cluster/${id}`, [`ip saddr != ${this.#range} ${masquerade}`, balance(internal)]);
    this.#listen(clusterIp, protocol, port, viaClusterIp, backends[internal]);
    if (nodePort === undefined && externalIps.length + loadBalancerIps.length === 0) return;

    // The policy `Local` applies to clients outside the cluster, and preserves their address.
    const anywhere = `${masquerade} ${balance("any")}`;
    const external = this.#chain(
      `external/${id}`,
      service.isExternalLocal
        ? [`ip saddr ${this.#range} ${anywhere}`, `fib saddr type local ${anywhere}`, balance("local")]
        : [anywhere],
    );
    const filtered =
      sourceRanges === undefined
        ? external
        : this.#chain(`filter/${id}`, [...sourceRanges.map((range) => `ip saddr ${range} ${external}`), "drop"]);
    if (nodePort !== undefined) this.#listen("", protocol, nodePort, external, backends.any);
    for (const address of loadBalancerIps) this.#listen(address, protocol, port, filtered, backends.any);
    for (const address of externalIps) this.#listen(address, protocol, port, external, backends.any);
  }

  addHostPort({ hostIp, hostPort, address, containerPort, ...rest }: HostPort): void {
    const arePortsValid = [hostPort, containerPort].every((port) => positiveInteger(port, 65_535) !== undefined);
    if (!arePortsValid || !isAddress(address) || (hostIp !== "" && !isAddress(hostIp))) return;
    const protocol = rest.protocol === "UDP" ? "udp" : "tcp";
    const backend = { address, port: containerPort, node: this.#input.self.name };
    const verdict = this.#chain(`host/${address}/${protocol}/${containerPort}`, [this.#dnat(protocol, backend)]);
    this.#listen(hostIp, protocol, hostPort, verdict, [backend]);
  }

  finish(): Rules {
    const { chains, sets } = this.#table;
    const gateway = gatewayOf(this.#input.self);
    const dnsServer = `${this.#input.dnsStandby ?? gateway}:${dnsPort}`;
    const verdicts = (name: string, key: string, map: ReadonlyMap<string, string>): void =>
      void sets.set(name, {
        kind: "map",
        type: `${key} : verdict`,
        elements: [...map].map((pair) => pair.join(" : ")),
      });
    verdicts("addresses", "ipv4_addr . inet_proto . inet_service", this.#byAddress);
    verdicts("node-ports", "inet_proto . inet_service", this.#byNodePort);
    const hairpins = [...this.#localPods].map((address) => `${address} . ${address}`);
    sets.set("hairpins", { kind: "set", type: "ipv4_addr . ipv4_addr", elements: hairpins });
    const dispatch = this.#chain("services", [
      "ip daddr 127.0.0.0/8 accept",
      ...["udp", "tcp"].map((protocol) => `ip daddr ${gateway} ${protocol} dport 53 dnat to ${dnsServer}`),
      "ip daddr . meta l4proto . th dport vmap @addresses",
      "fib daddr type local meta l4proto . th dport vmap @node-ports",
    ]);
    for (const hook of ["prerouting", "output"])
      chains.set(`nat-${hook}`, { hook: `type nat hook ${hook} priority -100`, rules: [dispatch] });
    chains.set("nat-postrouting", {
      hook: "type nat hook postrouting priority 100",
      rules: [
        // The bit is cleared, or the enclosing VXLAN packet would be masqueraded as well.
        `meta mark & ${masqueradeBit} != 0 meta mark set meta mark ^ ${masqueradeBit} masquerade fully-random`,
        "ip saddr . ip daddr @hairpins masquerade",
        `ip saddr ${this.#range} ip daddr != ${this.#range} ip daddr != 224.0.0.0/4 masquerade fully-random`,
      ],
    });
    return { table: this.#table, udpFlows: this.#udpFlows };
  }

  /** Each rule takes its share of what the rules before it left. An anonymous map per Service would make every `nft` call slower. */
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
        this.#table.sets.set(`clients/${name}`, { kind: "set", type: "ipv4_addr; flags dynamic, timeout" });
        action = this.#chain(`sticky/${name}`, [
          `update @clients/${name} { ip saddr timeout ${affinitySeconds}s }`,
          action,
        ]);
        returning.push(`ip saddr @clients/${name} ${action}`);
      }
      const remaining = backends.length - index;
      return remaining === 1 ? action : `numgen random mod ${remaining} == 0 ${action}`;
    });
    return [...returning, ...fresh];
  }

  #dnat(protocol: string, { address, port }: Backend): string {
    if (contains(this.#input.self.pods, address)) this.#localPods.add(address);
    return `meta l4proto ${protocol} dnat to ${address}:${port}`;
  }

  /** An empty address means all of this node's. The first claim wins: a duplicate key would fail the whole transaction. */
  #listen(address: string, protocol: string, port: number, verdict: string, backends: readonly Backend[]): void {
    const map = address === "" ? this.#byNodePort : this.#byAddress;
    const key = `${address === "" ? "" : `${address} . `}${protocol} . ${port}`;
    if (map.has(key)) return;
    map.set(key, verdict);
    if (protocol !== "udp") return;
    this.#udpFlows.set(
      `${address === "" ? "" : `--orig-dst ${address} `}--orig-port-dst ${port}`,
      backends.map((backend) => `--reply-src ${backend.address} --reply-port-src ${backend.port}`),
    );
  }

  /** Returns the verdict that enters the chain. */
  #chain(name: string, rules: readonly string[]): string {
    this.#table.chains.set(name, { rules });
    return `goto ${name}`;
  }
}

/**
 * Filters for the UDP flows that must be forgotten: those to removed backends, and those that began before their frontend existed. A client that keeps
 * sending would otherwise keep its old destination for ever.
 */
export function staleUdpFlows(before: Rules["udpFlows"], after: Rules["udpFlows"]): readonly string[] {
  const removed = [...before].flatMap(([frontend, backends]) =>
    backends
      .filter((backend) => after.get(frontend)?.includes(backend) !== true)
      .map((backend) => `${frontend} ${backend}`),
  );
  return [...removed, ...[...after.keys()].filter((frontend) => !before.has(frontend))];
}
