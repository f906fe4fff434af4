/** Counts a Job's finished pods and decides whether the Job has succeeded or failed. */
import { conditionOf } from "../../../helpers/conditions.ts";
import { durationMs } from "../../../helpers/int64.ts";
import { createdMs } from "../../../helpers/objects.ts";
import { isPodFinished } from "../../../helpers/pods.ts";
import { deadlineStart, timeOf } from "../../../helpers/time.ts";
import type { Job, PodFailurePolicyRule } from "../../../types/batch.ts";
import type { Pod } from "../../../types/pod.ts";
import type { Plan } from "../plan.ts";
import { indexOf, isWantedIndex, parseIndexes } from "./indexes.ts";

/** Marks pods that the Job's status already counts. */
const countedAnnotation = "revoada.dev/counted";

/** The outcome of a Job. It becomes final when the remaining pods have stopped. */
export interface Verdict {
  readonly type: "Complete" | "Failed";
  readonly reason: string;
  readonly message: string;
}

/** The finished pods of a Job. */
export interface Tally {
  readonly succeeded: number;
  readonly failed: number;
  readonly completed: ReadonlySet<number>;
  readonly failedIndexes: ReadonlySet<number>;
  /** A pod that matched a `FailJob` rule. */
  readonly fatal: Pod | undefined;
  /** The plan was full before all finished pods were counted. */
  readonly isPartial: boolean;
}

function matchesRule({ status }: Pod, { onExitCodes, onPodConditions = [] }: PodFailurePolicyRule): boolean {
  if (onExitCodes === undefined)
    return onPodConditions.some(
      (wanted) => conditionOf(status?.conditions, wanted.type)?.status === (wanted.status ?? "True"),
    );
  const { containerName, operator, values } = onExitCodes;
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(({ name, state }) => {
    const code = state?.terminated?.exitCode ?? 0;
    return code !== 0 && name === (containerName ?? name) && values.includes(code) === (operator === "In");
  });
}

/** True for a running pod that is being deleted. It counts as failed at once, because its object goes when it has stopped. */
function isInterrupted({ metadata, status }: Pod): boolean {
  return metadata.deletionTimestamp !== undefined && status?.phase === "Running";
}

/** When a finished pod ended. Runtimes tell that by their machine's clock, which may be in 1970. */
export function endOf(pod: Pod): number {
  const ends = (pod.status?.containerStatuses ?? []).map(({ state }) => timeOf(state?.terminated?.finishedAt) ?? 0);
  const end = Math.max(0, ...ends);
  return Math.max(end, createdMs(pod));
}

export function isCounted({ metadata }: Pod): boolean {
  return metadata.annotations?.[countedAnnotation] !== undefined;
}

