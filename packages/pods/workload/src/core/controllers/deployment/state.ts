import { resolveIntOrPercent } from "../../../helpers/int-or-string.ts";
import { endingsOf } from "../../../contract/endings.ts";
import { singletonAnnotation } from "../../../contract/pod-marks.ts";
import type { Deployment, ReplicaSet } from "../../../types/apps.ts";
import type { Plan } from "../plan.ts";
import type { ReplicaCounts } from "../replica-set.ts";

/** The label that distinguishes the pods of each ReplicaSet. */
export const templateHashLabel = "pod-template-hash";

/** A ReplicaSet of a Deployment, with its pod counts. */
export interface Release {
  readonly replicaSet: ReplicaSet;
  /** The desired replicas. */
  readonly wanted: number;
  /** Pods that are neither finished nor terminating. */
  readonly active: number;
  readonly ready: number;
  readonly available: number;
  /** Pods that are being deleted. */
  readonly terminating: number;
  /** Replicas that have ended for good, and those of them that have succeeded. */
  readonly ended: number;
  readonly succeeded: number;
}

/** Takes the counts of the pods themselves: the status of a ReplicaSet may be older. */
export function releaseOf(replicaSet: ReplicaSet, counts: ReplicaCounts, plan: Plan): Release {
  const endings = endingsOf(replicaSet);
  return {
    replicaSet,
    wanted: replicaSet.spec.replicas ?? 1,
    active: counts.of("active"),
    ready: counts.of("ready"),
    available: counts.available(plan),
    terminating: counts.of("deleted"),
    ended: endings.length,
    succeeded: endings.filter(({ exitCode }) => exitCode === 0).length,
  };
}

export function sum(
  releases: readonly Release[],
  what: "wanted" | "active" | "ready" | "available" | "terminating",
): number {
  return releases.reduce((total, release) => total + release[what], 0);
}

/** The resolved `maxSurge` and `maxUnavailable`. */
export interface UpdateLimits {
  readonly maxSurge: number;
  readonly maxUnavailable: number;
}

/** The limits that the strategy asks for. Recreate tolerates no unavailable pod. */
export function declaredLimitsOf({ spec }: Deployment): UpdateLimits {
  const { replicas = 1, strategy = {} } = spec;
  if (strategy.type === "Recreate") return { maxSurge: 0, maxUnavailable: 0 };
  const rolling = strategy.rollingUpdate ?? {};
  const maxSurge = resolveIntOrPercent(rolling.maxSurge ?? "25%", replicas, "up") ?? 0;
  const maxUnavailable = Math.min(resolveIntOrPercent(rolling.maxUnavailable ?? "25%", replicas) ?? 0, replicas);
  return { maxSurge, maxUnavailable: maxSurge === 0 ? Math.max(1, maxUnavailable) : maxUnavailable };
}

/** Singleton pods never surge: an update deletes one first. */
export function updateLimitsOf(deployment: Deployment): UpdateLimits {
  const limits = declaredLimitsOf(deployment);
  const isSingleton = deployment.spec.template.metadata?.annotations?.[singletonAnnotation] === "true";
  return isSingleton ? { maxSurge: 0, maxUnavailable: Math.max(1, limits.maxUnavailable) } : limits;
}
