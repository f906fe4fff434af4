/** Moves pods away from a node whose pod network keeps failing. */
import { hasLastingNetworkFault, networkTaint } from "../../../contract/network-fault.ts";
import { controllerOf } from "../../../helpers/objects.ts";
import { isPodActive } from "../../../helpers/pods.ts";
import { timeOf } from "../../../helpers/time.ts";
import type { Node, Taint } from "../../../types/core.ts";
import type { Pod } from "../../../types/pod.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import { tolerates } from "../../scheduler/filters.ts";
import { concernsOtherRuntime } from "../../scheduler/runtimes.ts";
import type { Plan } from "../plan.ts";
import { movableNow, toleratedMs } from "./mobility.ts";
import { groupByClaims, isReplaceable } from "./pod-groups.ts";

/** How often a pod that has to stay looks for another node. */
const recheckMs = 5_000;

/** The wall time at which the pods of a group leave. Infinity if they stay. */
function dueMsOf(group: readonly Pod[], node: Node, taint: Taint): number {
  const mustStay = (pod: Pod): boolean =>
    !isReplaceable(pod) || concernsOtherRuntime(taint, pod, node) || tolerates(pod.spec.tolerations, taint);
  if (group.some(mustStay)) return Infinity;
  return (timeOf(taint.timeAdded) ?? Infinity) + Math.max(...group.map((pod) => toleratedMs(pod) ?? 0));
}

/** The namespaces in which a pod behind a Service stays. Their other pods may need it, and reach it only from this node. */
function anchoredNamespaces(
  { index }: ClusterView,
  node: Node,
  taint: Taint,
  leaving: ReadonlySet<Pod>,
): ReadonlySet<string | undefined> {
  const namespaces = new Set<string | undefined>();
  for (const item of index.podsOnNode(node.metadata.name)) {
    const pod = item.object as Pod;
    const isElsewhereToo = controllerOf(pod)?.kind === "DaemonSet" || concernsOtherRuntime(taint, pod, node);
    if (isPodActive(pod) && !leaving.has(pod) && !isElsewhereToo && index.selecting("/Service", item).length > 0)
      namespaces.add(pod.metadata.namespace);
  }
  return namespaces;
}

/** The pods that are to be evicted now. Each has a place on another node. */
export function cutOffPods(node: Node, view: ClusterView, plan: Plan): ReadonlySet<Pod> {
  const { name } = node.metadata;
  const { wallMs } = plan.moment;
  const taint = node.spec?.taints?.find(({ key }) => key === networkTaint.key);
  // The Node may be a moment behind its member.
  const isCurrent = view.members.get(name)?.networkFault !== undefined;
  if (taint === undefined || !isCurrent || !hasLastingNetworkFault(node)) return new Set();
  const pods = Array.from(view.index.podsOnNode(name), ({ object }) => object as Pod).filter(isPodActive);
  const due = groupByClaims(pods).filter((group) => {
    const dueMs = dueMsOf(group, node, taint);
    // A Job that keeps its group here may end.
    plan.again(dueMs > wallMs && dueMs < Infinity ? dueMs : wallMs + recheckMs);
    return dueMs <= wallMs;
  });
  const movable = movableNow(view, due.flat(), wallMs);
  const leaving = new Set(due.filter((group) => group.every((pod) => movable.has(pod))).flat());
  if (view.members.get(name)?.dropsLocally === true) return leaving;
  const anchored = anchoredNamespaces(view, node, taint, leaving);
  return new Set(leaving.values().filter(({ metadata }) => !anchored.has(metadata.namespace)));
}
