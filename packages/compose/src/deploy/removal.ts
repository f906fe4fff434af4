/** Removes the objects of a project, except its data and settings. */
import { controllerOf, durationMs, type KubernetesObject, type Pod } from "@revoada/workload/objects";
import { stateIfLost } from "@revoada/workload/unstable/programs";
import { pulledName, recordName } from "../names.ts";
import { note, Progress } from "./caller.ts";
import { importMarkName } from "./data/unfinished-import.ts";
import { keyOf, type ProjectApi } from "./project-api.ts";
import { dependenciesOf, type Running, serviceOf, type Workload } from "./workloads.ts";

/** Beyond the grace period. */
const stopMs = 120_000;
const replaceableKinds = ["Ingress", "Job", "Service", "Secret", "ConfigMap", "NetworkPolicy"];

export function isRecordObject(object: KubernetesObject): boolean {
  return keyOf(object) === `ConfigMap ${recordName}`;
}

export async function awaitStopped(api: ProjectApi, pods: readonly Pod[]): Promise<void> {
  const progress = new Progress(api.caller);
  for (const pod of pods) {
    const { nodeName, terminationGracePeriodSeconds = 30 } = pod.spec;
    const what = `${serviceOf(pod)} to stop on node ${nodeName}; see revoada status`;
    const isGone = async (): Promise<boolean> => {
      const present = await api.get<Pod>("Pod", pod.metadata.name);
      const lost = present && stateIfLost(present);
      if (lost !== undefined) progress.show(serviceOf(pod), lost.text);
      return present === undefined;
    };
    await api.waitFor(what, stopMs + durationMs(terminationGracePeriodSeconds), isGone);
  }
}

/** Stops each service before those that it depends on. */
export async function stopServices(api: ProjectApi, services: readonly Running[]): Promise<void> {
  if (services.length === 0) return;
  const needed = new Set(services.flatMap(({ workload }) => dependenciesOf(workload).map(({ name }) => name)));
  const leaves = services.filter(({ workload }) => !needed.has(workload.metadata.name));
  // An interrupted update can leave a cycle.
  const first = leaves.length > 0 ? leaves : services;
  for (const { workload } of first) {
    note(api.caller, `${serviceOf(workload)}: removing`);
    await api.delete(workload);
  }
  await awaitStopped(
    api,
    first.flatMap(({ pods, oldPods }) => [...pods, ...oldPods]),
  );
  await stopServices(
    api,
    services.filter((service) => !first.includes(service)),
  );
}

/** Deletes what is neither among `wanted` nor spared. */
export async function prune(
  api: ProjectApi,
  wanted: readonly KubernetesObject[],
  isSpared: (object: KubernetesObject) => boolean = () => false,
): Promise<void> {
  const kept = new Set([...wanted.map(keyOf), `ConfigMap ${importMarkName}`, `ConfigMap ${pulledName}`]);
  const objects = await api.listOwn(...replaceableKinds);
  // Another up may have written a workload meanwhile, which could not restart without its Secrets.
  const templates = (await api.listOwn<Workload>("Deployment")).map(({ spec }) => JSON.stringify(spec.template));
  const isUsed = ({ kind, metadata }: KubernetesObject): boolean =>
    kind === "Secret" && templates.some((template) => template.includes(`"${metadata.name}"`));
  for (const object of objects) {
    if (kept.has(keyOf(object)) || isRecordObject(object) || isUsed(object) || controllerOf(object)) continue;
    if (!isSpared(object)) await api.delete(object);
  }
}
