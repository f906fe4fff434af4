/** Lets `up` leave pods running that a release before 0.6.0 has started. Pods outlast upgrades of the cluster. */
import { addressOfAnnotation, healthTimingsAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { dependenciesOf, isJob, type LiveWorkload, type Workload } from "../deploy/cluster/workloads.ts";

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

/** The workload as an earlier release would have written its template. Undefined unless that is how `live` has it. */
export function withoutNewTimings(live: Workload, wanted: Workload): Workload | undefined {
  const { metadata, spec } = wanted.spec.template;
  const { [healthTimingsAnnotation]: timings, ...annotations } = metadata?.annotations ?? {};
  const isOld = live.spec.template.metadata?.annotations?.[healthTimingsAnnotation] === undefined;
  const isEdited = (live.metadata.annotations?.[healthTimingsAnnotation] ?? timings) !== timings;
  if (timings === undefined || !isOld || isEdited) return undefined;
  return { ...wanted, spec: { ...wanted.spec, template: { metadata: { ...metadata, annotations }, spec } } };
}
