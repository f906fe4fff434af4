/** How a program of Kubernetes fares. */
import {
  at,
  conditionIn,
  endedAnnotation,
  listAt,
  numberAt,
  parseEndings,
  textAt,
} from "@revoada/workload/internal/objects";
import type { Health, Trouble } from "./part.ts";
import { crashesOf, failureOf, howEnded, podTrouble, worstOf } from "./pod-trouble.ts";
import { activeOf, error, isReady, lostTrouble, type Subject } from "./subject.ts";

/** Undefined unless all replicas have ended by themselves, as a service of a Compose project can. */
function ended({ row, object, label, isVisited }: Subject): Health | undefined {
  const endings = parseEndings(textAt(object, "metadata", "annotations", endedAnnotation));
  if (row?.kind !== "Deployment" || endings.length < (row.wanted ?? 1)) return undefined;
  const failure = endings.find(({ exitCode }) => exitCode !== 0);
  if (failure === undefined && isVisited !== true) return { state: "stopped", isDone: true };
  const remedy = `To start it, run: revoada compose -p ${row.namespace} start ${label}`;
  return { state: "unready", trouble: error(`${label} ${howEnded(failure)}, and is not restarted. ${remedy}`) };
}

function replicated(subject: Subject): Health {
  const { row, label, pods } = subject;
  if (row?.wanted === 0) return { state: "stopped" };
  const end = ended(subject);
  if (end !== undefined) return end;
  const active = activeOf(pods);
  const crashes = crashesOf(active.map(({ value }) => value));
  const stalled = row?.why ? error(`${label} cannot start a new pod: ${row.why}`) : undefined;
  const troubles = active
    .filter((pod) => !isReady(pod) && !pod.isLost && textAt(pod.value, "metadata", "deletionTimestamp") === "")
    .map(({ value }) => podTrouble(value, label));
  if (active.some(isReady)) {
    const trouble = worstOf(troubles.filter(({ type }) => type !== "slow")) ?? stalled;
    return { state: trouble === undefined ? "ready" : "impaired", trouble, crashes };
  }
  // A replacement says more than the pod that it replaces.
  const trouble = worstOf(troubles) ?? worstOf(active.map((pod) => lostTrouble(pod, label))) ?? stalled;
  return {
    state: "unready",
    trouble: trouble ?? {
      type: "wait",
      link: "pod",
      message: `${label} ${active.length > 0 ? "is being replaced" : "has no pod"}`,
    },
    crashes,
  };
}

/** A run that fails now and then is retried, so only one that cannot go on counts. */
function stuckRun({ label, pods }: Subject): Trouble | undefined {
  const troubles = activeOf(pods).map((pod) => lostTrouble(pod, label) ?? podTrouble(pod.value, label));
  const found = worstOf(troubles.filter(({ type, needsMachine }) => type === "error" || needsMachine === true));
  return found && { ...found, link: "job" };
}

function howFailed({ pods }: Subject, job: unknown): string {
  if (textAt(conditionIn(job, "Failed", "True"), "reason") === "DeadlineExceeded") return "exceeds its deadline";
  const newest = pods.toSorted((one, other) => other.row.createdMs - one.row.createdMs);
  return newest.map(({ value }) => failureOf(value)).find(Boolean) ?? "fails";
}

function scheduled(subject: Subject): Health {
  const { object, jobs } = subject;
  if (at(object, "spec", "suspend") === true) return { state: "stopped" };
  const timeOf = (value: unknown, ...path: readonly string[]): number => Date.parse(textAt(value, ...path)) || 0;
  const createdMs = (job: unknown): number => timeOf(job, "metadata", "creationTimestamp");
  const successMs = timeOf(object, "status", "lastSuccessfulTime");
  const dueMs = timeOf(object, "status", "lastScheduleTime");
  const [failed] = jobs
    .filter((job) => conditionIn(job, "Failed", "True") !== undefined && createdMs(job) > successMs)
    .toSorted((one, other) => createdMs(other) - createdMs(one));
  // With `failedJobsHistoryLimit: 0` only the times tell.
  const hasVanished = jobs.every((job) => createdMs(job) < dueMs) && successMs < dueMs;
  const hasFailed = failed !== undefined || (hasVanished && listAt(object, "status", "active").length === 0);
  const trouble = stuckRun(subject);
  const state = trouble === undefined ? "ready" : "impaired";
  if (!hasFailed) return { state, trouble };
  const wasRetried =
    textAt(conditionIn(failed, "Failed", "True"), "reason") === "BackoffLimitExceeded" &&
    numberAt(failed, "spec", "backoffLimit") !== 0;
  return {
    state,
    trouble,
    failedRun: { atMs: createdMs(failed) || dueMs, wasRetried, how: howFailed(subject, failed) },
  };
}

function oneShot(subject: Subject): Health {
  const { row, label, object } = subject;
  if (row?.tone === "idle" || at(object, "spec", "suspend") === true) return { state: "stopped" };
  const failure: Trouble = { type: "error", link: "job", message: `${label} ${howFailed(subject, object)}` };
  const trouble = row?.tone === "bad" ? failure : stuckRun(subject);
  return { state: trouble === undefined ? "ready" : "impaired", trouble };
}

export function healthOf(subject: Subject): Health {
  const kind = subject.row?.kind;
  if (kind === "CronJob") return scheduled(subject);
  return kind === "Job" ? oneShot(subject) : replicated(subject);
}
