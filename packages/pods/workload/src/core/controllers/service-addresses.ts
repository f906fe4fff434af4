import type { ResourceRef } from "@revoada/fabric";
import { formatIpv4, ipv4Number } from "@revoada/utils";
import { addressPoolRef, readAddressPool } from "../../contract/address-pool.ts";
import { nodePortBlock, nodePortRange } from "../../contract/node-ports.ts";
import {
  externalAddressOf,
  internalAddressOf,
  isRouter,
  noEntranceCondition,
  visitorAddressOf,
} from "../../contract/visitor-addresses.ts";
import { withServiceDefaults } from "../../defaults/service.ts";
import { hash32, isSame } from "../../helpers/canonical.ts";
import { withCondition } from "../../helpers/conditions.ts";
import { refOf, refText } from "../../helpers/objects.ts";
import { timestamp } from "../../helpers/time.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Service, ServicePort } from "../../types/service.ts";
import { type ClusterView, standingOf } from "../engine/cluster-view.ts";
import {
  addressesByService,
  conflictingLoadBalancers,
  exposedServices,
  type IpAddress,
  loadBalancers,
  loadBalancersByPort,
  nameKey,
  serviceLabel,
  servicesByNodePort,
} from "../engine/lookups.ts";
import { type IndexChange, type Indexed, kindKey, usable } from "../engine/object-index.ts";
import type { Controller, Task } from "../engine/tasks.ts";
import { ingressNodes } from "./ingress-nodes.ts";
import {
  addressCondition,
  conflictCondition,
  hasIngress,
  ingressOf,
  isLoadBalancer,
  portsOf,
} from "./load-balancer.ts";
import { newIdentity, Plan } from "./plan.ts";
import { assignAddress, type Assignment, prospectOf, withoutHolder } from "./pool-addresses.ts";
import {
  exposureConflicts,
  isExposed,
  loadBalancerConflicts,
  usedPortsAnnotation,
  usedPortsCondition,
} from "./used-ports.ts";

const group = "networking.k8s.io";
const defaultRange = "10.96.0.0/16";
/** The start of the range is left to Services that choose their address, such as the API's. */
const staticAddresses = 16;

interface ServiceCidr extends KubernetesObject {
  readonly spec?: { readonly cidrs?: readonly string[] };
}

/** Starts at a hash of `seed`, so that a Service that is applied again gets the same number. */
function firstFree(
  seed: string,
  { first, count }: typeof nodePortRange,
  isTaken: (number: number) => boolean,
): number | undefined {
  const start = hash32(seed);
  for (let step = 0; step < count; step += 1) {
    const candidate = first + ((start + step) % count);
    if (!isTaken(candidate)) return candidate;
  }
  return undefined;
}

function freeAddress(ref: ResourceRef, { index }: ClusterView): string | undefined {
  const range = index.usable<ServiceCidr>({ group, kind: "ServiceCIDR", name: "kubernetes" });
  const [base = "", bits] = (range?.spec?.cidrs?.[0] ?? defaultRange).split("/");
  const size = 2 ** (32 - Number(bits));
  const skipped = Math.min(staticAddresses, size / 2);
  const first = ipv4Number(base) + skipped;
  const isTaken = (number: number): boolean =>
    index.get({ group, kind: "IPAddress", name: formatIpv4(number) }) !== undefined;
  const found = firstFree(refText(ref), { first, count: size - skipped - 1 }, isTaken);
  return found === undefined ? undefined : formatIpv4(found);
}

function reservationsOf({ name, namespace = "default" }: ResourceRef, { index }: ClusterView): readonly IpAddress[] {
  return index.find(addressesByService, nameKey(namespace, name)).map(({ object }) => object);
}

function warn(service: Service, reason: string, message: string, plan: Plan): void {
  plan.event({ about: service, type: "Warning", reason, message, component: "service-controller" });
}

function withClusterIp(service: Service, reserved: readonly IpAddress[], view: ClusterView, plan: Plan): Service {
  const { type, clusterIP: given = "" } = service.spec ?? {};
  if (type === "ExternalName" || !/^[\d.]*$/.test(given)) return service;
  const clusterIP = given || (reserved[0]?.metadata.name ?? freeAddress(refOf(service), view));
  if (clusterIP === undefined) {
    warn(service, "ClusterIPNotAllocated", "the Service range is full", plan);
    return service;
  }
  const holder = view.index.get({ group, kind: "IPAddress", name: clusterIP })?.object;
  const { name, namespace = "default" } = service.metadata;
  if (holder === undefined) {
    const metadata = { name: clusterIP, ...newIdentity(plan.moment) };
    const spec = { parentRef: { group: "", resource: "services", namespace, name } };
    plan.put({ apiVersion: `${group}/v1`, kind: "IPAddress", metadata, spec } as IpAddress);
  } else if (!reserved.includes(holder)) {
    warn(service, "ClusterIPAlreadyAllocated", `cluster IP ${clusterIP} belongs to another Service`, plan);
  }
  if (given !== "") return service;
  const family = { ipFamilies: ["IPv4"], ipFamilyPolicy: "SingleStack" };
  return withServiceDefaults({ ...service, spec: { ...family, ...service.spec, clusterIP, clusterIPs: [clusterIP] } });
}

