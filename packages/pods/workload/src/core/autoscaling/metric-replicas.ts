import { parseQuantity } from "../../helpers/quantity.ts";
import { isPodActive, isPodReady } from "../../helpers/pods.ts";
import type { MetricSpec, MetricTarget } from "../../types/autoscaling.ts";
import type { Pod } from "../../types/pod.ts";
import { writeQuantity } from "../admission/exact-quantity.ts";

/** A pod's usage, in cores and bytes. */
export interface PodLoad {
  readonly pod: Pod;
  /** By container and resource; absent if not measured. */
  readonly usage?: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/** A metric's proposed replica count, or why it failed. */
export type MetricVerdict =
  | { readonly replicas: number; readonly problem?: undefined }
  | { readonly problem: string; readonly replicas?: undefined };

interface Measured {
  readonly resource: string;
  /** Undefined: all containers together. */
  readonly container: string | undefined;
  readonly target: MetricTarget;
}

function measuredOf({ type, resource, containerResource }: MetricSpec): Measured | undefined {
  if (type === "Resource" && resource !== undefined)
    return { resource: resource.name, container: undefined, target: resource.target };
  if (type !== "ContainerResource" || containerResource === undefined) return undefined;
  const { name, container, target } = containerResource;
  return { resource: name, container, target };
}

function usedBy({ usage = {} }: PodLoad, { resource, container }: Measured): number | undefined {
  const parts = Object.entries(usage).filter(([name]) => container === undefined || name === container);
  const amounts = parts.map(([, amount]) => amount[resource]);
  if (amounts.length === 0 || amounts.includes(undefined)) return undefined;
  return amounts.reduce<number>((sum, amount) => sum + (amount ?? 0), 0);
}

/** The pod's total request; undefined if a container other than a sidecar has none. */
function requestedBy({ pod }: PodLoad, { resource, container }: Measured): number | undefined {
  const sidecars = (pod.spec.initContainers ?? []).filter(
    ({ restartPolicy, resources }) =>
      restartPolicy === "Always" && (resources?.requests?.[resource] ?? resources?.limits?.[resource]) !== undefined,
  );
  const containers = [...pod.spec.containers, ...sidecars].filter(
    ({ name }) => container === undefined || name === container,
  );
  const requests = containers.map(({ resources }) =>
    parseQuantity(resources?.requests?.[resource] ?? resources?.limits?.[resource]),
  );
  if (requests.length === 0 || requests.includes(undefined)) return undefined;
  return requests.reduce<number>((sum, amount) => sum + (amount ?? 0), 0);
}

/** The pod's target usage; undefined if it depends on a missing request. */
function goalOf(load: PodLoad, measured: Measured): number | undefined {
  const { type, averageUtilization = 80, averageValue } = measured.target;
  if (type !== "Utilization") return parseQuantity(averageValue);
  const requested = requestedBy(load, measured);
  return requested === undefined ? undefined : (requested * averageUtilization) / 100;
}

/** The replica count at which a resource metric would meet its target. Deviations within `tolerance` change nothing. */
export function replicasFor(
  metric: MetricSpec,
  loads: readonly PodLoad[],
  replicas: number,
  tolerance: number,
): MetricVerdict {
  const measured = measuredOf(metric);
  if (measured === undefined) return { problem: `a metric of type ${metric.type} has no source` };
  const active = loads.filter(({ pod }) => isPodActive(pod));
  const goals = active.map((load) => goalOf(load, measured));
  if (goals.includes(undefined)) return { problem: `missing request for ${measured.resource} in a container` };
  const parts = active.map((load, index) => ({
    goal: goals[index] as number,
    used: usedBy(load, measured),
    isStarting: !isPodReady(load.pod),
  }));
  return replicasForParts(parts, replicas, tolerance);
}

/**
 * The replica count at which the pods' average would meet its goal.
 *
 * Starting and unmeasured pods dampen the change: they count as idle when scaling up, and as on target when scaling
 * down.
 */
export function replicasForParts(
  parts: readonly { readonly goal: number; readonly used: number | undefined; readonly isStarting: boolean }[],
  replicas: number,
  tolerance: number,
): MetricVerdict {
  const ratioOf = (some: readonly { readonly goal: number; readonly used: number }[]): number =>
    some.reduce((sum, { used }) => sum + used, 0) / some.reduce((sum, { goal }) => sum + goal, 0);
  const known = parts.flatMap(({ goal, used, isStarting }) =>
    used === undefined || isStarting ? [] : [{ goal, used }],
  );
  if (known.length === 0) return { problem: `did not receive metrics for any ready pods` };
  const ratio = ratioOf(known);
  if (known.length === parts.length)
    return { replicas: Math.abs(ratio - 1) <= tolerance ? replicas : ceiling(ratio * known.length) };
  const isGrowing = ratio > 1;
  const filled = parts.map(({ goal, used, isStarting }) => {
    if (isStarting) return { goal, used: isGrowing ? 0 : goal };
    return { goal, used: used ?? (isGrowing ? 0 : goal) };
  });
  const careful = ratioOf(filled);
  const isUndecided = Math.abs(careful - 1) <= tolerance || careful > 1 !== isGrowing;
  const wanted = ceiling(careful * filled.length);
  // The assumed values must not reverse the direction.
  return { replicas: isUndecided || wanted > replicas !== isGrowing ? replicas : wanted };
}

/** Rounds up, ignoring floating-point error. */
export function ceiling(value: number): number {
  return Math.ceil(value - 1e-9);
}

/** A quantity, rounded to thousandths. */
export function milliQuantity(value: number): string {
  return writeQuantity({ nano: BigInt(Math.round(1000 * value)) * 1_000_000n, format: "decimal" });
}

/** The average of a metric over the ready pods, as a `MetricStatus`. Its type is empty if nothing was measured. */
export function metricStatus(metric: MetricSpec, loads: readonly PodLoad[]): unknown {
  const measured = measuredOf(metric);
  const ready = loads.filter(
    (load) => measured && isPodActive(load.pod) && isPodReady(load.pod) && usedBy(load, measured) !== undefined,
  );
  if (measured === undefined || ready.length === 0) return { type: "" };
  const total = (amountOf: typeof usedBy): number =>
    ready.reduce((sum, load) => sum + (amountOf(load, measured) ?? 0), 0);
  const used = total(usedBy);
  const requested = total(requestedBy);
  const { resource: name, container, target } = measured;
  const current = {
    averageValue: milliQuantity(used / ready.length),
    ...(target.type === "Utilization" && requested > 0
      ? { averageUtilization: Math.floor((100 * used) / requested) }
      : {}),
  };
  return {
    type: metric.type,
    ...(container === undefined
      ? { resource: { name, current } }
      : { containerResource: { name, container, current } }),
  };
}
