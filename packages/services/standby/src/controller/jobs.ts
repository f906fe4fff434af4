/** What a decision about a volume changes in the Jobs of its namespace. See `core/jobs.ts`. */
import { claimText, type Stored } from "@revoada/pod-host/internal/volumes";
import { lostJobsAnnotation, writesCopiedCondition } from "@revoada/workload/internal/agent";
import {
  isConditionTrue,
  isPodFinished,
  type Job,
  lostWritesAnnotation,
  type PersistentVolumeClaim,
  timestamp,
  valueOf,
  withCondition,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Decision } from "../core/decide.ts";
import { isCopied, isSameRun, maxNamedJobs, maxRepeatedJobs, tracksJobs } from "../core/jobs.ts";
import type { JobRun, VolumeRecord } from "../core/record.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import type { Change, ControllerContext } from "./context.ts";

/** Bounds a transaction. A Job does not count again the pods that stay. */
const maxDeletedPods = 20;
const maxReleases = 20;

function runOf({ metadata, status }: Job): JobRun {
  return { name: metadata.name, uid: metadata.uid ?? "", run: `${status?.startTime} ${status?.succeeded ?? 0}` };
}

function isWaiting({ status }: Job): boolean {
  return isConditionTrue(status?.conditions, "SuccessCriteriaMet");
}

export function storedJob(cache: ClusterCache, { claim }: VolumeRecord, run: JobRun): Stored<Job> | undefined {
  const job = cache.get<Job>({ group: "batch", kind: "Job", namespace: claim.namespace, name: run.name });
  const { uid, deletionTimestamp } = job?.object.metadata ?? {};
  return uid === run.uid && deletionTimestamp === undefined ? job : undefined;
}

/** The Jobs that wait for copies. `byPods` adds those that will, since their controller may have been lost with the primary. */
export function endedJobs(cache: ClusterCache, { claim }: VolumeRecord, byPods: boolean): readonly JobRun[] {
  const hasEnded = (job: Job): boolean => {
    const pods = cache.podsOfJob(job).map(({ object }) => object);
    const hasSucceeded = job.spec.completions === 0 || pods.some(({ status }) => status?.phase === "Succeeded");
    return hasSucceeded && pods.every(isPodFinished);
  };
  const jobs = cache.openJobsIn(claim.namespace).map(({ object }) => object);
  return jobs.filter((job) => isWaiting(job) || (byPods && hasEnded(job))).map(runOf);
}

function release({ cache, clock }: ControllerContext, job: Stored<Job>, own: VolumeRecord): readonly Change[] {
  const run = runOf(job.object);
  const others = cache.recordsIn(own.claim.namespace).filter(({ id }) => id !== own.id);
  const lacking: string[] = [];
  for (const record of [own, ...others].filter(({ id, claim }) => cache.idOfClaim(claim) === id)) {
    const entry = record.jobs?.find((one) => isSameRun(one, run));
    if (tracksJobs(record) && entry?.isReleased !== true) return [];
    if (entry !== undefined && !isCopied(record, entry)) lacking.push(claimText(record.claim));
  }
  const outcome =
    lacking.length === 0
      ? ({ status: "True", reason: "Copied", message: "the standbys have its writes" } as const)
      : ({
          status: "False",
          reason: "NotCopied",
          message: `a standby of ${lacking.join(", ")} is missing or behind`,
        } as const);
  const { status } = job.object;
  const now = timestamp(clock.wallMs());
  const conditions = withCondition(status?.conditions, { type: writesCopiedCondition, ...outcome }, now);
  return [{ ...job, next: valueOf({ ...job.object, status: { ...status, conditions } } as Job) }];
}

/** Without a status, a Job starts from the beginning. */
function runAgain(job: Stored<Job>, lostMs: number): Change {
  const { metadata } = job.object;
  const annotations = { ...metadata.annotations, [lostWritesAnnotation]: String(lostMs) };
  return { ...job, next: valueOf({ ...job.object, metadata: { ...metadata, annotations }, status: {} } as Job) };
}

/** Runs the Jobs again whose writes a failover loses, in its commit. Otherwise lets those complete that no volume waits for. */
export function jobChanges(context: ControllerContext, { record, lostMs, lostJobs = [] }: Decision): readonly Change[] {
  const { cache } = context;
  if (lostMs === undefined) {
    const waiting = cache.openJobsIn(record.claim.namespace).filter(({ object }) => isWaiting(object));
    return waiting.flatMap((job) => release(context, job, record)).slice(0, maxReleases);
  }
  const jobs = lostJobs.slice(-maxRepeatedJobs).flatMap((run) => storedJob(cache, record, run) ?? []);
  const pods = jobs
    .flatMap(({ object }) => cache.podsOfJob(object))
    .filter(({ object }) => isPodFinished(object))
    .toSorted((one, other) => other.revision - one.revision);
  return [
    ...jobs.map((job) => runAgain(job, lostMs)),
    ...pods.slice(0, maxDeletedPods).map((pod) => ({ ...pod, next: "delete" as const })),
  ];
}

/** The claim with a lasting note of the work that a failover loses and cannot repeat. An event expires. */
export function withLostJobs(
  cache: ClusterCache,
  claim: PersistentVolumeClaim,
  { record, lostJobs = [] }: Decision,
): PersistentVolumeClaim {
  const gone = lostJobs.filter((run) => storedJob(cache, record, run) === undefined).map(({ name }) => name);
  if (gone.length === 0) return claim;
  const { metadata } = claim;
  const earlier = metadata.annotations?.[lostJobsAnnotation]?.split(",") ?? [];
  const names = [...new Set([...earlier, ...gone])].slice(-2 * maxNamedJobs).join();
  return { ...claim, metadata: { ...metadata, annotations: { ...metadata.annotations, [lostJobsAnnotation]: names } } };
}

/** The Jobs that a failover catches in the middle of their work, and that go on. Only their users can tell whether they had written. */
export function outlivingJobs(
  cache: ClusterCache,
  { record, lostJobs = [] }: Decision,
  lostNode: string,
): readonly Job[] {
  const hasWorked = ({ object: { spec, status } }: Stored<Pod>): boolean =>
    status?.phase === "Succeeded" || (status?.phase === "Running" && spec.nodeName !== lostNode);
  const ended = [...lostJobs, ...(record.jobs ?? [])];
  return cache
    .openJobsIn(record.claim.namespace)
    .map(({ object }) => object)
    .filter((job) => ended.every(({ uid }) => uid !== job.metadata.uid) && cache.podsOfJob(job).some(hasWorked));
}
