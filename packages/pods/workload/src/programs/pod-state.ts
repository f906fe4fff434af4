import { dependencyWaitReason } from "../contract/docker-options.ts";
import { imageWaitReason } from "../contract/image-requests.ts";
import { lossIn, splitRemedy } from "../contract/remedies.ts";
import { conditionOf } from "../helpers/conditions.ts";
import { isPodFinished, isPodReady } from "../helpers/pods.ts";
import type { ContainerStateTerminated, ContainerStatus, Pod } from "../types/pod.ts";

const usualWaits = new Set(["ContainerCreating", "PodInitializing"]);

/** What a pod or a service is doing. */
export interface State {
  /**
   * `queued`: it waits for another service. `blocked`: it cannot start. `started`: it runs, but is not healthy or complete.
   * `crashed`: it will be restarted. `failed`: it will not.
   */
  readonly phase: "queued" | "starting" | "blocked" | "started" | "crashed" | "failed" | "ready";
  readonly text: string;
  /** The pod that this is about. */
  readonly pod?: Pod | undefined;
}

/** Of the container that is in the worst state. */
export function statusOf({ status }: Pod): ContainerStatus | undefined {
  const all = (status?.containerStatuses ?? []).filter(({ state }) => state?.terminated?.exitCode !== 0);
  return all.find(({ state }) => !state?.running) ?? all.find(({ ready }) => !ready) ?? status?.containerStatuses?.[0];
}

/** How a container has ended, as a clause. */
export function describeExit({ reason, exitCode, message }: ContainerStateTerminated): string {
  if (reason === "StartError") return `cannot start: ${message}`;
  return `exited with code ${exitCode}${reason === "OOMKilled" ? ", out of memory" : ""}`;
}

/** Undefined while the pod's node answers. Afterwards, the states of its containers are only the last that were reported. */
export function stateIfLost(pod: Pod): State | undefined {
  if (isPodFinished(pod)) return undefined;
  const { reason, message } = conditionOf(pod.status?.conditions, "Ready") ?? {};
  const silent = `node ${pod.spec.nodeName} does not answer`;
  if (reason === "NodeLost") return { phase: "blocked", text: message ?? silent, pod };
  if (reason !== "WaitingForSessionEnd") return undefined;
  // Only a wait without an end has a remedy, such as that for a deleted pod which was allowed to outlast its node's session.
  const { remedy } = splitRemedy(message ?? "");
  if (lossIn(message ?? "") !== undefined) return { phase: "blocked", text: message ?? silent, pod };
  if (remedy !== undefined) return { phase: "blocked", text: `${silent}. ${remedy}`, pod };
  return { phase: "starting", text: message ?? silent, pod };
}

/** What a pod is doing, in a user's words. */
export function stateOfPod(pod: Pod): State {
  const lost = stateIfLost(pod);
  if (lost !== undefined) return lost;
  const is = (phase: State["phase"], text: string): State => ({ phase, text, pod });
  const { state, lastState } = statusOf(pod) ?? {};
  const { reason, message } = state?.waiting ?? {};
  const exit = reason === "CrashLoopBackOff" ? lastState?.terminated : state?.terminated;
  if (pod.metadata.deletionTimestamp !== undefined) return is("starting", "stopping");
  if (pod.status?.phase === "Succeeded") return is("ready", "completed");
  if (exit !== undefined) return is("crashed", describeExit(exit));
  if (pod.status?.phase === "Failed") return is("blocked", pod.status.message ?? "failed");
  if (state?.running !== undefined)
    return isPodReady(pod) ? is("ready", "running") : is("started", "running, not healthy");
  if (reason === dependencyWaitReason) return is("queued", message ?? "waiting for another service");
  // The message of an earlier wait can last through a long pull.
  if (reason !== undefined && usualWaits.has(reason)) return is("starting", message || "starting");
  if (reason !== undefined) return is("blocked", message || reason);
  const scheduled = conditionOf(pod.status?.conditions, "PodScheduled");
  if (scheduled?.reason === imageWaitReason) return is("starting", scheduled.message ?? "starting");
  return scheduled?.status === "False"
    ? is("blocked", scheduled.message ?? "no node can run it")
    : is("starting", "starting");
}
