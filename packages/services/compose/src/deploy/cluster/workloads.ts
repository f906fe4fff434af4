/** The Deployments, Jobs and CronJobs that run a project's services. */
import {
  type Container,
  controllerOf,
  type Deployment,
  type DockerOptions,
  dockerOptionsAnnotation,
  type Ending,
  endingsOf,
  type Job,
  type Node,
  pinsOf,
  type ReplicaSet,
  startAfterAnnotation,
  type StartDependency,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod, PodSpec } from "@revoada/workload/objects";
import { serviceLabel, serviceLabelValue } from "../../names.ts";
import { fromStored, isScheduled } from "../../pod/schedule.ts";
import { type ProjectApi, unlessForbidden } from "../api/project-api.ts";

const revisionAnnotation = "deployment.kubernetes.io/revision";

/** On a workload: the name of the service in each container. `network_mode: service:X` puts several into one pod. */
export const servicesAnnotation = "compose.revoada.dev/services";

/** On a Deployment: its replicas while it is not stopped. */
export const replicasAnnotation = "compose.revoada.dev/replicas";

export type Workload = Deployment | Job;

/** A workload as the cluster has it now. */
export interface LiveWorkload {
  readonly workload: Workload;
  /** The pods of its present template that are not being deleted, the newest first. */
  readonly pods: readonly Pod[];
  readonly oldPods: readonly Pod[];
}

/** One service of a workload. */
export interface LiveService extends LiveWorkload {
  readonly service: string;
  readonly container: string;
}

export function liveServicesOf(running: LiveWorkload): readonly LiveService[] {
  const { metadata, spec } = running.workload;
  const names = new Map(Object.entries<string>(JSON.parse(metadata.annotations?.[servicesAnnotation] ?? "{}")));
  return spec.template.spec.containers.map(({ name }) => ({
    ...running,
    service: names.get(name) ?? name,
    container: name,
  }));
}

export function isJob(object: KubernetesObject): object is Job {
  return object.kind === "Job";
}

export function isWorkload(object: KubernetesObject): object is Workload {
  return object.kind === "Deployment" || isJob(object);
}

export function serviceOf({ metadata }: KubernetesObject): string {
  return metadata.labels?.[serviceLabel] ?? metadata.name;
}

export function replicasOf(workload: Workload): number {
  return isJob(workload) ? 1 : (workload.spec.replicas ?? 1);
}

export function runningReplicasOf(workload: Workload): number {
  return replicasOf(workload) || Number(workload.metadata.annotations?.[replicasAnnotation] ?? 0);
}

/** Tells whether the user has stopped the workload. */
export function isStopped(workload: Workload): boolean {
  return isJob(workload) ? workload.spec.suspend === true : replicasOf(workload) < runningReplicasOf(workload);
}

/** The replicas that have ended by themselves. Until the controller has seen a change, the record is that of the old template. */
export function currentEndings(workload: Workload): readonly Ending[] {
  const isCurrent = !isJob(workload) && workload.status?.observedGeneration === workload.metadata.generation;
  return isCurrent ? endingsOf(workload) : [];
}

export function containersIn({ spec }: Workload): readonly Container[] {
  return spec.template.spec.containers;
}

export function containerOf({ spec }: Pod): string {
  return spec.containers[0]?.name ?? "";
}

export function claimsOf({ volumes = [] }: PodSpec): readonly string[] {
  return volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
}

export function annotationOf(workload: Workload | undefined, name: string): string | undefined {
  return workload?.spec.template.metadata?.annotations?.[name];
}

/** A dependency has the name of its workload. */
export function dependenciesOf(workload: Workload): readonly StartDependency[] {
  return JSON.parse(annotationOf(workload, startAfterAnnotation) ?? "[]") as StartDependency[];
}

export function dockerOptionsIn(workload: Workload, container: string): DockerOptions {
  const all = JSON.parse(annotationOf(workload, dockerOptionsAnnotation) ?? "{}") as Record<string, DockerOptions>;
  return all[container] ?? {};
}

