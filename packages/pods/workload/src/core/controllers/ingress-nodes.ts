/** Chooses the nodes at whose own addresses a load balancer is served. */
import { entrancesOf, forwardsElsewhereAnnotation, isRouter } from "../../contract/visitor-addresses.ts";
import type { Node } from "../../types/core.ts";
import type { Service } from "../../types/service.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { nameKey, slicesByService } from "../engine/lookups.ts";

export interface IngressNodes {
  readonly nodes: readonly Node[];
  /** Why there is none, if the nodes' public addresses are the cause. */
  readonly problem?: string;
}

function namesOf(nodes: readonly Node[]): string {
  return nodes
    .map(({ metadata }) => metadata.name)
    .toSorted()
    .slice(0, 3)
    .join(", ");
}

function nodesWithPods({ metadata }: Service, { index }: ClusterView): ReadonlySet<string | undefined> {
  const endpoints = index
    .find(slicesByService, nameKey(metadata.namespace, metadata.name))
    .flatMap(({ object }) => object.endpoints ?? []);
  // A Service may publish a pod that fails its probe. It is then ready, but not serving.
  const forwarded = endpoints.filter(({ conditions }) => conditions?.ready === true || conditions?.serving !== false);
  return new Set(forwarded.map(({ nodeName }) => nodeName));
}

/** Those of the live `routers` that visitors reach. With the policy `Local`, only nodes that run one of the Service's pods qualify. */
export function ingressNodes(service: Service, routers: readonly Node[], view: ClusterView): IngressNodes {
  const all = Array.from(view.index.ofKind<Node>("Node"), ({ object }) => object).filter(isRouter);
  const entrances = entrancesOf(all, (name) => view.members.get(name)?.record?.limitedTo !== undefined);
  const isLive = new Set(routers);
  const live = entrances.filter((node) => isLive.has(node));
  if (entrances.length === 0) return { nodes: [], problem: "no node takes visitors: give one a --public-address" };
  if (live.length === 0 && routers.length > 0)
    return { nodes: [], problem: `visitors come in at ${namesOf(entrances)}, and no such node answers` };
  const serving = nodesWithPods(service, view);
  // Without any pod the Service keeps its addresses, and with them its ports.
  if (service.spec?.externalTrafficPolicy !== "Local" || serving.size === 0) return { nodes: live };
  const nodes = live.filter(({ metadata }) => serving.has(metadata.name));
  if (nodes.length > 0 || !routers.some(({ metadata }) => serving.has(metadata.name))) return { nodes };
  if (service.metadata.annotations?.[forwardsElsewhereAnnotation] === "true") return { nodes: live };
  const remedy = "run one there, or set externalTrafficPolicy to Cluster";
  return { nodes, problem: `visitors come in at ${namesOf(live)}, where the Service has no pod: ${remedy}` };
}
