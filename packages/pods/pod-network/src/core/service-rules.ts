import { visitorPorts } from "@revoada/utils";
import { positiveInteger } from "./fields.ts";
import { hostEndpointChains } from "./host-endpoints.ts";
import { formatCidr, isAddress, isLoopback } from "./ipv4.ts";
import type { Listener } from "./listener.ts";
import { bridgeName, type Chain, setOf, type Table } from "./nft-table.ts";
import { gatewayOf, hasTunnel } from "./nodes.ts";
import { arrivalOf, type ReturnPort } from "./own-addresses.ts";
import { type HostPort, masqueradeBit, type PortContext, PortRules } from "./port-rules.ts";
import type { Service } from "./services.ts";
import { wireGuardChains } from "./wireguard.ts";

/** Queries to port 53 of the gateway are redirected here, so that a resolver on the host can keep port 53. */
export const dnsPort = 10_053;

const visitorRules = [80, 443].map(
  (port) =>
    `tcp sport ${visitorPorts.first}-${visitorPorts.first + visitorPorts.count - 1} tcp dport ${port} fib daddr type != local accept`,
);

/** The first claim wins. Users choose external IPs freely, so those must not displace what the cluster assigned. */
const precedence = ["cluster-ip", "node-port", "load-balancer", "host-port", "external-ip"] as const;

export interface RuleInput extends PortContext {
  readonly hostPorts: readonly HostPort[];
  /** The `address:port` at which each node's daemon listens. No Service can take these over. */
  readonly reserved: readonly string[];
  /** Those of `reserved` that belong to other nodes, which may be behind the same NAT as this one. */
  readonly peerEndpoints?: readonly string[] | undefined;
  /** On a node with a tunnel, the keys of the endpoints at other nodes' addresses. */
  readonly hostEndpoints?: readonly string[];
  readonly returnPorts?: readonly ReturnPort[];
  /** The host's programs on loopback, such as the APIs. No host port takes their place there. */
  readonly loopbackListeners?: readonly Listener[];
  /** The keys of the frontends that Services do not get, because programs use those ports. */
  readonly withheld?: ReadonlySet<string>;
  /** Another node's gateway, which answers DNS queries in place of this one. */
  readonly dnsStandby?: string;
  /** A further address at which the node's own DNS server answers: see {@link dnsServiceAddress}. */
  readonly dnsAddress?: string | undefined;
}

/** The cluster IP of the Service `kube-dns`, unless an operator has put name servers behind it. */
export function dnsServiceAddress(services: readonly Service[]): string | undefined {
  const service = services.find(({ namespace, name }) => name === "kube-dns" && namespace === "kube-system");
  return service?.endpoints.length === 0 ? service.clusterIp : undefined;
}

/** What the kernel must know to forward Services and host ports. */
export interface Rules {
  readonly table: Table;
  /** By `conntrack` filter for the UDP or ICMP flows of each frontend: the filters of its backends. */
  readonly flows: ReadonlyMap<string, readonly string[]>;
  /** By the key of each frontend in its map: the addresses of its backends. */
  readonly targets: ReadonlyMap<string, readonly string[]>;
}

