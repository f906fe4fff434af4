import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container, ContainerPort } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";

/** The node resources that a pod occupies. */
export interface Demand {
  /** Requests by resource name. */
  readonly resources: ReadonlyMap<string, number>;
  /** Ports of the node that only one pod can have, as `TCP/0.0.0.0/80`. */
  readonly hostPorts: readonly string[];
}

function requestsOf({ resources = {} }: Container): ReadonlyMap<string, number> {
  const all = { ...resources.limits, ...resources.requests };
  return new Map(Object.entries(all).map(([name, quantity]) => [name, parseQuantity(quantity) ?? 0]));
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

/** The effective requests: regular containers and sidecars add up, while init containers run one at a time. */
export function demandOf({ spec }: Pick<Pod, "spec">): Demand {
  const before = known.get(spec);
  if (before !== undefined) return before;
  const { containers, initContainers = [], overhead = {} } = spec;
  const running = new Map<string, number>();
  const highest = new Map<string, number>();
  for (const container of initContainers) {
    const requests = requestsOf(container);
    if (container.restartPolicy === "Always") add(running, requests);
    const now = new Map(running);
    if (container.restartPolicy !== "Always") add(now, requests);
    raise(highest, now);
  }
  for (const container of containers) add(running, requestsOf(container));
  raise(highest, running);
  add(highest, new Map(Object.entries(overhead).map(([name, quantity]) => [name, parseQuantity(quantity) ?? 0])));
  const ports = [...containers, ...initContainers].flatMap((container) => container.ports ?? []);
  const demand: Demand = {
    resources: highest.set("pods", 1),
    hostPorts: ports.filter(({ hostPort = 0 }) => hostPort > 0).map(hostPortText),
  };
  known.set(spec, demand);
  return demand;
}

/** True if two host ports exclude each other: the same port on the same address, or on any. */
export function doPortsClash(one: string, other: string): boolean {
  const [protocol, address, port] = one.split("/");
  const [otherProtocol, otherAddress, otherPort] = other.split("/");
  if (protocol !== otherProtocol || port !== otherPort) return false;
  return address === otherAddress || address === "0.0.0.0" || otherAddress === "0.0.0.0";
}
