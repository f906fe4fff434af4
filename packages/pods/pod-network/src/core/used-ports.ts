/** Decides which ports of a node stay with the programs that listen on them, although a Service asks for them. */
import { text } from "./fields.ts";
import { type Cidr, contains } from "./ipv4.ts";
import type { Listener } from "./listener.ts";
import { modeAnnotation } from "./nodes.ts";
import { aliasesOf, type Arrivals } from "./own-addresses.ts";
import type { NetworkObject, Service, ServicePort } from "./services.ts";

/** On a Node: the ports that programs use, separated by spaces, such as `192.0.2.7:22/tcp`. The Service controller reads it. */
export const usedPortsAnnotation = "revoada.dev/used-ports";
/** Marks a used port that is no conflict, because its listener is an endpoint of the Service that asks for it. */
const directMark = "=";

/**
 * The ports of system services below this one are reported in advance, so that a load balancer is not announced on them even briefly. Others come and
 * go with clients and pods, and are reported once a Service asks for them.
 */
const firstTransientPort = 20_000;
const maxUnwantedPorts = 256;
const firstOrdinaryUid = 1_000;

export interface PortFacts {
  readonly listeners: readonly Listener[];
  readonly services: readonly Service[];
  /** The address of the node, and of the programs on its host. */
  readonly address: string;
  /** Where the node serves load balancers, if not at `address`. */
  readonly publicAddress?: string | undefined;
  readonly arrivals?: Arrivals | undefined;
  readonly localAddresses: readonly string[];
  readonly range: Cidr;
  /** The result `forwarded` of the previous review. */
  readonly forwarded: ReadonlySet<string>;
}

interface Claim {
  readonly service: Service;
  readonly port: ServicePort;
}

const keyOf = (address: string, protocol: string, port: number): string => `${address}:${port}/${protocol}`;

/** What Services ask for, by key. A node port has the empty address. */
function claimsOf({ services, address: internal, publicAddress: own = internal }: PortFacts): Map<string, Claim[]> {
  const claims = new Map<string, Claim[]>();
  const add = (key: string, claim: Claim): void => void claims.set(key, [...(claims.get(key) ?? []), claim]);
  for (const service of services) {
    const addresses = [...service.externalIps, ...service.loadBalancerIps, ...(service.isLoadBalancer ? [own] : [])];
    for (const port of service.ports) {
      for (const address of new Set(addresses)) add(keyOf(address, port.protocol, port.port), { service, port });
      if (port.nodePort !== undefined) add(keyOf("", port.protocol, port.nodePort), { service, port });
    }
  }
  return claims;
}

/**
 * A Service may front the program that listens on its port. But anybody who can select a pod on the host can name any port as its target, so a port
 * of root is not forwarded, nor one whose traffic could end elsewhere than on the same port of a node. Clients then reach the listener directly.
 */
function standingOf(listener: Listener, { service, port }: Claim, facts: PortFacts): "forward" | "direct" | "used" {
  const target = listener.target ?? { address: facts.address, port: listener.port };
  const hasPort = ({ ports }: Service["endpoints"][number]): boolean => ports.get(port.name) === target.port;
  if (!service.endpoints.some((one) => one.address === target.address && hasPort(one))) return "used";
  if (listener.target !== undefined) return "forward";
  const staysOnHosts = service.endpoints.every((one) => hasPort(one) && !contains(facts.range, one.address));
  if (listener.uid !== 0 && staysOnHosts) return "forward";
  return service.sourceRanges === undefined ? "direct" : "used";
}

/** The addresses at which clients reach a listener. */
export function addressesOf(
  { address }: Listener,
  facts: Pick<PortFacts, "localAddresses" | "arrivals">,
): readonly string[] {
  return address === "" ? facts.localAddresses : [address, ...aliasesOf(address, facts.arrivals)];
}

/** `used`: the entries of {@link usedPortsAnnotation}. `forwarded`: the ports that Services get. */
export function reviewPorts(facts: PortFacts): { readonly used: readonly string[]; readonly forwarded: Set<string> } {
  const claims = claimsOf(facts);
  const forwarded = new Set(claims.keys());
  const used = new Set<string>();
  const unwanted = new Set<string>();
  for (const listener of facts.listeners) {
    const { protocol, port, uid = Infinity } = listener;
    for (const address of addressesOf(listener, facts)) {
      const key = keyOf(address, protocol, port);
      const keys = [key, keyOf("", protocol, port)].filter((one) => claims.has(one));
      const isMain = address === (facts.publicAddress ?? facts.address);
      if (keys.length === 0 && isMain && port < firstTransientPort && uid < firstOrdinaryUid) unwanted.add(key);
      // Otherwise any local user could take a Service's traffic by listening. System services, which may be restarting, always get their port.
      const contested = keys.filter((one) => uid < firstOrdinaryUid || !facts.forwarded.has(one));
      const standings = contested
        .flatMap((one) => claims.get(one) ?? [])
        .map((one) => standingOf(listener, one, facts));
      if (standings.every((standing) => standing === "forward")) continue;
      for (const one of contested) forwarded.delete(one);
      // A node port is withheld on all addresses at once, so one of them stands for the others.
      if (isMain || listener.address !== "" || claims.has(key))
        used.add(standings.includes("used") ? key : `${directMark}${key}`);
    }
  }
  return { used: [...used, ...[...unwanted].toSorted().slice(0, maxUnwantedPorts)].toSorted(), forwarded };
}

/** The used ports that a node of the pod network has reported. */
export function usedPortsOf(node: NetworkObject | undefined): readonly string[] {
  const annotation = (name: string): string => text(node?.value, "metadata", "annotations", name);
  return annotation(modeAnnotation) === "" ? [] : (annotation(usedPortsAnnotation).match(/\S+/g) ?? []);
}

/** The keys of the frontends that a node does not forward: its own used ports, and those of other nodes at their addresses. */
export function withheldFrontends(own: readonly string[], others: readonly string[]): ReadonlySet<string> {
  const keys = (entry: string, isOwn: boolean): readonly string[] => {
    const [, address, port, protocol] = /^=?([\d.]+):(\d+)\/(\w+)$/.exec(entry) ?? [];
    if (address === undefined) return [];
    return [`${address} . ${protocol} . ${port}`, ...(isOwn ? [`${protocol} . ${port}`] : [])];
  };
  return new Set([...own.flatMap((entry) => keys(entry, true)), ...others.flatMap((entry) => keys(entry, false))]);
}
