/** The triggers of a job, and the CronJob of a scheduled one. */
import {
  type CronJob,
  type CronJobSpec,
  type Job,
  matchesBothDaysAnnotation,
  parseCronSchedule,
  skipsOverlapsAnnotation,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Fields } from "../fields.ts";

/** A fire that is later than this counts as missed. */
const lateSeconds = 60;

/** A CronJob in the shape of its Jobs, so that all that works on a service's template works on it too. */
export interface ScheduledJob extends Job {
  readonly schedule: Omit<CronJobSpec, "jobTemplate">;
}

export function isScheduled(object: KubernetesObject): object is ScheduledJob {
  return "schedule" in object;
}

/** Returns any object but a {@link ScheduledJob} as it is. */
export function asStored(object: KubernetesObject): KubernetesObject {
  if (!isScheduled(object)) return object;
  const { metadata, spec, schedule } = object;
  const jobTemplate = { metadata: { labels: metadata.labels ?? {} }, spec };
  const cronJob: CronJob = { apiVersion: "batch/v1", kind: "CronJob", metadata, spec: { ...schedule, jobTemplate } };
  return cronJob;
}

/** The reverse of {@link asStored}. */
export function fromStored(object: KubernetesObject): KubernetesObject {
  if (object.kind !== "CronJob") return object;
  const { jobTemplate, ...schedule } = (object as CronJob).spec;
  const job: ScheduledJob = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: object.metadata,
    spec: jobTemplate.spec,
    schedule,
  };
  return job;
}

/** Docker's Sunday is 0 or 7, and a CronJob's only 0. */
function withSundayAsZero(part: string): string {
  const [matched, first = "7", step = "1"] = /^(?:([0-7])-)?7(?:\/([1-9]\d*))?$/.exec(part) ?? [];
  if (matched === undefined) return part;
  const days = [0, 1, 2, 3, 4, 5, 6, 7].filter(
    (day) => day >= Number(first) && (day - Number(first)) % Number(step) === 0,
  );
  return days.map((day) => day % 7).join(",");
}

function cronOf(fields: Fields): string {
  const written = fields.text("cron") ?? "";
  const words = written.trim().split(/\s+/);
  const cron = words
    .map((word, index) => (index === 4 ? word.split(",").map(withSundayAsZero).join(",") : word))
    .join(" ");
  const parsed = parseCronSchedule(cron);
  if (typeof parsed === "string") fields.refuse("cron", `"${written}" is no schedule: ${parsed}`);
  return cron;
}

/** Under Docker, a day or weekday that begins with a star restricts the other, also if it has a step. */
function matchesBothDays(cron: string): boolean {
  const [, , day = "*", , weekday = "*"] = cron.split(" ");
  return day !== "*" && weekday !== "*" && (day.startsWith("*") || weekday.startsWith("*"));
}

function timeZoneOf(fields: Fields): string | undefined {
  const timeZone = fields.text("timezone") || undefined;
  try {
    new Date(0).toLocaleString("en", { timeZone });
    return timeZone;
  } catch {
    return fields.refuse("timezone", `expected a zone such as Europe/Paris, got "${timeZone}"`);
  }
}

function choiceOf(fields: Fields, key: string, usual: string, other: string): string {
  const value = fields.text(key) || usual;
  if (value !== usual && value !== other) fields.refuse(key, `expected ${usual} or ${other}, got "${value}"`);
  return value;
}

/** Undefined for a job without a schedule. */
export function scheduled(job: Job, fields: Fields): ScheduledJob | undefined {
  const triggers = fields.child("triggers");
  triggers.flag("manual");
  const [entry, ...others] = triggers.list("schedule");
  if (others.length > 0) triggers.refuse("schedule", `has ${others.length + 1} entries, and Docker too takes only one`);
  for (const other of others) for (const key of other.keys()) other.take(key);
  if (entry === undefined) return undefined;
  const timeZone = timeZoneOf(entry);
  const skipsOverlaps = choiceOf(entry, "concurrency", "forbid", "queue") === "forbid";
  const skipsMissed = choiceOf(entry, "missed_fires", "one", "skip") === "skip";
  const schedule = cronOf(entry);
  const annotations = {
    ...job.metadata.annotations,
    [skipsOverlapsAnnotation]: String(skipsOverlaps),
    ...(matchesBothDays(schedule) && { [matchesBothDaysAnnotation]: "true" }),
  };
  return {
    ...job,
    metadata: { ...job.metadata, annotations },
    schedule: {
      schedule,
      ...(timeZone !== undefined && { timeZone }),
      concurrencyPolicy: "Forbid",
      ...(skipsMissed && { startingDeadlineSeconds: lateSeconds }),
    },
  };
}
