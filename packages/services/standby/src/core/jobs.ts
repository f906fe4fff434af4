/**
 * The Jobs that have ended, and whose writes a copy may lack. A Job waits a short while for the standbys. If that is in vain, it completes, and
 * stays in the record until they have caught up. A failover that loses its writes runs it again.
 */
import { isDamaged, isFailing, reportedAgeMs } from "./copies.ts";
import type { EndedJob, VolumeRecord } from "./record.ts";
import type { Situation } from "./situation.ts";
import { compareSnapshots } from "./snapshot-name.ts";

/** How long a Job waits for the standbys while the primary answers. */
const copyWaitMs = 15_000;
/** Enough for a failover, after which the Job runs again without ever having counted as complete. */
const failoverWaitMs = 45_000;
/** The oldest give way. */
const maxJobs = 100;
/** A failover changes them in its own transaction. */
export const maxRepeatedJobs = 20;
/** Of the Jobs that were deleted. */
export const maxNamedJobs = 8;
/** Ages are measured on other machines' clocks. */
const driftFactor = 1.05;

/** True if a Job of the namespace can have written something that a failover would lose. */
export function tracksJobs({ settings, standbys, outage, isSearching, isDeleted }: VolumeRecord): boolean {
  const copies = settings.isCopyOptional ? standbys.length : settings.copies;
  return copies > 0 && (outage === undefined || outage.mayGrow === true) && !isSearching && !isDeleted;
}

export function isSameRun(one: Pick<EndedJob, "uid" | "run">, other: Pick<EndedJob, "uid" | "run">): boolean {
  return one.uid === other.uid && one.run === other.run;
}

function hasWrites(copy: string | undefined, { snapshot }: EndedJob): boolean {
  return snapshot !== undefined && compareSnapshots(copy, snapshot) >= 0;
}

/** The Jobs whose writes are not known to be in a snapshot. */
export function jobsLostBy({ jobs = [] }: VolumeRecord, snapshot: string | undefined): readonly EndedJob[] {
  return jobs.filter((job) => !hasWrites(snapshot, job));
}

/** True if there are copies, and each has the writes. */
export function isCopied({ standbys }: VolumeRecord, job: EndedJob): boolean {
  const copies = standbys.flatMap(({ snapshot }) => snapshot ?? []);
  return copies.length > 0 && copies.every((copy) => hasWrites(copy, job));
}

/** The standbys that could get the writes of some Job now. */
export function awaitedStandbys(record: VolumeRecord, jobs: readonly EndedJob[], situation: Situation): string[] {
  if (isFailing(situation, record.primary)) return [];
  return record.standbys
    .filter(({ node }) => situation.reports.has(node) && !isFailing(situation, node) && !isDamaged(situation, node))
    .filter(({ snapshot }) => jobs.some((job) => !hasWrites(snapshot, job)))
    .map(({ node }) => node);
}

/** A snapshot that had all writes after the leader had seen the Job's end. */
function snapshotAfter(record: VolumeRecord, seenAgoMs: number, situation: Situation): string | undefined {
  const isLater = (node: string): boolean =>
    driftFactor * (reportedAgeMs(record, node, situation) ?? Infinity) <= seenAgoMs;
  return record.final ?? record.standbys.find(({ node }) => isLater(node))?.snapshot;
}

function advanced(record: VolumeRecord, before: EndedJob, situation: Situation): EndedJob {
  const seenAgoMs = situation.jobs?.seenAgoMs(before) ?? 0;
  const job = { ...before, snapshot: before.snapshot ?? snapshotAfter(record, seenAgoMs, situation) };
  const isSilent = !situation.reports.has(record.primary);
  const isAwaited = isSilent ? !isCopied(record, job) : awaitedStandbys(record, [job], situation).length > 0;
  const isReleased = !isAwaited || seenAgoMs >= (isSilent ? failoverWaitMs : copyWaitMs);
  return { ...job, isReleased: job.isReleased || isReleased };
}

/** Adds the Jobs that have ended, notes which copies have their writes, and drops those that no failover can undo any more. */
export function withJobs(record: VolumeRecord, situation: Situation): VolumeRecord {
  const { jobs: known = [], settings } = record;
  const ended = situation.jobs?.ended ?? [];
  const added = tracksJobs(record) ? ended.filter((job) => !known.some((one) => isSameRun(one, job))) : [];
  const earlier = known.filter(({ uid }) => added.every((job) => job.uid !== uid));
  const open = [...earlier, ...added.map((job) => ({ ...job, isReleased: false }))]
    .map((job) => advanced(record, job, situation))
    .filter((job) => !isCopied(record, job) || ended.some((one) => isSameRun(one, job)));
  // A copy that has the writes of the last deleted Job has those of the earlier ones. A few of these stay, to be named if they are lost.
  const superseded = open.filter((job) => situation.jobs?.exists(job) === false).slice(maxNamedJobs - 1, -1);
  const jobs = open.filter((job) => !superseded.includes(job)).slice(-maxJobs);
  return { ...record, jobs: jobs.length === 0 || settings.copies === 0 ? undefined : jobs };
}

/** Only an operator may give up the writes of a Job that will not run again. */
export function whyJobsNeedConsent(record: VolumeRecord, { jobs }: Situation): string | undefined {
  const lost = jobsLostBy(record, record.outage?.snapshot);
  const gone = lost.findLast((job) => jobs?.exists(job) === false) ?? lost.at(-maxRepeatedJobs - 1);
  return gone && `it may lack the work of job ${gone.name}, which counts as done and cannot run again`;
}