/** The pod with the mark that keeps it from being counted. */
export function asCounted(pod: Pod): Pod {
  const annotations = { ...pod.metadata.annotations, [countedAnnotation]: "true" };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

/** What the pod failure policy prescribes for a pod; undefined unless the pod failed. */
function failureAction({ spec }: Job, pod: Pod): PodFailurePolicyRule["action"] | undefined {
  if (pod.status?.phase !== "Failed" && !isInterrupted(pod)) return undefined;
  return spec.podFailurePolicy?.rules.find((rule) => matchesRule(pod, rule))?.action ?? "Count";
}

/** Adds newly finished pods to the counts in the Job's status, and marks them as counted. */
export function countPods(job: Job, pods: readonly Pod[], plan: Plan): Tally {
  const { status = {}, spec } = job;
  const wanted = (text?: string): Set<number> =>
    new Set([...parseIndexes(text)].filter((index) => isWantedIndex(job, index)));
  const completed = wanted(status.completedIndexes);
  const failedIndexes = wanted(status.failedIndexes);
  let { succeeded = 0, failed = 0 } = status;
  let fatal: Pod | undefined;
  let isPartial = false;
  for (const pod of pods) {
    if (!(isPodFinished(pod) || isInterrupted(pod)) || isCounted(pod)) continue;
    isPartial = plan.isFull;
    if (isPartial) break;
    plan.put(asCounted(pod));
    const action = failureAction(job, pod);
    const index = indexOf(pod);
    if (action === undefined) succeeded += 1;
    else if (action !== "Ignore") failed += 1;
    if (action === "FailJob") fatal ??= pod;
    if (index === undefined || !isWantedIndex(job, index)) continue;
    if (action === undefined) completed.add(index);
    else if (spec.backoffLimitPerIndex !== undefined) {
      const failures = pods.filter((other) => indexOf(other) === index && failureAction(job, other) === "Count");
      if (action === "FailIndex" || failures.length > spec.backoffLimitPerIndex) failedIndexes.add(index);
    }
  }
  return {
    succeeded: spec.completionMode === "Indexed" ? completed.size : succeeded,
    failed,
    completed,
    failedIndexes,
    fatal,
    isPartial,
  };
}

function failureOf(
  { spec, status }: Job,
  tally: Tally,
  active: readonly Pod[],
  plan: Plan,
): Omit<Verdict, "type"> | undefined {
  const { backoffLimitPerIndex, maxFailedIndexes = Infinity, completions = 0, activeDeadlineSeconds } = spec;
  const { backoffLimit = backoffLimitPerIndex === undefined ? 6 : Infinity } = spec;
  const { fatal, failedIndexes } = tally;
  if (fatal !== undefined)
    return {
      reason: "PodFailurePolicy",
      message: `Pod ${fatal.metadata.namespace}/${fatal.metadata.name} failed matching a FailJob rule`,
    };
  const restarts = active
    .flatMap((pod) => [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])])
    .reduce((total, { restartCount }) => total + restartCount, 0);
  const hasRestartedTooOften =
    spec.template.spec.restartPolicy === "OnFailure" && restarts > 0 && restarts >= backoffLimit;
  if (tally.failed > backoffLimit || hasRestartedTooOften)
    return { reason: "BackoffLimitExceeded", message: "Job has reached the specified backoff limit" };
  if (activeDeadlineSeconds !== undefined && spec.suspend !== true) {
    const deadlineMs =
      (timeOf(deadlineStart(status?.startTime, plan.moment.wallMs)) ?? plan.moment.wallMs) +
      durationMs(activeDeadlineSeconds);
    plan.again(deadlineMs);
    if (plan.moment.wallMs >= deadlineMs)
      return { reason: "DeadlineExceeded", message: "Job was active longer than specified deadline" };
  }
  if (failedIndexes.size > maxFailedIndexes)
    return {
      reason: "MaxFailedIndexesExceeded",
      message: "Job has exceeded the specified maximal number of failed indexes",
    };
  if (failedIndexes.size > 0 && failedIndexes.size + tally.succeeded >= completions)
    return { reason: "FailedIndexes", message: "Job has failed indexes" };
  return undefined;
}

function successOf(
  { spec }: Job,
  { succeeded, completed }: Tally,
  active: readonly Pod[],
): Omit<Verdict, "type"> | undefined {
  const rule = (spec.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount }) => {
    const required = succeededIndexes === undefined ? completed : parseIndexes(succeededIndexes);
    return [...completed].filter((index) => required.has(index)).length >= Math.max(1, succeededCount ?? required.size);
  });
  if (rule >= 0) return { reason: "SuccessPolicy", message: `Matched rules at index ${rule}` };
  const isDone = spec.completions === undefined ? succeeded > 0 && active.length === 0 : succeeded >= spec.completions;
  return isDone ? { reason: "CompletionsReached", message: "Reached expected number of succeeded pods" } : undefined;
}

/** Decides the outcome. A recorded one stands, because stopping the remaining pods removes its evidence. */
export function verdictOf(job: Job, tally: Tally, active: readonly Pod[], plan: Plan): Verdict | undefined {
  for (const { type, status, reason = "", message = "" } of job.status?.conditions ?? []) {
    if (status === "True" && type === "FailureTarget") return { type: "Failed", reason, message };
    if (status === "True" && type === "SuccessCriteriaMet") return { type: "Complete", reason, message };
  }
  // Waits until all pods are counted. A `FailJob` match is recorded at once, because counted pods are not examined again.
  if (tally.isPartial && tally.fatal === undefined) return undefined;
  const failure = failureOf(job, tally, active, plan);
  if (failure !== undefined) return { type: "Failed", ...failure };
  const success = successOf(job, tally, active);
  return success && { type: "Complete", ...success };
}
