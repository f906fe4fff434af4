import { messageOf, unlessFromFuture } from "@revoada/utils";
import { matchesBothDaysAnnotation, skipsOverlapsAnnotation } from "../../contract/cron-options.ts";
import { isSame } from "../../helpers/canonical.ts";
import { conditionOf, isConditionTrue } from "../../helpers/conditions.ts";
import { durationMs } from "../../helpers/int64.ts";
import { controllerReference, referenceTo } from "../../helpers/objects.ts";
import { pastTimeOf, timeOf, timestamp } from "../../helpers/time.ts";
import { withDefaults } from "../../defaults/with-defaults.ts";
import type { CronJob, Job } from "../../types/batch.ts";
import { isJobFinished } from "./job/job.ts";
import { type Moment, newIdentity, Plan } from "./plan.ts";

const component = "cronjob-controller";
const scheduledAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp";
/** The most missed runs that are enumerated. */
const maxMissed = 100;
/** How late a run may start if the time of the last one is from the future, so that missed runs are unknown. */
const lookBackMs = 60_000;
/** Jobs that never end would otherwise pile up. */
const maxActive = 1_000;

/** Bisects for the last schedule time up to `untilMs`. `knownMs` is an earlier one. */
function latestTime(after: (ms: number) => number | undefined, knownMs: number, untilMs: number): number {
  let latestMs = knownMs;
  for (let endMs = untilMs; latestMs < endMs;) {
    const middleMs = Math.floor((latestMs + endMs) / 2);
    const foundMs = after(middleMs) ?? Infinity;
    if (foundMs > middleMs && foundMs <= untilMs) latestMs = foundMs;
    else endMs = middleMs;
  }
  return latestMs;
}

/** Runs that were due before this time are too late to start. */
function deadlineOf({ metadata, spec }: CronJob, jobs: readonly Job[], wallMs: number): number {
  if (spec.startingDeadlineSeconds === undefined) return 0;
  const deadlineMs = wallMs - durationMs(spec.startingDeadlineSeconds);
  const hasEndedBefore = ({ status }: Job): boolean =>
    ["Complete", "Failed"].some((type) => {
      const end = conditionOf(status?.conditions, type);
      return end?.status === "True" && (timeOf(end.lastTransitionTime) ?? 0) < deadlineMs;
    });
  const isQueued = metadata.annotations?.[skipsOverlapsAnnotation] === "false" && !jobs.every(hasEndedBefore);
  return isQueued ? 0 : deadlineMs;
}

/** The latest missed schedule time and the next one. */
function dueTimes(
  cronJob: CronJob,
  jobs: readonly Job[],
  { nextTime, wallMs }: Moment,
): { readonly dueMs?: number; readonly nextMs?: number; readonly missed: number } {
  const { schedule, timeZone } = cronJob.spec;
  const matchesBothDays = cronJob.metadata.annotations?.[matchesBothDaysAnnotation] === "true";
  const createdMs = timeOf(cronJob.metadata.creationTimestamp) ?? wallMs;
  const storedMs = timeOf(cronJob.status?.lastScheduleTime) ?? createdMs;
  const servedMs = unlessFromFuture(storedMs, wallMs) ?? wallMs - lookBackMs;
  let missed = 0;
  let dueMs: number | undefined;
  const after = (ms: number): number | undefined => nextTime(schedule, timeZone, ms, { matchesBothDays });
  let nextMs = after(Math.max(servedMs, deadlineOf(cronJob, jobs, wallMs)));
  while (nextMs !== undefined && nextMs <= wallMs) {
    missed += 1;
    dueMs = missed > maxMissed ? latestTime(after, nextMs, wallMs) : nextMs;
    nextMs = after(dueMs);
  }
  return { missed, ...(dueMs === undefined ? {} : { dueMs }), ...(nextMs === undefined ? {} : { nextMs }) };
}

/** Naming the job after its minute prevents duplicates across controllers. */
function jobName({ metadata }: CronJob, atMs: number): string {
  return `${metadata.name}-${Math.floor(atMs / 60_000)}`;
}

function jobAt(cronJob: CronJob, atMs: number, moment: Moment): Job {
  const { namespace } = cronJob.metadata;
  const { metadata = {}, spec } = cronJob.spec.jobTemplate;
  return withDefaults<Job>({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      name: jobName(cronJob, atMs),
      ...newIdentity(moment, namespace),
      generation: 1,
      ...(metadata.labels === undefined ? {} : { labels: metadata.labels }),
      annotations: { ...metadata.annotations, [scheduledAnnotation]: timestamp(atMs) },
      ownerReferences: [controllerReference(cronJob)],
    },
    spec,
  });
}