export function dependsOn({ workload }: LiveWorkload, other: LiveWorkload): boolean {
  return dependenciesOf(workload).some(({ name }) => name === other.workload.metadata.name);
}

/** The workload with further fields and annotations for its pods. */
export function withTemplate(
  workload: Workload,
  fields: Partial<PodSpec>,
  annotations: Readonly<Record<string, string>> = {},
): Workload {
  const { metadata, spec } = workload.spec.template;
  const template = {
    metadata: { ...metadata, annotations: { ...metadata?.annotations, ...annotations } },
    spec: { ...spec, ...fields },
  };
  return { ...workload, spec: { ...workload.spec, template } };
}

function controlledBy<T extends KubernetesObject>(owners: readonly KubernetesObject[], objects: readonly T[]): T[] {
  return objects.filter((object) => owners.some(({ metadata }) => metadata.uid === controllerOf(object)?.uid));
}

function currentSets({ metadata, status }: Deployment, sets: readonly ReplicaSet[]): readonly ReplicaSet[] {
  if (status?.observedGeneration !== metadata.generation) return [];
  const revisionOf = (set: ReplicaSet): number => Number(set.metadata.annotations?.[revisionAnnotation] ?? 0);
  return sets.toSorted((one, other) => revisionOf(other) - revisionOf(one)).slice(0, 1);
}

function newestFirst({ metadata: one }: Pod, { metadata: other }: Pod): number {
  return (other.creationTimestamp ?? "").localeCompare(one.creationTimestamp ?? "");
}

export async function readLiveWorkloads(api: ProjectApi): Promise<readonly LiveWorkload[]> {
  // Read first, so that the ReplicaSet of each observed generation is listed.
  const [listed, cronJobs = []] = await Promise.all([
    api.listOwn<Workload>("Deployment", "Job"),
    api.listOwn("CronJob").catch(unlessForbidden),
  ]);
  const workloads = [
    ...listed.filter((one) => controllerOf(one)?.kind !== "CronJob"),
    ...(cronJobs.map(fromStored) as Workload[]),
  ];
  const [allSets, allPods] = await Promise.all([api.listOwn<ReplicaSet>("ReplicaSet"), api.listOwn<Pod>("Pod")]);
  return workloads.map((workload) => {
    const sets = controlledBy([workload], allSets);
    // An old ReplicaSet is deleted before its pods have stopped.
    const ofService = allPods.filter(
      (pod) => controllerOf(pod)?.kind === "ReplicaSet" && serviceOf(pod) === serviceOf(workload),
    );
    const jobs = isScheduled(workload) ? controlledBy([workload], listed) : [workload];
    const own = (isJob(workload) ? controlledBy(jobs, allPods) : ofService).toSorted(newestFirst);
    const current = isJob(workload) ? own : controlledBy(currentSets(workload, sets), own);
    const pods = current.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    return { workload, pods, oldPods: own.filter((pod) => !pods.includes(pod)) };
  });
}

export function containerNodes(nodes: readonly Node[]): readonly Node[] {
  return nodes.filter(({ status }) => status?.runtimeHandlers?.some(({ name }) => name === "cri"));
}

export function digestOf(pod: Pod, container: string): string | undefined {
  return pinsOf(pod)?.containers[container]?.digest;
}

export function belongsTo(services: readonly string[], { metadata }: KubernetesObject): boolean {
  return services.some((name) => serviceLabelValue(name) === metadata.labels?.[serviceLabel]);
}

/** Tells whether a service with this restart policy can end for good. */
export function canEnd(policy: string | undefined): boolean {
  return /^(no|on-failure)\b/.test(policy ?? "");
}

export function mountsPath({ containers }: PodSpec, path: string): boolean {
  return containers.some(({ volumeMounts = [] }) => volumeMounts.some(({ subPath }) => subPath === path));
}
