/** Fits the address pool and the Services of a backup to the network that it is restored in. */
import { ipv4Number } from "@revoada/utils";
import {
  type AddressPool,
  type Node,
  presentAddress,
  readAddressPool,
  type Service,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { nameOf, ofKind } from "./kinds.ts";

export const poolKind = "addresses.revoada.dev/AddressPool";
export const serviceRangeKind = "networking.k8s.io/ServiceCIDR";

export function poolObjectIn(objects: readonly KubernetesObject[]): KubernetesObject | undefined {
  return ofKind(objects, poolKind).get("default");
}

export function serviceRangeIn(objects: readonly KubernetesObject[]): string | undefined {
  const range = ofKind<KubernetesObject & { spec?: { cidrs?: string[] } }>(objects, serviceRangeKind).get("kubernetes");
  return range?.spec?.cidrs?.[0];
}

/** False without a range, and for `None`. */
export function isOutside(address: string | undefined, range: string | undefined): boolean {
  if (range === undefined || address === undefined || !/^[\d.]+$/.test(address)) return false;
  const [base = "", bits] = range.split("/");
  const size = 2 ** (32 - Number(bits));
  return Math.floor(ipv4Number(address) / size) !== Math.floor(ipv4Number(base) / size);
}

/** A cluster keeps its pool. One without gets the saved pool, if that fits its network. */
export function choosePool(
  saved: readonly KubernetesObject[],
  present: readonly KubernetesObject[],
  isOnLink: (address: string) => boolean,
): { readonly object: KubernetesObject | undefined; readonly notes: readonly string[] } {
  const savedObject = poolObjectIn(saved);
  const ownObject = poolObjectIn(present);
  const before = readAddressPool(savedObject);
  const own = readAddressPool(ownObject);
  if (savedObject === undefined || (before.addresses.length === 0 && ownObject !== undefined))
    return { object: ownObject, notes: [] };
  const ranges = before.ranges.join(", ");
  const hasApiMoved = before.apiAddress !== undefined && before.apiAddress !== own.apiAddress;
  const aboutApi = hasApiMoved ? [`the APIs are no longer at ${before.apiAddress}; run: revoada kubeconfig`] : [];
  if (own.addresses.length > 0) {
    const stays = `the address pool stays ${own.ranges.join(", ")}, not ${ranges}; see revoada address list`;
    return { object: ownObject, notes: ranges === own.ranges.join(", ") ? aboutApi : [stays, ...aboutApi] };
  }
  const ofNodes = [...ofKind<Node>(present, "Node").values()].flatMap(({ status }) => status?.addresses ?? []);
  const isTaken = ofNodes.some(({ address }) => before.addresses.includes(address));
  if (isTaken || !before.addresses.every(isOnLink)) {
    const why = isTaken ? "has the address of a node" : "is outside this node's subnets";
    const note = `not restored: the address pool ${ranges}, which ${why}; run: revoada address set --pool FIRST-LAST`;
    return { object: ownObject, notes: [note, ...aboutApi] };
  }
  const isWitnessLost = own.witness === "auto" && /^\d/.test(before.witness) && !isOnLink(before.witness);
  const spec = {
    ranges: before.ranges,
    addresses: before.addresses,
    api: before.api,
    witness: own.witness !== "auto" || isWitnessLost ? own.witness : before.witness,
    loadBalancer: own.loadBalancer && before.loadBalancer,
    ...(before.moved && { moved: before.moved }),
  };
  const note = `not restored: the witness ${before.witness}, which is outside this node's subnets`;
  return { object: { ...savedObject, spec } as KubernetesObject, notes: isWitnessLost ? [note] : [] };
}

function ingressOf({ status }: Service): readonly string[] {
  const { ingress } = (status?.loadBalancer ?? {}) as { readonly ingress?: readonly { readonly ip?: string }[] };
  return (ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

/** The Service controller gives it another. */
export function withoutClusterIp(service: Service): Service {
  const { clusterIP: _one, clusterIPs: _all, ...spec } = service.spec ?? {};
  return { ...service, spec };
}

/** A load balancer keeps the address at which visitors find it now, and takes none from another. */
export function withPresentIngress(service: Service, present: ReadonlyMap<string, Service>): Service {
  if (service.spec?.type !== "LoadBalancer") return service;
  const own = present.get(nameOf(service));
  if (own?.status !== undefined && ingressOf(own).length > 0) return { ...service, status: own.status };
  const isTaken = [...present.values()].flatMap(ingressOf).some((ip) => ingressOf(service).includes(ip));
  return isTaken ? { ...service, status: { loadBalancer: {} } } : service;
}

/** Names the addresses that a Service asks for and that this network lacks. */
export function addressNotes(
  service: Service,
  pool: AddressPool,
  isOnLink: (address: string) => boolean,
): readonly string[] {
  const { type, loadBalancerIP, loadBalancerClass, externalIPs } = service.spec ?? {};
  const { name, namespace = "default" } = service.metadata;
  const usesPool = type === "LoadBalancer" && loadBalancerClass === undefined && pool.loadBalancer;
  const isServed = (ip: string): boolean =>
    usesPool ? pool.addresses.includes(presentAddress(pool, ip)) : isOnLink(ip);
  const lacking = (externalIPs ?? []).filter((ip) => !isOnLink(ip));
  if (loadBalancerIP && !isServed(loadBalancerIP)) lacking.push(loadBalancerIP);
  return lacking.map(
    (ip) =>
      `Service ${namespace}/${name} asks for ${ip}, which this cluster does not have; run: kubectl edit service ${name} -n ${namespace}`,
  );
}
