/** Stops and removes workloads, each before its dependencies, and waits for their pods to end. */
import { stateIfLost } from "@revoada/workload/internal/objects";
import { durationMs, type Pod } from "@revoada/workload/objects";
import { note, Progress, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { recordRestored } from "./pull-record.ts";
import { dependenciesOf, isJob, type LiveWorkload, serviceOf, type Workload } from "./workloads.ts";

/** Beyond the grace period. */
const stopMs = 120_000;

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
  { workload, pods, oldPods }: LiveWorkload,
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
  services: readonly LiveWorkload[],
  graceSeconds?: number,
): Promise<void> {
  await recordRestored(api, services);
  await endInOrder(api, services, { verb: "removing", write: (own, workload) => own.delete(workload), graceSeconds });
}

/** Ends the pods of each service before those of the services that it depends on. */
export async function endInOrder(
  api: ProjectApi,
  services: readonly LiveWorkload[],
  method: StopMethod,
): Promise<void> {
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