/** Assembles the table. The first packet of a connection is looked up in a verdict map, so its cost does not grow with the number of Services. */
export function serviceRules(services: readonly PortRules[], input: RuleInput): Rules {
  const table: Table = { chains: baseChains(input), sets: new Map() };
  const maps = {
    addresses: new Map<string, string>(),
    "whole-addresses": new Map<string, string>(),
    "node-ports": new Map<string, string>(),
    loopback: new Map<string, string>(),
  };
  const hairpins = new Map<string, string>();
  const flows = new Map<string, readonly string[]>();
  const targets = new Map<string, readonly string[]>();
  for (const key of reservedKeys(input)) maps.addresses.set(key, "accept");
  const hostPorts = new PortRules(input);
  for (const port of input.hostPorts) hostPorts.addHostPort(port);
  const parts = [...services, hostPorts];
  for (const part of parts) {
    part.chains.forEach((chain, name) => table.chains.set(name, chain));
    for (const name of part.clientSets)
      table.sets.set(name, { kind: "set", type: "ipv4_addr; flags dynamic, timeout" });
    for (const pair of part.hairpins) hairpins.set(pair, "");
  }
  const frontends = Map.groupBy(
    parts.flatMap((part) => part.frontends),
    ({ type }) => type,
  );
  for (const frontend of precedence.flatMap((type) => frontends.get(type) ?? [])) {
    const { type, map, key, outerKey = key, verdict } = frontend;
    const isWithheld = type !== "cluster-ip" && type !== "host-port" && input.withheld?.has(outerKey) === true;
    if (isWithheld || maps[map].has(key) || (map === "loopback" && isListenedOn(key, input))) continue;
    maps[map].set(key, verdict);
    targets.set(key, frontend.targets);
    for (const [filter, backends] of frontend.flows) flows.set(filter, backends);
  }
  addReturns(maps.addresses, table, input);
  const byAddress = "ipv4_addr . inet_proto . inet_service : verdict";
  table.sets
    .set("addresses", { kind: "map", type: byAddress, elements: maps.addresses })
    .set("whole-addresses", { kind: "map", type: "ipv4_addr : verdict", elements: maps["whole-addresses"] })
    .set("loopback", { kind: "map", type: byAddress, elements: maps.loopback })
    .set("node-ports", { kind: "map", type: "inet_proto . inet_service : verdict", elements: maps["node-ports"] })
    .set("hairpins", { kind: "set", type: "ipv4_addr . ipv4_addr", elements: hairpins });
  if (hasTunnel(input.self))
    table.sets.set("host-endpoints", setOf("ipv4_addr . inet_proto . inet_service", input.hostEndpoints ?? []));
  return { table, flows, targets };
}

/** The addresses at which clients of this machine arrive, and those under which they know it. */
function ownAddresses({ self, publicAddress = self.address, arrivals = new Map() }: RuleInput): readonly string[] {
  return [...new Set([self.address, publicAddress, ...arrivals.values()])];
}

/** This node's daemon keeps its ports at all its addresses. */
function reservedKeys(input: RuleInput): readonly string[] {
  return input.reserved.flatMap((endpoint) => {
    const [address, port] = endpoint.split(":");
    if (!isAddress(address) || positiveInteger(Number(port), 65_535) === undefined) return [];
    return (address === input.self.address ? ownAddresses(input) : [address]).map(
      (one) => `${one} . tcp . ${Number(port)}`,
    );
  });
}

function addReturns(addresses: Map<string, string>, table: Table, input: RuleInput): void {
  for (const { address, protocol, port } of input.returnPorts ?? []) {
    const key = `${address} . ${protocol} . ${port}`;
    const isTaken = (addresses.get(key) ?? "accept") !== "accept";
    if (isTaken || input.peerEndpoints?.includes(`${address}:${port}`) === true) continue;
    table.chains.set(`return/${address}`, { rules: [`dnat to ${arrivalOf(address, input.arrivals)}`] });
    addresses.set(key, `goto return/${address}`);
  }
}

/** The host ports, as `address:port`, that ask for a loopback address and do not get it, because a program of the host listens there. */
export function shadowedHostPorts(input: RuleInput): readonly string[] {
  return input.hostPorts
    .filter(({ hostIp }) => isLoopback(hostIp))
    .filter(({ hostIp, protocol, hostPort }) =>
      isListenedOn(`${hostIp} . ${protocol.toLowerCase()} . ${hostPort}`, input),
    )
    .map(({ hostIp, hostPort }) => `${hostIp}:${hostPort}`);
}

function isListenedOn(key: string, { loopbackListeners = [] }: RuleInput): boolean {
  return loopbackListeners.some(({ address, protocol, port }) =>
    address === "" ? key.endsWith(` . ${protocol} . ${port}`) : key === `${address} . ${protocol} . ${port}`,
  );
}