function withNodePorts(service: Service, view: ClusterView, plan: Plan): Service {
  const { type, ports = [], allocateLoadBalancerNodePorts = true } = service.spec ?? {};
  const hasNodePorts = type === "NodePort" || (type === "LoadBalancer" && allocateLoadBalancerNodePorts);
  if (!hasNodePorts || ports.every(({ nodePort = 0 }) => nodePort !== 0)) return service;
  const own = new Set(ports.map(({ nodePort }) => nodePort));
  const isTaken = (port: number): boolean =>
    own.has(port) || view.index.find(servicesByNodePort, String(port)).length > 0;
  const assign = (port: ServicePort): ServicePort => {
    const nodePort = port.nodePort || firstFree(`${refText(refOf(service))}:${port.port}`, nodePortRange, isTaken);
    if (nodePort === undefined) warn(service, "PortNotAllocated", "the node port range is full", plan);
    else if (nodePort !== port.nodePort) plan.put(nodePortBlock(nodePort));
    own.add(nodePort);
    return nodePort === undefined ? port : { ...port, nodePort };
  };
  return { ...service, spec: { ...service.spec, ports: ports.map(assign) } };
}

/** All load balancers share the nodes' addresses, so a port stays with the Service that has it. */
function portConflict(service: Service, view: ClusterView): string | undefined {
  const own = view.index.get(refOf(service));
  for (const port of portsOf(service)) {
    const other = view.index.find(loadBalancersByPort, port).find((item) => item !== own)?.object;
    if (other !== undefined)
      return `port ${port} of the nodes is used by Service ${other.metadata.namespace}/${other.metadata.name}`;
  }
  return undefined;
}

/** The live nodes that forward Services in the kernel. */
function routersOf(view: ClusterView, wallMs: number): readonly Node[] | undefined {
  const routers = [...view.index.ofKind<Node>("Node")].map(({ object }) => object).filter(isRouter);
  if (routers.length === 0) return undefined;
  return routers.filter(({ metadata }) => ["alive", "restarting"].includes(standingOf(view, metadata.name, wallMs)));
}

/** Sets a condition, or removes it without a message. `kubectl describe` shows no conditions of Services, so a new message is an event too. */
function withConflict(service: Service, type: string, message: string | undefined, plan: Plan): Service {
  const before = service.status?.conditions ?? [];
  if (before.find((one) => one.type === type)?.message === message) return service;
  const reason = type === noEntranceCondition ? type : "PortInUse";
  if (message !== undefined) warn(service, reason, message, plan);
  const conditions =
    message === undefined
      ? before.filter((one) => one.type !== type)
      : withCondition(before, { type, status: "True", reason, message }, timestamp(plan.moment.wallMs));
  return { ...service, status: { ...service.status, conditions } };
}

/** A new load balancer waits for all its nodes. One that is in service loses only the nodes where a program has taken a port. */
function withIngress(service: Service, routers: readonly Node[], view: ClusterView, plan: Plan): Service {
  const { nodes, problem } = ingressNodes(service, routers, view);
  const shared = portConflict(service, view);
  const used = loadBalancerConflicts(service, nodes);
  const isPending = shared !== undefined || (used.message !== undefined && !hasIngress(service));
  const addresses = nodes.flatMap((node) => (isPending || used.nodes.has(node) ? [] : (visitorAddressOf(node) ?? [])));
  const ingress = [...new Set(addresses)].toSorted().map((ip) => ({ ip, ipMode: "VIP" }));
  const status = { loadBalancer: { ingress }, conditions: service.status?.conditions ?? [] };
  const explained = withConflict({ ...service, status }, noEntranceCondition, problem, plan);
  return withConflict(explained, conflictCondition, shared ?? used.message, plan);
}

/** Records an address of the pool, or why there is none. Either replaces an earlier one. */
function withAssignment(service: Service, assignment: Assignment | undefined, plan: Plan): Service {
  const before = service.status?.conditions ?? [];
  const known = before.find(({ type }) => type === addressCondition);
  const status = { ...service.status, ...(known?.status === "True" ? { loadBalancer: {} } : {}) };
  if (assignment === undefined)
    return known ? { ...service, status: { ...status, conditions: before.filter((one) => one !== known) } } : service;
  const { address: ip, reason, message } = assignment;
  if (known?.message !== message)
    plan.event({ about: service, type: ip ? "Normal" : "Warning", reason, message, component: "service-controller" });
  const condition = { type: addressCondition, status: ip ? "True" : "False", reason, message } as const;
  const conditions = withCondition(before, condition, timestamp(plan.moment.wallMs));
  const assigned = ip === undefined ? {} : { loadBalancer: { ingress: [{ ip, ipMode: "VIP" }] } };
  return { ...service, status: { ...status, ...assigned, conditions } };
}

