import type { PlacementStrategy } from "@revoada/fabric";
import { controllerOf } from "../../helpers/objects.ts";
import type { Pod } from "../../types/pod.ts";
import { matchesNode, podsInDomain } from "./affinity.ts";
import { skewOf, tolerates } from "./filters.ts";
import type { NodeState } from "./node-state.ts";

/** The sum of the matching preferred affinity weights, minus a penalty for `PreferNoSchedule` taints. */
function preferenceOf(pod: Pod, state: NodeState, all: readonly NodeState[]): number {
  const { nodeAffinity, podAffinity, podAntiAffinity } = pod.spec.affinity ?? {};
  let total = 0;
  for (const { weight, preference } of nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    if (matchesNode(state.node, preference)) total += weight;
  for (const { weight, podAffinityTerm } of podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    total += weight * podsInDomain(podAffinityTerm, pod, state, all);
  for (const { weight, podAffinityTerm } of podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    total -= weight * podsInDomain(podAffinityTerm, pod, state, all);
  const avoided = (state.node.spec?.taints ?? []).filter(
    (taint) => taint.effect === "PreferNoSchedule" && !tolerates(pod.spec.tolerations, taint),
  );
  return total - 100 * avoided.length;
}

function siblingsWhere(
  uid: string | undefined,
  all: readonly NodeState[],
  isThere: (state: NodeState) => boolean,
): number {
  if (uid === undefined) return 0;
  return all.reduce((count, state) => count + (isThere(state) ? (state.siblings.get(uid) ?? 0) : 0), 0);
}

/** The cost under the strategy's placement policy. */
function placementCost(
  placement: PlacementStrategy,
  uid: string | undefined,
  state: NodeState,
  all: readonly NodeState[],
): number {
  switch (placement.policy) {
    case "rack-aware":
      return siblingsWhere(uid, all, ({ zone, rack }) => zone === state.zone && rack === state.rack);
    case "zone-aware":
      return all.reduce((count, { zone, pods }) => count + (zone === state.zone ? pods.length : 0), 0);
    case "spread":
      return state.pods.length;
    case "latency-aware":
    case "none":
      return 0;
    default:
      return placement satisfies never;
  }
}

/** The costs of a node in order of importance. They compare lexicographically, and lower is better. */
export function costsOf(
  pod: Pod,
  state: NodeState,
  all: readonly NodeState[],
  placement: PlacementStrategy,
): readonly number[] {
  const uid = controllerOf(pod)?.uid;
  const soft = (pod.spec.topologySpreadConstraints ?? []).filter(
    ({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway",
  );
  return [
    -preferenceOf(pod, state, all),
    soft.reduce((sum, constraint) => sum + skewOf(constraint, pod, state, all), 0),
    siblingsWhere(uid, all, ({ zone }) => zone === state.zone),
    state.siblings.get(uid ?? "") ?? 0,
    placementCost(placement, uid, state, all),
    state.isMaster ? 1 : 0,
    state.load,
  ];
}

/** Below 0 where `one` is better than `other`. */
export function compareCosts(one: readonly number[], other: readonly number[]): number {
  for (const [index, cost] of one.entries()) {
    const difference = cost - (other[index] as number);
    if (difference !== 0) return difference;
  }
  return 0;
}
