/** Says in a user's words what a service is doing. */
import {
  describeExit,
  isConditionTrue,
  isInterruption,
  isPodFinished,
  type State,
  stateIfLost,
  stateOfPod,
  statusOf,
} from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { isScheduled } from "../../pod/schedule.ts";
import {
  currentEndings,
  isJob,
  isStopped,
  type LiveService,
  type LiveWorkload,
  replicasOf,
  type Workload,
} from "./workloads.ts";

const pullFailures = new Set(["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"]);
/** Longer than the longest pause between the restarts of a container that keeps crashing. */
const recentMs = 360_000;

/** The pod as if it had only this container. */
function narrowed(pod: Pod, container: string): Pod {
  const containers = pod.spec.containers.filter(({ name }) => name === container);
  const containerStatuses = pod.status?.containerStatuses?.filter(({ name }) => name === container) ?? [];
  return { ...pod, spec: { ...pod.spec, containers }, status: { ...pod.status, containerStatuses } };
}

/** The pods that have the service's container, each narrowed to it. */
export function podsOf({ pods, oldPods, container }: LiveService): readonly Pod[] {
  return [...pods, ...oldPods].map((pod) => narrowed(pod, container)).filter(({ spec }) => spec.containers.length > 0);
}

export function restartsOf(pod: Pod | undefined): number {
  return Math.max(0, ...(pod?.status?.containerStatuses ?? []).map(({ restartCount }) => restartCount));
}

export function isRunning(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp === undefined && statusOf(pod)?.state?.running !== undefined;
}

export function cannotPull(pod: Pod): boolean {
  return pullFailures.has(statusOf(pod)?.state?.waiting?.reason ?? "");
}

/** Says how a container has last ended, if it failed a short while ago and has been restarted since. */
export function recentCrash(pods: readonly Pod[], nowMs: number): string | undefined {
  for (const { lastState, restartCount } of pods.flatMap(({ status }) => status?.containerStatuses ?? [])) {
    const exit = lastState?.terminated;
    if (exit === undefined || exit.exitCode === 0 || isInterruption(exit.reason)) continue;
    if (!(nowMs - Date.parse(exit.finishedAt ?? "") < recentMs)) continue;
    return `${describeExit(exit)} at ${exit.finishedAt}, and was restarted (restart ${restartCount}). See why with: revoada compose logs`;
  }
  return undefined;
}

function stateOfJob({ workload, pods: [pod] }: LiveWorkload): State {
  if (isScheduled(workload)) return { phase: "ready", text: `scheduled at ${workload.schedule.schedule}` };
  const { conditions } = workload.status ?? {};
  if (isConditionTrue(conditions, "Complete")) return { phase: "ready", text: "completed", pod };
  if (isStopped(workload)) return { phase: "ready", text: "stopped" };
  const state = pod && stateOfPod(pod);
  if (isConditionTrue(conditions, "Failed")) return { phase: "failed", text: state?.text ?? "failed", pod };
  if (state === undefined) return { phase: "starting", text: "starting" };
  return state.phase === "ready" ? { ...state, phase: "started" } : state;
}

export function hasCompleted(workload: Workload): boolean {
  if (isJob(workload)) return isConditionTrue(workload.status?.conditions, "Complete");
  const successes = currentEndings(workload).filter(({ exitCode }) => exitCode === 0);
  return successes.length > 0 && successes.length >= replicasOf(workload);
}

/** Tells whether a workload is stopped or has ended, wholly or in part, so that `start` and `up` start it. */
export function needsStart(workload: Workload): boolean {
  const hasFailed = isJob(workload) && isConditionTrue(workload.status?.conditions, "Failed");
  return isStopped(workload) || hasCompleted(workload) || hasFailed || currentEndings(workload).length > 0;
}

function stateWithoutPods(workload: Workload): State {
  if (hasCompleted(workload)) return { phase: "ready", text: "completed" };
  return { phase: "ready", text: isStopped(workload) ? "stopped" : "scaled to 0" };
}

/** `ready` means that only pods of the present template run, and that all are healthy. */
export function stateOfService(running: LiveWorkload): State {
  const { workload, pods, oldPods } = running;
  if (isJob(workload)) return stateOfJob(running);
  const endings = currentEndings(workload);
  const failure = endings.find(({ exitCode }) => exitCode !== 0);
  if (failure !== undefined)
    return {
      phase: "failed",
      text: describeExit(failure),
      pod: pods.find(({ metadata }) => metadata.name === failure.pod),
    };
  const replicas = replicasOf(workload) - endings.length;
  const states = pods.filter((pod) => !isPodFinished(pod)).map(stateOfPod);
  const unready = states.find(({ phase }) => phase !== "ready");
  const isStopping = oldPods.some((pod) => pod.metadata.deletionTimestamp !== undefined && !isPodFinished(pod));
  const stopping: State = { phase: "starting", text: "stopping the old container" };
  const lost = oldPods.map(stateIfLost).find((state) => state !== undefined);
  const isPlaced = states.length >= replicas && states.every(({ pod }) => pod?.spec.nodeName);
  if (lost !== undefined && !isPlaced) return lost;
  if (unready !== undefined) return isStopping && ["blocked", "starting"].includes(unready.phase) ? stopping : unready;
  if (states.length >= replicas) {
    // A pod on a lost node can stay for long, but is not ready.
    if (oldPods.some(isPodReady)) return stopping;
    return states[0] ?? stateWithoutPods(workload);
  }
  const obstacle = workload.status?.conditions?.find(
    ({ type, reason }) => type === "ReplicaFailure" || reason === "ErrImagePull",
  );
  if (obstacle?.message !== undefined) return { phase: "blocked", text: obstacle.message };
  return isStopping ? stopping : { phase: "starting", text: "starting" };
}
