import { unlessFromFuture } from "@revoada/utils";
import { maxCopyWaitMs, needsCopies } from "../../../contract/job-copies.ts";
import { isSame } from "../../../helpers/canonical.ts";
import { conditionOf, isConditionTrue, withCondition } from "../../../helpers/conditions.ts";
import { isPodActive, isPodFinished, isPodReady } from "../../../helpers/pods.ts";
import { deadlineStart, pastTimeOf, timeOf, timestamp } from "../../../helpers/time.ts";
import type { Job, JobStatus } from "../../../types/batch.ts";
import type { Condition } from "../../../types/meta.ts";
import type { Pod } from "../../../types/pod.ts";
import { foregroundFinalizer } from "../garbage.ts";
import { claimOwned } from "../owned.ts";
import { Plan, type Moment } from "../plan.ts";
import { resumeIfDue } from "./delay.ts";
import { formatIndexes, indexOf, isWantedIndex } from "./indexes.ts";
import { jobPod, withJobSelector } from "./job-pod.ts";
import { asCounted, countPods, endOf, type Tally, type Verdict, verdictOf } from "./outcome.ts";

const component = "job-controller";
/** The back-off doubles with each consecutive failure. */
const minBackoffMs = 10_000;
const maxBackoffMs = 600_000;
/** The most pods created per reconcile. */
const maxBurst = 50;

/** True if a Job is complete or failed. */
export function isJobFinished({ status }: Job): boolean {
  return isConditionTrue(status?.conditions, "Complete") || isConditionTrue(status?.conditions, "Failed");
}

/** The end of the back-off for the failures since the last success. */
function retryAtMs(pods: readonly Pod[], nowMs: number): number {
  const endedMs = (pod: Pod): number =>
    unlessFromFuture(endOf(pod), nowMs) ?? pastTimeOf(pod.metadata.creationTimestamp, nowMs) ?? 0;
  // The loss of a node says nothing about the program.
  const endsIn = (phase: string): readonly number[] =>
    pods.filter(({ status }) => status?.phase === phase && status.reason !== "NodeLost").map(endedMs);
  const lastSuccessMs = Math.max(0, ...endsIn("Succeeded"));
  const failures = endsIn("Failed").filter((endMs) => endMs >= lastSuccessMs);
  if (failures.length === 0) return 0;
  return Math.max(...failures) + Math.min(maxBackoffMs, minBackoffMs * 2 ** (failures.length - 1));
}

/** Creates or deletes pods to reach the parallelism, and returns the active ones. */
function scale(job: Job, pods: readonly Pod[], tally: Tally, plan: Plan): readonly Pod[] {
  const { parallelism = 1, completions, completionMode } = job.spec;
  const active = pods.filter(isPodActive);
  const outOfRange = active.filter((pod) => !isWantedIndex(job, indexOf(pod) ?? 0));
  if (outOfRange.length > 0) return remove(job, active, outOfRange, plan);
  const left = completions === undefined ? parallelism : completions - tally.succeeded;
  // Without a number of completions, the first success means that there is no more work.
  const wanted = completions === undefined && tally.succeeded > 0 ? active.length : Math.min(parallelism, left);
  if (active.length > wanted) {
    const surplus = active.toSorted((one, other) => Number(isPodReady(one)) - Number(isPodReady(other)));
    return remove(job, active, surplus.slice(0, active.length - Math.max(0, wanted)), plan);
  }
  const occupying = job.spec.podReplacementPolicy === "Failed" ? pods.filter((pod) => !isPodFinished(pod)) : active;
  const missing = Math.min(maxBurst, wanted - occupying.length);
  const isBackingOff = (related: readonly Pod[]): boolean => {
    const atMs = retryAtMs(related, plan.moment.wallMs);
    plan.again(atMs);
    return plan.moment.wallMs < atMs;
  };
  const isPerIndex = completionMode === "Indexed" && job.spec.backoffLimitPerIndex !== undefined;
  if (missing <= 0 || (!isPerIndex && isBackingOff(pods))) return active;
  const busy = new Set(pods.filter((pod) => !isPodFinished(pod)).map(indexOf));
  const created: Pod[] = [];
  for (let index = 0; created.length < missing && !plan.isFull; index += 1) {
    if (completionMode === "Indexed" && index >= (completions ?? 0)) break;
    if (completionMode === "Indexed" && (busy.has(index) || tally.completed.has(index))) continue;
    if (isPerIndex && (tally.failedIndexes.has(index) || isBackingOff(pods.filter((pod) => indexOf(pod) === index))))
      continue;
    const pod = plan.createPod(
      jobPod(job, completionMode === "Indexed" ? index : undefined, plan.moment),
      job,
      component,
    );
    if (pod === undefined) break;
    created.push(pod);
    recordEvent(job, "SuccessfulCreate", `Created pod: ${pod.metadata.name}`, plan);
  }
  return [...active, ...created];
}

