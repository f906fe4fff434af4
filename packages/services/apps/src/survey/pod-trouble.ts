/** Words why a pod is not ready. Termination messages and the output of hooks and probes come from the program, so none is quoted. */
import {
  at,
  conditionIn,
  isInterruption,
  listAt,
  lossIn,
  numberAt,
  splitRemedy,
  textAt,
} from "@revoada/workload/internal/objects";
import type { Crashes, Trouble } from "./part.ts";

const pullErrors = new Set(["ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull"]);
/** The node's agent or runtime writes the messages of these. */
const startErrors = new Set(["CreateContainerConfigError", "CreateContainerError", "RunContainerError"]);
/** Some workers exit with 0 after a while, to be started afresh. */
const minUsefulRunMs = 10_000;
const aboutVolumes = /volume|claim|mount/i;

function statusesOf(pod: unknown): readonly unknown[] {
  return ["initContainerStatuses", "containerStatuses"].flatMap((field) => listAt(pod, "status", field));
}

export function howEnded(terminated: unknown): string {
  const reason = textAt(terminated, "reason");
  if (reason === "OOMKilled") return "runs out of memory";
  if (reason === "StartError") return "cannot start its command";
  const code = numberAt(terminated, "exitCode") ?? 0;
  return code === 137 ? "is killed (exit code 137)" : `exits with ${code}`;
}

function lastEndOf(container: unknown): unknown {
  return at(container, "state", "terminated") ?? at(container, "lastState", "terminated");
}

/** How the first container that has failed ended. */
export function failureOf(pod: unknown): string | undefined {
  const ended = statusesOf(pod)
    .map(lastEndOf)
    .find((one) => numberAt(one, "exitCode"));
  return ended === undefined ? undefined : howEnded(ended);
}

/** Those of the container that has restarted most often. */
export function crashesOf(pods: readonly unknown[]): Crashes | undefined {
  const countOf = (container: unknown): number => numberAt(container, "restartCount") ?? 0;
  const worst = pods.flatMap(statusesOf).reduce((most, one) => (countOf(one) > countOf(most) ? one : most), undefined);
  const ended = lastEndOf(worst);
  if (ended === undefined) return { count: countOf(worst), how: "restarts" };
  const endedMs = Date.parse(textAt(ended, "finishedAt")) || 0;
  const ranMs = Math.max(0, endedMs - Date.parse(textAt(ended, "startedAt"))) || 0;
  const isDone = numberAt(ended, "exitCode") === 0 && ranMs >= minUsefulRunMs;
  const isExpected = isDone || isInterruption(textAt(ended, "reason"));
  return { count: countOf(worst), ranMs, endedMs, isExpected, how: howEnded(ended) };
}

function containerTrouble(container: unknown, subject: string): Trouble | undefined {
  const reason = textAt(container, "state", "waiting", "reason");
  const message = textAt(container, "state", "waiting", "message");
  const error = (text: string): Trouble => ({ type: "error", link: "pod", message: `${subject} ${text}` });
  if (pullErrors.has(reason)) return error(`cannot pull the image ${textAt(container, "image")}`);
  if (startErrors.has(reason)) return error(`cannot start: ${message}`);
  if (reason === "CrashLoopBackOff") return error(howEnded(lastEndOf(container)));
  if (/Err|Invalid/.test(reason)) return error(`cannot start (${reason})`);
  const ended = at(container, "state", "terminated");
  if (numberAt(ended, "exitCode")) return error(howEnded(ended));
  if (reason === "WaitingForDependency") return { type: "slow", link: "pod", message: `${subject} ${message}` };
  if (message === "") return undefined;
  const link = aboutVolumes.test(message) ? "volume" : "pod";
  return {
    type: /pull/i.test(message) ? "slow" : "wait",
    link,
    message: `${subject} waits: ${splitRemedy(message).cause}`,
  };
}

/** Undefined if the pod has a machine. */
export function placementTrouble(pod: unknown, label: string): Trouble | undefined {
  if (textAt(pod, "spec", "nodeName") !== "") return undefined;
  const condition = conditionIn(pod, "PodScheduled", "False");
  const { cause, remedy } = splitRemedy(textAt(condition, "message"));
  const loss = remedy && lossIn(cause);
  if (loss !== undefined)
    return {
      type: "wait",
      link: "volume",
      message: `${label} waits for its volume: ${loss}. ${remedy}`,
      needsMachine: true,
    };
  if (cause === "") return { type: "wait", link: "pod", message: `${label} waits for a machine` };
  const reason = textAt(condition, "reason");
  if (reason === "WaitingForImage") return { type: "slow", link: "pod", message: `${label} waits: ${cause}` };
  if (reason === "ErrImagePull") return { type: "error", link: "pod", message: `${label} cannot pull: ${cause}` };
  const link = aboutVolumes.test(cause) ? "volume" : "pod";
  return { type: "wait", link, message: `${label} fits on no machine: ${cause}`, needsMachine: true };
}

const urgency = ["error", "wait", "slow"];

/** The one that says most. */
export function worstOf<One extends Trouble>(troubles: readonly (One | undefined)[]): One | undefined {
  return troubles
    .filter((one) => one !== undefined)
    .toSorted((one, other) => urgency.indexOf(one.type) - urgency.indexOf(other.type))[0];
}

/** For a Kubernetes pod on a live machine, or on none. */
export function podTrouble(pod: unknown, label: string): Trouble {
  const statuses = statusesOf(pod);
  const subjectOf = (container: unknown): string => {
    const name = textAt(container, "name");
    return statuses.length === 1 || name === label ? label : `container ${name} of ${label}`;
  };
  const found =
    placementTrouble(pod, label) ??
    worstOf(statuses.filter((one) => at(one, "ready") !== true).map((one) => containerTrouble(one, subjectOf(one))));
  if (found !== undefined) return found;
  const isRunning = textAt(pod, "status", "phase") === "Running";
  return {
    type: "slow",
    link: "pod",
    message: `${label} ${isRunning ? "runs, but is not ready" : "has not started yet"}`,
  };
}
