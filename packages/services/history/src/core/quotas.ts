import { idOf } from "@revoada/backup/internal";
import { quotaStatus, type ResourceQuota } from "@revoada/workload/internal/controller";
import { compareQuantities, groupOf, isHeldWithProject, type Quantity } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { isPod, type Objects } from "./kinds.ts";
import type { Plan } from "./plan.ts";
import { refuse } from "./refusal.ts";

const plurals: Readonly<Record<string, string>> = { Ingress: "ingresses", NetworkPolicy: "networkpolicies" };

function resourceOf({ apiVersion, kind }: KubernetesObject): string {
  return [plurals[kind] ?? `${kind.toLowerCase()}s`, groupOf(apiVersion)].filter(Boolean).join(".");
}

function exceeds(one: Quantity | undefined, other: Quantity | undefined): boolean {
  return compareQuantities(String(one ?? 0), String(other ?? 0)) > 0;
}

/** Refuses a plan that raises a usage beyond its quota. `pods` has the replicas of each pod that the project starts. */
export function checkQuotas(
  quotas: readonly ResourceQuota[],
  present: Objects,
  { written, deleted }: Plan,
  pods: ReadonlyMap<Pod, number>,
): void {
  if (quotas.length === 0) return;
  const touched = new Set([...written, ...deleted].map(idOf));
  const after = [
    ...present.filter((one) => !touched.has(idOf(one)) && !(isPod(one) && isHeldWithProject(one))),
    ...written,
    // The controllers create no more for one owner.
    ...[...pods].flatMap(([pod, replicas]) => Array.from({ length: Math.min(replicas, 10_000) }, () => pod)),
  ];
  for (const quota of quotas) {
    const { used: before = {} } = quotaStatus(quota, Map.groupBy(present, resourceOf));
    const { used = {}, hard = {} } = quotaStatus(quota, Map.groupBy(after, resourceOf));
    const name = Object.keys(hard).find((one) => exceeds(used[one], hard[one]) && exceeds(used[one], before[one]));
    if (name !== undefined)
      refuse(
        `the project would exceed the quota ${quota.metadata.name}: ${name} is limited to ${hard[name]}, and would be ${used[name]}`,
      );
  }
}
