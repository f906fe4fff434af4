/** Pods that an earlier release has started may have resolved a name before it had a stable address. */
import { addressOfAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { dependenciesOf, isJob, type Running } from "../workloads.ts";

/** The dependencies of which the service may know a pod's own address, which their next update ends. `services` are the project's Services. */
export function unstableDependenciesOf(
  live: Running | undefined,
  services: readonly KubernetesObject[],
): readonly string[] {
  if (live === undefined || isJob(live.workload)) return [];
  const hadAddress = (name: string, time: string): boolean =>
    services.some(
      ({ metadata: { annotations, creationTimestamp } }) =>
        annotations?.[addressOfAnnotation] === name && (creationTimestamp ?? "") <= time,
    );
  return dependenciesOf(live.workload)
    .filter(({ condition }) => condition !== "completed")
    .map(({ name }) => name)
    .filter((name) => live.pods.some(({ metadata }) => !hadAddress(name, metadata.creationTimestamp ?? "")));
}