/** Leaves whatever another controller has written. */
function withoutNodeAddresses(service: Service, { index }: ClusterView): Service {
  const own = new Set(
    [...index.ofKind<Node>("Node")].flatMap(({ object }) => [internalAddressOf(object), externalAddressOf(object)]),
  );
  const isOwn = hasIngress(service) && ingressOf(service).every((ip) => own.has(ip));
  return isOwn ? { ...service, status: { ...service.status, loadBalancer: {} } } : service;
}

function withLoadBalancer(
  service: Service,
  routers: readonly Node[] | undefined,
  view: ClusterView,
  plan: Plan,
): Service {
  const unexplained = (): Service => withConflict(service, noEntranceCondition, undefined, plan);
  if (!isLoadBalancer(service)) return withAssignment(unexplained(), undefined, plan);
  const pool = readAddressPool(view.index.get(addressPoolRef)?.object);
  const atNodes = (why: Assignment | undefined): Service => {
    const plain = withAssignment(service, why, plan);
    return routers === undefined ? plain : withIngress(plain, routers, view, plan);
  };
  if (pool.loadBalancer && pool.addresses.length === 0) {
    const message = "loadBalancerIP needs a pool of floating addresses: see revoada address set";
    return atNodes(service.spec?.loadBalancerIP ? { reason: "NoPool", message } : undefined);
  }
  const assignment = pool.loadBalancer ? assignAddress(service, pool, view) : undefined;
  const address = assignment?.address;
  const prospect = address === undefined ? undefined : prospectOf(address, service, view);
  if (prospect === "undecided") return service;
  if (address !== undefined && prospect === "no-holder") return atNodes(withoutHolder(address));
  const cleared = withoutNodeAddresses(withConflict(unexplained(), conflictCondition, undefined, plan), view);
  return withAssignment(cleared, assignment, plan);
}

function withExposure(service: Service, view: ClusterView, plan: Plan): Service {
  const routers = isExposed(service) ? routersOf(view, plan.moment.wallMs) : undefined;
  const served = withLoadBalancer(service, routers, view, plan);
  return withConflict(served, usedPortsCondition, routers && exposureConflicts(service, routers), plan);
}

/** Assigns cluster IPs and node ports to Services that were stored without the Kubernetes API, and addresses to load balancers. */
export const serviceAddresses: Controller = {
  name: "service-addresses",
  rank: 2,
  reconcile(view, ref, moment) {
    const item = view.index.get(ref);
    if (item?.ignored !== undefined) return undefined;
    const plan = new Plan(moment);
    const reserved = reservationsOf(ref, view);
    let service: Service | undefined = item?.object;
    if (service !== undefined && (service.spec?.ports ?? []).length > 0) {
      service = withExposure(withNodePorts(withClusterIp(service, reserved, view, plan), view, plan), view, plan);
      if (!isSame(service, item?.object)) plan.put(service);
    }
    for (const address of reserved) if (address.metadata.name !== service?.spec?.clusterIP) plan.drop(address);
    return plan;
  },
};

function affectedServices({ before, after }: IndexChange, { index }: ClusterView): readonly Indexed[] {
  const item = after ?? before;
  switch (kindKey(item.ref)) {
    case "/Service": {
      const mayFreePorts = usable<Service>([before, after]).some(({ object }) => hasIngress(object));
      return [item, ...(mayFreePorts ? index.find(conflictingLoadBalancers) : [])];
    }
    case kindKey(addressPoolRef):
      return index.find(loadBalancers);
    case "/Node": {
      const [was, is] = [before, after].map((one) => one?.object.metadata.annotations?.[usedPortsAnnotation]);
      return index.find(was === is ? loadBalancers : exposedServices);
    }
    case "discovery.k8s.io/EndpointSlice":
      return usable([before, after])
        .map(({ ref, object }) => ({
          namespace: ref.namespace ?? "",
          name: object.metadata.labels?.[serviceLabel] ?? "",
        }))
        .flatMap((named) => usable<Service>([index.get({ kind: "Service", ...named })]))
        .filter(({ object }) => isLoadBalancer(object));
    default:
      return [];
  }
}

/** The load balancers, if the addresses that the members could hold have changed. */
export function offerTasks(before: ClusterView["members"], { members, index }: ClusterView): readonly Task[] {
  const textOf = (all: ClusterView["members"]): string =>
    [...all.values()].map(({ isAlive, addressOffer }) => `${isAlive} ${addressOffer}`).join();
  if (index.get(addressPoolRef) === undefined || textOf(before) === textOf(members)) return [];
  return index.find(loadBalancers).map(({ ref }) => ({ controller: serviceAddresses.name, ref }));
}

/** The Services whose addresses may be affected by a change. */
export function serviceTasks(change: IndexChange, view: ClusterView): readonly Task[] {
  return affectedServices(change, view).map(({ ref }) => ({ controller: serviceAddresses.name, ref }));
}
