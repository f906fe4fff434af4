import type { Condition, IntOrString, KubernetesObject, LabelSelector } from "./meta.ts";

export interface PodDisruptionBudgetSpec {
  readonly selector?: LabelSelector;
  /** How many pods have to stay healthy; excludes `maxUnavailable`. */
  readonly minAvailable?: IntOrString;
  readonly maxUnavailable?: IntOrString;
  /** Whether unready pods may be evicted regardless of the budget. Default: `IfHealthyBudget`. */
  readonly unhealthyPodEvictionPolicy?: "IfHealthyBudget" | "AlwaysAllow";
}

export interface PodDisruptionBudgetStatus {
  readonly observedGeneration?: number;
  /** Granted evictions whose deletion has not been observed yet, with their times. */
  readonly disruptedPods?: Readonly<Record<string, string>>;
  readonly disruptionsAllowed: number;
  readonly currentHealthy: number;
  readonly desiredHealthy: number;
  readonly expectedPods: number;
  /** `DisruptionAllowed`. */
  readonly conditions?: readonly Condition[];
}

/** Limits voluntary evictions, such as those of `kubectl drain`. */
export interface PodDisruptionBudget extends KubernetesObject {
  readonly spec?: PodDisruptionBudgetSpec;
  readonly status?: PodDisruptionBudgetStatus;
}
