/** Reads the workloads and pods that earlier releases have made. They outlast upgrades of the cluster, and `up` does not replace them without need. */
import { addressOfAnnotation, healthTimingsAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import {
  annotationOf,
  dependenciesOf,
  dependsOn,
  isJob,
  type LiveWorkload,
  type Workload,
} from "../deploy/cluster/workloads.ts";
import { restartsWithAnnotation } from "../names.ts";

/** The dependencies of which the service may know a pod's own address, which their next update ends. `services` are the project's Services. */
export function unstableDependenciesOf(
  live: LiveWorkload | undefined,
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

/** Returns `wanted` without the health timings in its template, which releases before 0.7.0 did not write. Undefined unless `live` lacks them too. */
export function withoutNewTimings(live: Workload, wanted: Workload): Workload | undefined {
  const { metadata, spec } = wanted.spec.template;
  const { [healthTimingsAnnotation]: timings, ...annotations } = metadata?.annotations ?? {};
  const isOld = live.spec.template.metadata?.annotations?.[healthTimingsAnnotation] === undefined;
  const isEdited = (live.metadata.annotations?.[healthTimingsAnnotation] ?? timings) !== timings;
  if (timings === undefined || !isOld || isEdited) return undefined;
  return { ...wanted, spec: { ...wanted.spec, template: { metadata: { ...metadata, annotations }, spec } } };
}

/** Guesses whether a service restarts with a dependency. Releases before 0.6.0 recorded only that it restarts with some. */
export function guessFollows(running: LiveWorkload, dependency: LiveWorkload): boolean {
  return annotationOf(running.workload, restartsWithAnnotation) !== undefined && dependsOn(running, dependency);
}
