import { conditionOf } from "../../helpers/conditions.ts";
import { containerStatusOf } from "../../helpers/pods.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container, ContainerPort } from "../../types/container.ts";
import type { Quantity } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";

/** The node resources that a pod occupies. */
export interface Demand {
  /** Requests by resource name. */
  readonly resources: ReadonlyMap<string, number>;
  /** Ports of the node that only one pod can have, as `TCP/0.0.0.0/80`. */
  readonly hostPorts: readonly string[];
}

function amountsOf(quantities: Readonly<Record<string, Quantity>> | undefined): Map<string, number> {
  return new Map(Object.entries(quantities ?? {}).map(([name, quantity]) => [name, parseQuantity(quantity) ?? 0]));
}

function requestsOf({ resources = {} }: Container): Map<string, number> {
  return amountsOf({ ...resources.limits, ...resources.requests });
}

function add(total: Map<string, number>, requests: ReadonlyMap<string, number>): void {
  for (const [name, value] of requests) total.set(name, (total.get(name) ?? 0) + value);
}

function raise(total: Map<string, number>, requests: ReadonlyMap<string, number>): void {
  for (const [name, value] of requests) total.set(name, Math.max(total.get(name) ?? 0, value));
}

function hostPortText({ protocol = "TCP", hostIP, hostPort }: ContainerPort): string {
  return `${protocol}/${hostIP === undefined || hostIP === "" ? "0.0.0.0" : hostIP}/${hostPort}`;
}

const known = new WeakMap<object, Demand>();

function remembered(key: object, compute: () => Demand): Demand {
  const demand = known.get(key) ?? compute();
  known.set(key, demand);
  return demand;
}

/** The effective requests: regular containers and sidecars add up, while init containers run one at a time. */
export function demandOf({ spec }: Pick<Pod, "spec">): Demand {
  return remembered(spec, () => sumOf(spec, requestsOf));
}

/** What a bound pod occupies. During a resize that is the larger of its old and new size, unless the node can never grant the new one. */
export function occupancyOf(pod: Pod): Demand {
  if (pod.status?.containerStatuses === undefined) return demandOf(pod);
  return remembered(pod, () => {
    const isInfeasible = conditionOf(pod.status?.conditions, "PodResizePending")?.reason === "Infeasible";
    return sumOf(pod.spec, (container) => {
      const { allocatedResources, resources } = containerStatusOf(pod, container.name) ?? {};
      const requests = amountsOf(allocatedResources);
      raise(requests, amountsOf(resources?.requests));
      if (!isInfeasible || resources === undefined) raise(requests, requestsOf(container));
      return requests;
    });
  });
}

/** True if two versions of a pod occupy the same resources. */
export function isSameDemand(one: Pod, other: Pod): boolean {
  const before = occupancyOf(one).resources;
  const after = occupancyOf(other).resources;
  return before.size === after.size && before.entries().every(([name, amount]) => after.get(name) === amount);
}

/** True if `amount` is more than `limit`, apart from the error of adding fractions such as 0.1 and 0.2. */
export function exceeds(amount: number, limit: number): boolean {
  return amount > limit * (1 + 1e-13);
}

export function priorityOf({ spec }: Pod): number {
  return spec.priority ?? 0;
}

function sumOf(spec: Pod["spec"], requestsOfContainer: (container: Container) => ReadonlyMap<string, number>): Demand {
  const { containers, initContainers = [], overhead = {} } = spec;
  const running = new Map<string, number>();
  const highest = new Map<string, number>();
  for (const container of initContainers) {
    const requests = requestsOfContainer(container);
    if (container.restartPolicy === "Always") add(running, requests);
    const now = new Map(running);
    if (container.restartPolicy !== "Always") add(now, requests);
    raise(highest, now);
  }
  for (const container of containers) add(running, requestsOfContainer(container));
  raise(highest, running);
  add(highest, amountsOf(overhead));
  const ports = [...containers, ...initContainers].flatMap((container) => container.ports ?? []);
  return {
    resources: highest.set("pods", 1),
    hostPorts: ports.filter(({ hostPort = 0 }) => hostPort > 0).map(hostPortText),
  };
}

/** True if two host ports exclude each other: the same port on the same address, or on any. */
export function doPortsClash(one: string, other: string): boolean {
  const [protocol, address, port] = one.split("/");
  const [otherProtocol, otherAddress, otherPort] = other.split("/");
  if (protocol !== otherProtocol || port !== otherPort) return false;
  return address === otherAddress || address === "0.0.0.0" || otherAddress === "0.0.0.0";
}
