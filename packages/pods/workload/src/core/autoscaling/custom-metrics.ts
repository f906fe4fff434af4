import { isPodActive, isPodReady } from "../../helpers/pods.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { CustomMetricSource, MetricSpec } from "../../types/autoscaling.ts";
import { ceiling, type MetricVerdict, milliQuantity, type PodLoad, replicasForParts } from "./metric-replicas.ts";

/** What a metrics adapter answered: one value, a value for each pod by its name, or why there is none. */
export type MetricReading =
  | { readonly value: number }
  | { readonly byPod: ReadonlyMap<string, number> }
  | { readonly problem: string };

interface Scaled {
  readonly loads: readonly PodLoad[];
  readonly replicas: number;
}

function sourceOf(metric: MetricSpec): CustomMetricSource | undefined {
  if (metric.type === "Pods") return metric.pods;
  return metric.type === "Object" ? metric.object : metric.external;
}

/** A pod that is not ready counts: unlike its CPU usage, a custom metric is not inflated by the start. */
function partsOf(
  byPod: ReadonlyMap<string, number>,
  loads: readonly PodLoad[],
): readonly { readonly used: number | undefined; readonly isStarting: boolean }[] {
  return loads
    .filter(({ pod }) => isPodActive(pod))
    .map(({ pod }) => ({ used: byPod.get(pod.metadata.name ?? ""), isStarting: pod.status?.phase === "Pending" }));
}

/** The replica count at which a `Pods`, `Object` or `External` metric would meet its target. */
export function customReplicas(
  metric: MetricSpec,
  reading: MetricReading,
  { loads, replicas }: Scaled,
  tolerance: number,
): MetricVerdict {
  if ("problem" in reading) return reading;
  const target = sourceOf(metric)?.target;
  const isAverage = "byPod" in reading || isAveraged(metric);
  const goal = parseQuantity(isAverage ? target?.averageValue : target?.value) ?? 0;
  if (goal <= 0) return { problem: `a metric of type ${metric.type} has no positive target` };
  if ("byPod" in reading) {
    const parts = partsOf(reading.byPod, loads).map((part) => ({ ...part, goal }));
    return replicasForParts(parts, replicas, tolerance);
  }
  const ratio = reading.value / (isAverage ? goal * replicas : goal);
  if (Math.abs(ratio - 1) <= tolerance) return { replicas };
  const serving = isAverage ? replicas : loads.filter(({ pod }) => isPodActive(pod) && isPodReady(pod)).length;
  return serving === 0 ? { problem: "no pod of the target is ready" } : { replicas: ceiling(ratio * serving) };
}

/** The target's type decides only if it has both values. */
function isAveraged(metric: MetricSpec): boolean {
  const target = sourceOf(metric)?.target;
  return target?.averageValue !== undefined && (target.value === undefined || target.type === "AverageValue");
}

function currentOf(metric: MetricSpec, reading: MetricReading, { loads, replicas }: Scaled): object | undefined {
  if ("problem" in reading) return undefined;
  if ("value" in reading)
    return isAveraged(metric)
      ? { averageValue: milliQuantity(reading.value / replicas) }
      : { value: milliQuantity(reading.value) };
  const values = partsOf(reading.byPod, loads).flatMap(({ used, isStarting }) => (isStarting ? [] : (used ?? [])));
  if (values.length === 0) return undefined;
  return { averageValue: milliQuantity(values.reduce((sum, value) => sum + value, 0) / values.length) };
}

/** A reading as a `MetricStatus`. Its type is empty if there is no value. */
export function customStatus(metric: MetricSpec, reading: MetricReading, scaled: Scaled): unknown {
  const source = sourceOf(metric);
  const current = currentOf(metric, reading, scaled);
  if (source === undefined || current === undefined) return { type: "" };
  const { target: _, ...identity } = source;
  return { type: metric.type, [metric.type.toLowerCase()]: { ...identity, current } };
}
