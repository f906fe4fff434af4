import { contains } from "./ipv4.ts";
import { isTunnelled, type NetworkNode } from "./nodes.ts";
import type { Endpoint, Service } from "./services.ts";

/** There are no routes between a node that must encrypt and one that cannot. */
export function isCompatible(a: NetworkNode, b: NetworkNode): boolean {
  return isTunnelled(a, b) || (a.mode !== "wireguard" && b.mode !== "wireguard");
}

/** Why `self` has no route to the pods of `other`. */
export function whyCutOff(self: NetworkNode, other: NetworkNode): string {
  if (isCompatible(self, other)) return "no WireGuard key that is signed by a member of that name";
  return `--pod-network is ${self.mode === "wireguard" ? "wireguard here, but not there" : "wireguard there, but not here"}`;
}

/** Leaves out the endpoints in the pod ranges of these nodes, so that Services keep answering while a cluster changes its mode. */
export function withoutPodsOf(nodes: readonly NetworkNode[], services: readonly Service[]): readonly Service[] {
  if (nodes.length === 0) return services;
  const ranges = new Map(nodes.map(({ name, pods }) => [name, pods]));
  const isReachable = ({ node, address }: Endpoint): boolean => {
    const range = ranges.get(node);
    return range === undefined || !contains(range, address);
  };
  return services.map((service) =>
    service.endpoints.every(isReachable) ? service : { ...service, endpoints: service.endpoints.filter(isReachable) },
  );
}

/** Like {@link withoutPodsOf}, but a Service keeps them unless another endpoint is ready: the probe may be wrong about its port. */
export function avoidingPodsOf(
  nodes: readonly NetworkNode[],
  services: readonly Service[],
  deadNodes: ReadonlySet<string>,
): readonly Service[] {
  if (nodes.length === 0) return services;
  return withoutPodsOf(nodes, services).map((reduced, at) => {
    const hasOthers = reduced.endpoints.some(({ node, state }) => state === "ready" && !deadNodes.has(node));
    // A client of a headless Service looks for a certain pod.
    return hasOthers && !reduced.isHeadless ? reduced : (services[at] ?? reduced);
  });
}