function remove(job: Job, active: readonly Pod[], surplus: readonly Pod[], plan: Plan): readonly Pod[] {
  const kept = new Set(active);
  for (const pod of surplus) {
    if (plan.isFull) break;
    if (!plan.tryRemove(asCounted(pod), job)) continue;
    kept.delete(pod);
    recordEvent(job, "SuccessfulDelete", `Deleted pod: ${pod.metadata.name}`, plan);
  }
  return [...kept];
}

function recordEvent(job: Job, reason: string, message: string, plan: Plan): void {
  const type = /^(Completed|Resumed|Suspended|Successful)/.test(reason) ? "Normal" : "Warning";
  plan.event({ about: job, type, reason, message, component });
}

/** Deletes a Job and its pods after `ttlSecondsAfterFinished`. */
function expire(job: Job, plan: Plan): void {
  const { ttlSecondsAfterFinished } = job.spec;
  if (ttlSecondsAfterFinished === undefined || job.metadata.deletionTimestamp !== undefined) return;
  const { conditions = [] } = job.status ?? {};
  const end = conditions.find(({ type, status }) => (type === "Complete" || type === "Failed") && status === "True");
  const lastTransitionTime = deadlineStart(end?.lastTransitionTime, plan.moment.wallMs);
  if (end?.lastTransitionTime !== undefined && end.lastTransitionTime !== lastTransitionTime) {
    const redated = conditions.map((condition) => (condition === end ? { ...end, lastTransitionTime } : condition));
    plan.put({ ...job, status: { ...job.status, conditions: redated } } as Job);
    return;
  }
  const atMs = (timeOf(lastTransitionTime) ?? plan.moment.wallMs) + ttlSecondsAfterFinished * 1000;
  plan.again(atMs);
  if (plan.moment.wallMs < atMs) return;
  const finalizers = [...(job.metadata.finalizers ?? []), foregroundFinalizer];
  plan.remove({ ...job, metadata: { ...job.metadata, finalizers } });
}

/** True while a Job that has succeeded waits for the controller of standby volumes. */
function awaitsCopies(job: Job, hasStandbys: () => boolean, plan: Plan): boolean {
  if (!needsCopies(job) || !hasStandbys()) return false;
  const { wallMs } = plan.moment;
  const since = conditionOf(job.status?.conditions, "SuccessCriteriaMet")?.lastTransitionTime;
  const untilMs = (since === undefined ? wallMs : (pastTimeOf(since, wallMs) ?? 0)) + maxCopyWaitMs;
  plan.again(untilMs);
  return wallMs < untilMs;
}

