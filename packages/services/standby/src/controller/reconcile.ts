/** Reconciles one volume. */
import { isDeepStrictEqual } from "node:util";
import { claimText } from "@revoada/pod-host/internal/volumes";
import { messageOf } from "@revoada/utils";
import {
  isAdjustable,
  isStandbyReclaimable,
  limitBytesOf,
  noLimitBytes,
  type PersistentVolume,
  primaryOf,
  replacedPoolAnnotation,
  seedOf,
  standbyParametersOf,
  type StandbySettings,
} from "@revoada/workload/internal/objects";
import { handOverTarget } from "../core/damage.ts";
import { decide, type Decision } from "../core/decide.ts";
import { shorteningOf } from "../core/history.ts";
import { awaitedStandbys, maxRepeatedJobs } from "../core/jobs.ts";
import { checkIntervalMs } from "../core/loss-bound.ts";
import { unusedPoolProblem } from "../core/problems.ts";
import { asDeleted, newRecord, type VolumeRecord } from "../core/record.ts";
import { hasNoPool } from "../core/report.ts";
import { withoutEndedRollback } from "../core/rollback.ts";
import { recordOf, recordRef, recordValue } from "../records.ts";
import { settingsFrom, sizeOf } from "../requests.ts";
import { type Change, commit, type ControllerContext } from "./context.ts";
import { podChanges, storageChanges, type Subject } from "./effects.ts";
import { jobChanges, outlivingJobs, storedJob } from "./jobs.ts";
import type { Observer } from "./observer.ts";
import { advancePreparation } from "./prepared.ts";

/** Nodes say when something has happened, so these looks find only lost messages and what time alone changes. */
const calmMs = checkIntervalMs;
const urgentMs = 1_000;
/** A standby does not speak up after a copy that has brought no change. */
const jobWaitMs = 250;
const conflictMs = 50;

type RecordChange = (next: VolumeRecord | undefined) => Change;

/** An operator may have written the volume. */
function settingsOf({ event }: ControllerContext, volume: PersistentVolume): StandbySettings | undefined {
  try {
    return settingsFrom(standbyParametersOf(volume));
  } catch (error) {
    event({ about: volume, type: "Warning", reason: "InvalidObject", message: messageOf(error) });
    return undefined;
  }
}

/** The record with what the volume and its claim ask for. A volume that a restore has brought gets its record here. */
function wanted(
  id: string,
  before: VolumeRecord | undefined,
  { volume: { object }, claim }: Subject,
  settings: StandbySettings,
): VolumeRecord {
  const { namespace = "default", name = object.metadata.name } = object.spec?.claimRef ?? before?.claim ?? {};
  const parameters = standbyParametersOf(object);
  const askedBytes = sizeOf(parameters, claim?.object, object);
  // A capacity only grows, so a smaller one is from a restored snapshot of the catalog.
  const mayShrink = isAdjustable(parameters) || before === undefined || before.sizeBytes >= noLimitBytes;
  const sizeBytes = Math.max(mayShrink ? 0 : before.sizeBytes, limitBytesOf(object));
  const given = {
    claim: { namespace, name },
    sizeBytes,
    settings,
    preparation: undefined,
    isReplaced: undefined,
    isUnused: undefined,
  };
  if (before !== undefined)
    return { ...before, ...given, wantedBytes: askedBytes > sizeBytes ? askedBytes : undefined };
  const directory = seedOf(object);
  const origin = directory === undefined ? undefined : { directory };
  return newRecord({ ...given, id, primary: primaryOf(object) ?? "", origin });
}

/** The record stays until every member has deleted its pool, however long one is away. */
async function afterDeletion(
  { nodes, peers }: ControllerContext,
  record: VolumeRecord,
): Promise<VolumeRecord | undefined> {
  const reports = await peers.reports(record.retired, record);
  const members = new Set(nodes.list().map(({ name }) => name));
  const retired = record.retired.filter((node) => members.has(node) && !hasNoPool(reports.get(node)));
  return retired.length === 0 ? undefined : { ...record, retired };
}

/** Health warns of a pool that no volume names, unless a restore has replaced it and its claim still has data. */
function asUnused({ cache }: ControllerContext, record: VolumeRecord): VolumeRecord {
  const { id, claim } = record;
  const name = cache.claim(claim)?.object.spec?.volumeName;
  const successor = name ? cache.get({ kind: "PersistentVolume", name })?.object : undefined;
  if (successor !== undefined && (record.isReplaced || successor.metadata.annotations?.[replacedPoolAnnotation] === id))
    return { ...record, isReplaced: true, isUnused: true, problems: [] };
  return {
    ...record,
    isReplaced: undefined,
    isUnused: true,
    problems: [unusedPoolProblem(id, `the former data of ${claimText(claim)}`)],
  };
}

