/**
 * Processes and `hostNetwork` pods have their node's address. Under `wireguard`, connections to those behind a Service take the tunnel too. They are told
 * apart by address and port, so the daemons' own traffic never depends on a link that is configured through it.
 */
import { type Cidr, contains } from "./ipv4.ts";
import { bridgeName, type Chain } from "./nft-table.ts";
import type { NetworkNode } from "./nodes.ts";
import type { Service } from "./services.ts";
import { wireGuardName, wireGuardPort } from "./wireguard.ts";

/** A bit of the marks of packets and connections that kube-proxy, CNI's portmap, Tailscale and wg-quick do not use. */
export const tunnelBit = "0x10000000";
/** On the TCP connections that pods have opened under these rules. */
const podBit = "0x20000000";
const bothBits = "0x30000000";

/** The endpoints at the addresses of other nodes. */
export interface HostEndpoints {
  /** As elements of the set `host-endpoints`. */
  readonly keys: readonly string[];
  /** The names of the peers whose own address the tunnel carries. */
  readonly hosts: readonly string[];
}

interface HostContext {
  readonly range: Cidr;
  /** The `address:port` of the daemons. */
  readonly reserved: readonly string[];
}

export function hostEndpointsOf(
  services: readonly Service[],
  peers: readonly NetworkNode[],
  { range, reserved }: HostContext,
): HostEndpoints {
  // A node states its address itself, and must not draw the traffic of pods with it.
  const addresses = new Map(peers.filter((one) => !contains(range, one.address)).map((one) => [one.name, one.address]));
  const ofDaemons = new Set([...reserved, ...peers.map(({ address }) => `${address}:${wireGuardPort}`)]);
  const keys = new Set<string>();
  const used = new Set<string>();
  for (const service of services)
    for (const { node, address, ports } of service.endpoints) {
      if (addresses.get(node) !== address) continue;
      for (const { name, protocol } of service.ports) {
        const port = ports.get(name);
        if (port === undefined || ofDaemons.has(`${address}:${port}`)) continue;
        keys.add(`${address} . ${protocol} . ${port}`);
        used.add(node);
      }
    }
  // Of two nodes that claim one address, neither gets its packets.
  const claims = Map.groupBy(used, (name) => addresses.get(name));
  const hosts = [...claims.values()].filter((names) => names.length === 1).flat();
  return { keys: [...keys], hosts: hosts.toSorted() };
}

/** True if a Service leads UDP to a program at the node's own address. */
export function hasUdpEndpoint(services: readonly Service[], { name, address }: NetworkNode): boolean {
  return services.some(
    ({ ports, endpoints }) =>
      ports.some(({ protocol }) => protocol === "udp") &&
      endpoints.some((one) => one.node === name && one.address === address),
  );
}

/** A connection keeps its way when its endpoint leaves the set, so that it can drain. */
export function hostEndpointChains(): readonly (readonly [string, Chain])[] {
  const isTunnelled = `ct direction original ct mark & ${tunnelBit} != 0`;
  const rules = [
    `ct state new ip daddr . meta l4proto . th dport @host-endpoints ct mark set ct mark | ${tunnelBit}`,
    `${isTunnelled} meta mark set meta mark | ${tunnelBit}`,
  ];
  return Object.entries({
    // After the addresses of Services are translated.
    "hosts-prerouting": { hook: "type filter hook prerouting priority -80", rules },
    "hosts-output": { hook: "type route hook output priority -80", rules },
    // A proxy can learn of an endpoint before its node does, and would keep sending visitors through that unencrypted connection.
    "hosts-forward": {
      hook: "type filter hook forward priority -140",
      rules: [
        `iifname "${bridgeName}" meta l4proto tcp ct state new ct mark set ct mark | ${podBit}`,
        `meta l4proto tcp ct direction original ct mark & ${bothBits} == ${podBit} ip daddr . meta l4proto . th dport @host-endpoints reject with tcp reset`,
      ],
    },
    "hosts-out": {
      hook: "type filter hook postrouting priority 200",
      rules: [`${isTunnelled} oifname != "${wireGuardName}" drop`],
    },
  });
}