/** Deletes the oldest finished jobs beyond the history limit. */
function trim(cronJob: CronJob, jobs: readonly Job[], plan: Plan): void {
  const { successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1 } = cronJob.spec;
  const startedMs = ({ status, metadata }: Job): number =>
    pastTimeOf(status?.startTime ?? metadata.creationTimestamp, plan.moment.wallMs) ?? 0;
  const oldestFirst = jobs.toSorted((one, other) => startedMs(one) - startedMs(other));
  for (const [type, limit] of [
    ["Complete", successfulJobsHistoryLimit],
    ["Failed", failedJobsHistoryLimit],
  ] as const) {
    const finished = oldestFirst.filter(({ status }) => isConditionTrue(status?.conditions, type));
    for (const job of finished.slice(0, Math.max(0, finished.length - limit)))
      if (!plan.isFull) plan.tryRemove(job, cronJob);
  }
}

/** Starts the due job if the concurrency policy allows it. Returns the active jobs. */
function start(
  cronJob: CronJob,
  active: readonly Job[],
  dueMs: number,
  plan: Plan,
): { readonly active: readonly Job[]; readonly isServed: boolean } {
  const tell = (type: "Normal" | "Warning", reason: string, message: string): void =>
    plan.event({ about: cronJob, type, reason, message, component });
  const { concurrencyPolicy = "Allow" } = cronJob.spec;
  if (concurrencyPolicy === "Forbid" && active.length > 0) {
    tell(
      "Normal",
      "JobAlreadyActive",
      "Not starting job because prior execution is running and concurrency policy is Forbid",
    );
    return { active, isServed: cronJob.metadata.annotations?.[skipsOverlapsAnnotation] === "true" };
  }
  if (concurrencyPolicy === "Allow" && active.length >= maxActive) {
    tell("Warning", "TooManyActiveJobs", `Not starting job because ${maxActive} earlier ones have not ended`);
    return { active, isServed: false };
  }
  if (concurrencyPolicy === "Replace")
    for (const job of active) {
      plan.remove(job);
      tell("Normal", "SuccessfulDelete", `Deleted job ${job.metadata.name}`);
    }
  const job = jobAt(cronJob, dueMs, plan.moment);
  plan.put(job);
  tell("Normal", "SuccessfulCreate", `Created job ${job.metadata.name}`);
  return { active: concurrencyPolicy === "Replace" ? [job] : [...active, job], isServed: true };
}

/** Reconciles a CronJob. `jobs`: the jobs it controls. */
export function reconcileCronJob(cronJob: CronJob, jobs: readonly Job[], moment: Moment): Plan {
  const plan = new Plan(moment);
  if (cronJob.metadata.deletionTimestamp !== undefined) return plan;
  trim(cronJob, jobs, plan);
  let active: readonly Job[] = jobs.filter(
    (job) => !isJobFinished(job) && job.metadata.deletionTimestamp === undefined,
  );
  let { lastScheduleTime } = cronJob.status ?? {};
  if (cronJob.spec.suspend !== true) {
    let times: ReturnType<typeof dueTimes> = { missed: 0 };
    try {
      times = dueTimes(cronJob, jobs, moment);
    } catch (error) {
      const message = messageOf(error);
      plan.event({ about: cronJob, type: "Warning", reason: "UnparseableSchedule", message, component });
    }
    const { dueMs, nextMs, missed } = times;
    if (nextMs !== undefined) plan.again(nextMs);
    if (missed > maxMissed) {
      const message =
        "too many missed start times; only the latest is run. Set startingDeadlineSeconds or check the clock";
      plan.event({ about: cronJob, type: "Warning", reason: "TooManyMissedTimes", message, component });
    }
    if (dueMs !== undefined) {
      const isMade = jobs.some(({ metadata }) => metadata.name === jobName(cronJob, dueMs));
      const started = isMade ? { active, isServed: true } : start(cronJob, active, dueMs, plan);
      ({ active } = started);
      if (started.isServed) lastScheduleTime = timestamp(dueMs);
    }
  }
  const ends = jobs.flatMap(({ status }) => status?.completionTime ?? []).toSorted();
  const lastSuccessfulTime = [cronJob.status?.lastSuccessfulTime ?? "", ...ends]
    .filter((time) => pastTimeOf(time, moment.wallMs) !== undefined)
    .toSorted()
    .at(-1);
  const status = {
    ...(active.length === 0 ? {} : { active: active.map(referenceTo) }),
    ...(lastScheduleTime === undefined ? {} : { lastScheduleTime }),
    ...(lastSuccessfulTime === undefined ? {} : { lastSuccessfulTime }),
  };
  if (!isSame(status, cronJob.status)) plan.put({ ...cronJob, status } as CronJob);
  return plan;
}