function announce(context: ControllerContext, subject: Subject, from: string, decision: Decision): void {
  const { record, lostMs, lostJobs = [] } = decision;
  const { event, logger, metrics, cache } = context;
  const about = (subject.claim ?? subject.volume).object;
  const moved = `moved from node ${from} to node ${record.primary}`;
  if (lostMs === undefined) return event({ about, type: "Normal", reason: "VolumeMoved", message: moved });
  const message = `${moved}, and lost up to ${Math.ceil(lostMs / 1000)} s of writes`;
  event({ about, type: "Warning", reason: "VolumeFailedOver", message });
  for (const [index, run] of lostJobs.toReversed().entries()) {
    const job = storedJob(cache, record, run)?.object;
    const loss = `the failover of ${claimText(record.claim)} may have lost the work of job ${run.name}`;
    const outcome = job !== undefined && index < maxRepeatedJobs ? "which runs again" : "which you must repeat";
    event({ about: job ?? about, type: "Warning", reason: "WritesLost", message: `${loss}, ${outcome}` });
  }
  for (const job of outlivingJobs(cache, decision, from).slice(0, maxRepeatedJobs)) {
    const loss = `the failover of ${claimText(record.claim)} may have lost a part of the work of job ${job.metadata.name}`;
    event({ about: job, type: "Warning", reason: "WritesLost", message: `${loss}, which goes on: check its result` });
  }
  logger.warn("a volume has failed over", { claim: claimText(record.claim), from, to: record.primary, lostMs });
  metrics.count("revoada_standby_failovers_total");
}

async function steer(
  context: ControllerContext,
  observer: Observer,
  { record, subject, changeTo }: { record: VolumeRecord; subject: Subject; changeTo: RecordChange },
): Promise<number> {
  // A grant is written to the Node, so a failover cannot commit once the primary has got the volume again.
  const ref = { kind: "Node", name: record.primary };
  const grant = { ref, revision: context.cache.informer.revisionOf(ref) };
  const situation = await observer.observe(record, subject.volume.object);
  const decision = decide(record, situation);
  const isFenced = decision.lostMs !== undefined || decision.record.outage !== undefined;
  const changes = [
    changeTo(decision.record),
    ...(isFenced ? [grant] : []),
    ...storageChanges(context.cache, subject, record.primary, decision, situation),
    ...jobChanges(context, decision),
    ...(await podChanges(context, subject, decision, situation)),
  ];
  if (!(await commit(context, changes))) return conflictMs;
  if (decision.record.primary !== record.primary) announce(context, subject, record.primary, decision);
  const shortening = decision.record.shortened === record.shortened ? undefined : shorteningOf(decision.record);
  if (shortening !== undefined && subject.claim !== undefined)
    context.event({ about: subject.claim.object, type: "Warning", reason: "HistoryShortened", message: shortening });
  const target = handOverTarget(decision.record, situation);
  if (target !== undefined) context.handOver?.(decision.record, target);
  const message = situation.reports.get(record.primary)?.growthFailure;
  if (message !== undefined && subject.claim !== undefined)
    context.event({ about: subject.claim.object, type: "Warning", reason: "VolumeResizeFailed", message });
  const { jobs = [] } = decision.record;
  const isAnswering = situation.reports.has(record.primary);
  if (isAnswering) for (const node of awaitedStandbys(decision.record, jobs, situation)) context.hurry?.(record, node);
  if (isAnswering && jobs.some(({ isReleased }) => !isReleased)) return jobWaitMs;
  const isUndecided = !situation.reports.has(record.primary) && decision.record.outage === undefined;
  const isTakingOver = situation.reports.has(record.primary) && situation.renewedAgoMs === undefined;
  const isUrgent = isUndecided || isTakingOver || record.move !== undefined;
  return isUrgent ? urgentMs : Math.min(calmMs, Math.max(urgentMs, situation.overdueInMs ?? calmMs));
}

/** Resolves with the time after which to look again. */
export async function reconcile(
  context: ControllerContext,
  observer: Observer,
  id: string,
): Promise<number | undefined> {
  const { cache } = context;
  const ref = recordRef(id);
  const revision = cache.informer.revisionOf(ref);
  const before = recordOf(cache.informer.get(ref));
  const changeTo: RecordChange = (record) => {
    const next = record === undefined ? "delete" : recordValue(record);
    return { ref, revision, next: isDeepStrictEqual(next, before && recordValue(before)) ? undefined : next };
  };
  const finish = async (...changes: readonly Change[]): Promise<number> =>
    (await commit(context, changes)) ? calmMs : conflictMs;
  if (before?.isDeleted === true) return finish(changeTo(await afterDeletion(context, before)));
  const volume = cache.volumeWith(id);
  if (volume === undefined && before?.preparation !== undefined)
    return finish(changeTo(await advancePreparation(context, observer, before, before.preparation)));
  if (volume === undefined) {
    observer.forget(id);
    if (before === undefined) return undefined;
    // A search that has found nothing has nothing to remember.
    if (before.isSearching && before.term === 1) return finish(changeTo(undefined));
    return finish(changeTo(asUnused(context, before)));
  }
  const subject = { volume, claim: cache.claimOf(volume.object), pods: cache.podsOf(volume.object) };
  const settings = settingsOf(context, volume.object) ?? before?.settings;
  if (settings === undefined) return undefined;
  const record = withoutEndedRollback(wanted(id, before, subject, settings), before && cache.holdOn(before.claim));
  if (isStandbyReclaimable(volume.object)) return finish(changeTo(asDeleted(record)), { ...volume, next: "delete" });
  return steer(context, observer, { record, subject, changeTo });
}