function baseChains(input: RuleInput): Map<string, Chain> {
  const range = formatCidr(input.range);
  const chains = new Map<string, Chain>(
    hasTunnel(input.self) ? [...wireGuardChains(input.self, input.range), ...hostEndpointChains()] : [],
  );
  const gateway = gatewayOf(input.self);
  const dnsServer = `${input.dnsStandby ?? gateway}:${dnsPort}`;
  const dnsAddresses = input.dnsAddress === undefined ? [gateway] : [gateway, input.dnsAddress];
  chains.set("services", {
    rules: [
      "ip daddr 127.0.0.0/8 accept",
      ...dnsAddresses.flatMap((address) =>
        ["udp", "tcp"].map((protocol) => `ip daddr ${address} ${protocol} dport 53 dnat to ${dnsServer}`),
      ),
      `${ownAddresses(input)
        .map((own) => `ip daddr != ${own}`)
        .join(" ")} ip daddr . meta l4proto . th dport vmap @addresses`,
      "ip daddr vmap @whole-addresses",
    ],
  });
  chains.set("own-ports", {
    rules: [
      "ip daddr 127.0.0.0/8 accept",
      "ip daddr . meta l4proto . th dport vmap @addresses",
      "fib daddr type local meta l4proto . th dport vmap @node-ports",
      ...Array.from(
        input.arrivals?.keys() ?? [],
        (outer) => `ip daddr ${outer} meta l4proto . th dport vmap @node-ports`,
      ),
    ],
  });
  // The first translation wins. Docker's has the priority -100 and takes a port on all local addresses, also on floating ones and on the gateway.
  // So the cluster's addresses come before it, and the ports of the machine's own address after it.
  chains.set("nat-prerouting", { hook: "type nat hook prerouting priority -110", rules: ["goto services"] });
  chains.set("nat-output", { hook: "type nat hook output priority -110", rules: [...visitorRules, "goto services"] });
  chains.set("own-prerouting", { hook: "type nat hook prerouting priority -90", rules: ["goto own-ports"] });
  chains.set("own-output", {
    hook: "type nat hook output priority -90",
    rules: [...visitorRules, "ip daddr . meta l4proto . th dport vmap @loopback", "goto own-ports"],
  });
  // A visitor's packets may go on through a VPN, and many networks drop the ICMP message that would ask for smaller ones.
  if (input.publicAddress !== undefined)
    chains.set("visitor-mss", {
      hook: "type filter hook forward priority -150",
      rules: ["ct status dnat tcp flags syn tcp option maxseg size set rt mtu"],
    });
  // Runs before address translation, when replies to loopback still have the gateway's address.
  chains.set("guard-loopback", {
    hook: "type filter hook prerouting priority -300",
    rules: ["saddr", "daddr"].map((field) => `ip ${field} 127.0.0.0/8 iifname "${bridgeName}" drop`),
  });
  chains.set("nat-postrouting", {
    hook: "type nat hook postrouting priority 100",
    rules: [
      // The bit is cleared, or the enclosing VXLAN packet would be masqueraded as well.
      `meta mark & ${masqueradeBit} != 0 meta mark set meta mark ^ ${masqueradeBit} masquerade fully-random`,
      "ip saddr . ip daddr @hairpins masquerade",
      `ip saddr 127.0.0.0/8 oifname "${bridgeName}" masquerade`,
      `ip saddr ${range} ip daddr != ${range} ip daddr != 224.0.0.0/4 masquerade fully-random`,
    ],
  });
  return chains;
}

/**
 * Filters for the flows that must be forgotten: those to removed backends, and those that began before their frontend existed. A client that keeps
 * sending would otherwise keep its old destination for ever.
 */
export function staleFlows(before: Rules["flows"], after: Rules["flows"]): readonly string[] {
  const removed = [...before].flatMap(([frontend, backends]) =>
    backends
      .filter((backend) => after.get(frontend)?.includes(backend) !== true)
      .map((backend) => `${frontend} ${backend}`),
  );
  return [...removed, ...[...after.keys()].filter((frontend) => !before.has(frontend))];
}
