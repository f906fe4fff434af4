import type { PlacementStrategy } from "@revoada/fabric";
import { controllerOf } from "../../helpers/objects.ts";
import type { Pod } from "../../types/pod.ts";
import { imageCostsFor } from "../images/placement.ts";
import { matchesNode, podsInDomain } from "./affinity.ts";
import { skewOf, tolerates } from "./filters.ts";
import type { Census } from "./census.ts";
import type { NodeState } from "./node-state.ts";

/** The sum of the matching preferred affinity weights, minus a penalty for `PreferNoSchedule` taints. */
function preferenceOf(pod: Pod, state: NodeState, census: Census): number {
  const { nodeAffinity, podAffinity, podAntiAffinity } = pod.spec.affinity ?? {};
  let total = 0;
  for (const { weight, preference } of nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    if (matchesNode(state.node, preference)) total += weight;
  for (const { weight, podAffinityTerm } of podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    total += weight * podsInDomain(podAffinityTerm, pod, state, census);
  for (const { weight, podAffinityTerm } of podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [])
    total -= weight * podsInDomain(podAffinityTerm, pod, state, census);
  const avoided = (state.node.spec?.taints ?? []).filter(
    (taint) => taint.effect === "PreferNoSchedule" && !tolerates(pod.spec.tolerations, taint),
  );
  return total - 100 * avoided.length;
}

function zoneOf({ zone }: NodeState): string {
  return zone;
}

/** The cost under the strategy's placement policy. */
function placementCost(
  placement: PlacementStrategy,
  siblingsOn: (state: NodeState) => number,
  state: NodeState,
  census: Census,
): number {
  switch (placement.policy) {
    case "rack-aware":
      return census.sum("siblings in rack", state, ({ rack }) => rack, siblingsOn);
    case "zone-aware":
      return census.sum("pods in zone", state, zoneOf, ({ pods }) => pods.length);
    case "spread":
      return state.pods.length;
    case "latency-aware":
    case "none":
      return 0;
    default:
      return placement satisfies never;
  }
}

/** Gives the costs of a node for this pod, in order of importance. They compare lexicographically, and lower is better. `crowding` is that of the pod's new volumes. */
export function costsFor(
  pod: Pod,
  census: Census,
  placement: PlacementStrategy,
  crowding: (node: string) => number,
): (state: NodeState) => readonly number[] {
  const uid = controllerOf(pod)?.uid;
  const siblingsOn = ({ siblings }: NodeState): number => (uid === undefined ? 0 : (siblings.get(uid) ?? 0));
  const soft = (pod.spec.topologySpreadConstraints ?? []).filter(
    ({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway",
  );
  const images = imageCostsFor(pod);
  return (state) => [
    -preferenceOf(pod, state, census),
    soft.reduce((sum, constraint) => sum + skewOf(constraint, pod, state, census), 0),
    census.sum("siblings in zone", state, zoneOf, siblingsOn),
    siblingsOn(state),
    crowding(state.name),
    images.pulls(state.node),
    placementCost(placement, siblingsOn, state, census),
    state.isMaster ? 1 : 0,
    state.load,
  ];
}

/** Below 0 where `one` is better than `other`. */
export function compareCosts(one: readonly number[], other: readonly number[]): number {
  const place = one.findIndex((cost, index) => cost !== other[index]);
  return place < 0 ? 0 : (one[place] as number) - (other[place] as number);
}
