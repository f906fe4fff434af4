/** Removes the objects of a project, except its data and settings. */
import { controllerOf, stateIfLost } from "@revoada/workload/internal/objects";
import { durationMs, type KubernetesObject, type Pod } from "@revoada/workload/objects";
import { pulledName, recordName } from "../names.ts";
import { note, Progress, warn } from "./caller.ts";
import { importMarkName } from "./data/unfinished-import.ts";
import { keyOf, type ProjectApi } from "./project-api.ts";
import { keepAnnotations } from "./reach/access-objects.ts";
import { recordRestored } from "./up/pull-record.ts";
import { dependenciesOf, isJob, type Running, serviceOf, type Workload } from "./workloads.ts";

/** Beyond the grace period. */
const stopMs = 120_000;
const replaceableKinds = ["Ingress", "Job", "Service", "Secret", "ConfigMap", "NetworkPolicy"];

export function isRecordObject(object: KubernetesObject): boolean {
  return keyOf(object) === `ConfigMap ${recordName}`;
}

/** Waits until the pods are gone. One that stays on a lost node ends when that returns, and gets a warning instead. */
export async function awaitStopped(api: ProjectApi, pods: readonly Pod[], graceSeconds?: number): Promise<void> {
  const progress = new Progress(api.caller);
  for (const pod of pods) {
    const { nodeName, terminationGracePeriodSeconds = 30 } = pod.spec;
    const what = `${serviceOf(pod)} to stop on node ${nodeName}; see revoada status`;
    const isGone = async (): Promise<boolean> => {
      const present = await api.get<Pod>("Pod", pod.metadata.name);
      const lost = present && stateIfLost(present);
      const stays = lost?.phase === "blocked";
      if (stays) warn(api.caller, `${serviceOf(pod)} stops once node ${nodeName} is back: ${lost.text}`);
      else if (lost !== undefined) progress.show(serviceOf(pod), lost.text);
      return present === undefined || stays;
    };
    await api.waitFor(what, stopMs + durationMs(graceSeconds ?? terminationGracePeriodSeconds), isGone);
  }
}

/** How to end the pods of a service. */
export interface StopMethod {
  /** Says what happens, such as `removing`. */
  readonly verb: string;
  /** Makes the controller delete the pods. */
  readonly write: (api: ProjectApi, workload: Workload) => Promise<void>;
  /** Instead of the service's `stop_grace_period`. */
  readonly graceSeconds?: number | undefined;
}

/** A grace period of 0 would delete the object without waiting for the node. */
export async function deletePods(
  api: ProjectApi,
  pods: readonly Pod[],
  graceSeconds: number | undefined,
): Promise<void> {
  await Promise.all(
    pods.map((pod) => api.delete(pod, graceSeconds === undefined ? undefined : Math.max(1, graceSeconds))),
  );
}

async function end(
  api: ProjectApi,
  { workload, pods, oldPods }: Running,
  { write, graceSeconds }: StopMethod,
): Promise<void> {
  if (graceSeconds === undefined) return write(api, workload);
  // A later deletion can only shorten the period. A Job would count an earlier one as a failure.
  const isLonger = graceSeconds > (workload.spec.template.spec.terminationGracePeriodSeconds ?? 30);
  if (isLonger && !isJob(workload)) await deletePods(api, pods, graceSeconds);
  await write(api, workload);
  await deletePods(api, [...pods, ...oldPods], graceSeconds);
}

/** Removes each service before those that it depends on. */
export async function stopServices(
  api: ProjectApi,
  services: readonly Running[],
  graceSeconds?: number,
): Promise<void> {
  await recordRestored(api, services);
  await endInOrder(api, services, { verb: "removing", write: (own, workload) => own.delete(workload), graceSeconds });
}

/** Ends the pods of each service before those of the services that it depends on. */
export async function endInOrder(api: ProjectApi, services: readonly Running[], method: StopMethod): Promise<void> {
  if (services.length === 0) return;
  const needed = new Set(services.flatMap(({ workload }) => dependenciesOf(workload).map(({ name }) => name)));
  const leaves = services.filter(({ workload }) => !needed.has(workload.metadata.name));
  // An interrupted update can leave a cycle.
  const first = leaves.length > 0 ? leaves : services;
  for (const service of first) {
    note(api.caller, `${serviceOf(service.workload)}: ${method.verb}`);
    await end(api.uninterrupted(), service, method);
  }
  await awaitStopped(
    api,
    first.flatMap(({ pods, oldPods }) => [...pods, ...oldPods]),
    method.graceSeconds,
  );
  await endInOrder(
    api,
    services.filter((service) => !first.includes(service)),
    method,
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
  // An `up` has recorded them already.
  if (wanted.length === 0) await keepAnnotations(api, objects);
  // Another up may have written a workload meanwhile, which could not restart without its Secrets.
  const templates = (await api.listOwn<Workload>("Deployment")).map(({ spec }) => JSON.stringify(spec.template));
  const isUsed = ({ kind, metadata }: KubernetesObject): boolean =>
    kind === "Secret" && templates.some((template) => template.includes(`"${metadata.name}"`));
  for (const object of objects) {
    if (kept.has(keyOf(object)) || isRecordObject(object) || isUsed(object) || controllerOf(object)) continue;
    if (!isSpared(object)) await api.delete(object);
  }
}