/** Computes the status. The terminal condition is added once all pods have stopped. */
function statusOf(
  job: Job,
  view: {
    readonly tally: Tally;
    readonly running: readonly Pod[];
    readonly terminating: number;
    readonly verdict: Verdict | undefined;
    readonly isHeld: boolean;
  },
  plan: Plan,
): JobStatus {
  const { tally, running, terminating, verdict, isHeld } = view;
  const now = timestamp(plan.moment.wallMs);
  const { suspend = false, completionMode } = job.spec;
  let { conditions } = job.status ?? {};
  const setCondition = (condition: Condition): void => {
    conditions = withCondition(conditions, { ...condition, lastProbeTime: now }, now);
  };
  const wasSuspended = conditionOf(conditions, "Suspended") !== undefined;
  if (suspend && verdict === undefined)
    setCondition({ type: "Suspended", status: "True", reason: "JobSuspended", message: "Job suspended" });
  else if (wasSuspended && !suspend)
    setCondition({ type: "Suspended", status: "False", reason: "JobResumed", message: "Job resumed" });
  const isOver = verdict !== undefined && !tally.isPartial && running.length + terminating === 0 && !isHeld;
  if (verdict !== undefined) {
    const { type, reason, message } = verdict;
    setCondition({ type: type === "Failed" ? "FailureTarget" : "SuccessCriteriaMet", status: "True", reason, message });
    if (isOver) setCondition({ type, status: "True", reason, message });
  }
  const { startTime } = job.status ?? {};
  return {
    ...(suspend ? {} : { startTime: deadlineStart(startTime, plan.moment.wallMs) }),
    ...(conditions === undefined ? {} : { conditions }),
    ...(isOver && verdict.type === "Complete" ? { completionTime: now } : {}),
    ...(running.length === 0 ? {} : { active: running.length }),
    ready: running.filter(isPodReady).length,
    terminating,
    ...(tally.succeeded === 0 ? {} : { succeeded: tally.succeeded }),
    ...(tally.failedIndexes.size === 0 ? {} : { failedIndexes: formatIndexes(tally.failedIndexes) }),
    ...(tally.failed === 0 ? {} : { failed: tally.failed }),
    ...(completionMode === "Indexed" && tally.completed.size > 0
      ? { completedIndexes: formatIndexes(tally.completed) }
      : {}),
  };
}

/** Reconciles a Job. `hasStandbys` tells whether a claim of its namespace has. */
export function reconcileJob(given: Job, candidates: readonly Pod[], hasStandbys: () => boolean, moment: Moment): Plan {
  const plan = new Plan(moment);
  const job = withJobSelector(given);
  const pods = claimOwned(job, job.spec.selector, candidates, plan);
  if (isJobFinished(job)) {
    expire(job, plan);
    return plan;
  }
  const isManagedElsewhere = job.spec.managedBy !== undefined && job.spec.managedBy !== "kubernetes.io/job-controller";
  if (isManagedElsewhere || job.metadata.deletionTimestamp !== undefined) return plan;
  if (resumeIfDue(job, plan)) return plan;
  const tally = countPods(job, pods, plan);
  const active = pods.filter(isPodActive);
  const verdict = verdictOf(job, tally, active, plan);
  const isStopped = verdict !== undefined || job.spec.suspend === true;
  const running = isStopped ? remove(job, active, active, plan) : scale(job, pods, tally, plan);
  const kept = new Set(running);
  const terminating = pods.filter((pod) => !isPodFinished(pod) && !kept.has(pod) && !plan.drops(pod)).length;
  const isHeld = verdict?.type === "Complete" && awaitsCopies(job, hasStandbys, plan);
  const status = statusOf(job, { tally, running, terminating, verdict, isHeld }, plan);
  if (isSame(status, job.status) && job === given) return plan;
  const next = { ...job, status } as Job;
  plan.put(next);
  const isSuspended = isConditionTrue(status.conditions, "Suspended");
  if (isSuspended !== isConditionTrue(job.status?.conditions, "Suspended"))
    recordEvent(next, isSuspended ? "Suspended" : "Resumed", isSuspended ? "Job suspended" : "Job resumed", plan);
  if (isJobFinished(next) && verdict !== undefined)
    recordEvent(
      next,
      verdict.type === "Complete" ? "Completed" : verdict.reason,
      verdict.type === "Complete" ? "Job completed" : verdict.message,
      plan,
    );
  return plan;
}
