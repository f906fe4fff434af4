import { qosClassOf } from "../../helpers/qos-class.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container, ResourceRequirements } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import { demandOf, exceeds } from "../scheduler/demand.ts";

const resizable = ["cpu", "memory"] as const;

/** Why a node does not grant a resize: for now, or for good. */
export interface ResizeObstacle {
  readonly reason: "Deferred" | "Infeasible";
  readonly message: string;
}

/** The resizable resources whose request or limit differs. */
export function changedResources(one: ResourceRequirements, other: ResourceRequirements): readonly string[] {
  // `0.7` and `700m` are the same, but not as floating-point numbers.
  const differs = (name: string, part: "requests" | "limits"): boolean => {
    const [before = 0, after = 0] = [one, other].map((size) => parseQuantity(size[part]?.[name]));
    return exceeds(before, after) || exceeds(after, before);
  };
  return resizable.filter((name) => differs(name, "requests") || differs(name, "limits"));
}

/** True if a container's `resizePolicy` asks for a restart when one of these resources changes. */
export function needsRestart({ resizePolicy = [] }: Container, changed: readonly string[]): boolean {
  return resizePolicy.some((one) => one.restartPolicy === "RestartContainer" && changed.includes(one.resourceName));
}

/** Checks the requests that grow from `granted` to `wanted` against what the node's other pods leave. */
export function resizeObstacle(
  wanted: Pod,
  granted: Pod,
  others: readonly Pod[],
  allocatable: Readonly<Record<string, string | number>>,
): ResizeObstacle | undefined {
  const obstacles = resizable.flatMap((name): ResizeObstacle[] => {
    const amountOf = (pod: Pod): number => demandOf(pod).resources.get(name) ?? 0;
    const requested = amountOf(wanted);
    const capacity = parseQuantity(allocatable[name]) ?? Infinity;
    const used = others.reduce((sum, pod) => sum + amountOf(pod), 0);
    if (requested <= amountOf(granted) || !exceeds(used + requested, capacity)) return [];
    const show = (amount: number): number => Math.round(name === "cpu" ? amount * 1000 : amount);
    const asked = `${name}, requested: ${show(requested)}`;
    return exceeds(requested, capacity)
      ? [{ reason: "Infeasible", message: `Node didn't have enough capacity: ${asked}, capacity: ${show(capacity)}` }]
      : [
          {
            reason: "Deferred",
            message: `Node didn't have enough resource: ${asked}, used: ${show(used)}, capacity: ${show(capacity)}`,
          },
        ];
  });
  return obstacles.find(({ reason }) => reason === "Infeasible") ?? obstacles[0];
}

/** Kubelet's OOM score: `Guaranteed` pods are killed last and `BestEffort` pods first; the others by how little of the node's memory they request. */
export function oomScoreOf(pod: Pod, { resources }: Container, nodeMemoryBytes: number): number {
  const qosClass = qosClassOf(pod);
  if (qosClass === "Guaranteed" || pod.spec.priorityClassName === "system-node-critical") return -997;
  if (qosClass === "BestEffort") return 1000;
  const request = parseQuantity(resources?.requests?.["memory"] ?? resources?.limits?.["memory"]) ?? 0;
  return Math.min(999, Math.max(3, 1000 - Math.floor((1000 * request) / nodeMemoryBytes)));
}
