/** When a standby becomes the primary. */
import type { FailoverRule } from "@revoada/workload/internal/objects";
import { isDamaged, reportedAgeMs, takesPods } from "./copies.ts";
import { jobsLostBy, whyJobsNeedConsent } from "./jobs.ts";
import { awaitsPrimary, provenLossMs } from "./loss-bound.ts";
import { type EndedJob, type Outage, type Standby, standbyOn, type VolumeRecord } from "./record.ts";
import { isLost, isWilling, primaryState, type Situation } from "./situation.ts";
import { compareSnapshots } from "./snapshot-name.ts";
import { describeDamage } from "./verification.ts";

export interface Succession {
  readonly record: VolumeRecord;
  /** Present if the volume has changed hands with a loss. */
  readonly lostMs?: number | undefined;
  /** The Jobs whose writes may be among the lost ones. */
  readonly lostJobs?: readonly EndedJob[] | undefined;
}

/** The standbys that have answered and have the newest copy among those, the best first. Damaged copies count only if there is no other. */
function failoverCandidates(record: VolumeRecord, situation: Situation): readonly Standby[] {
  const rank = ({ node }: Standby): number => {
    if (node === situation.attachedTo) return 0;
    return takesPods(situation, node) ? 1 : 2;
  };
  const reachable = record.standbys.filter(
    ({ node, snapshot }) => snapshot !== undefined && isWilling(situation, node),
  );
  const sound = reachable.filter(({ node }) => !isDamaged(situation, node));
  const sorted = (sound.length > 0 ? sound : reachable).toSorted(
    (one, other) => compareSnapshots(other.snapshot, one.snapshot) || rank(one) - rank(other),
  );
  return sorted.filter(({ snapshot }) => snapshot === sorted[0]?.snapshot);
}

/** The new primary starts with a closed term, so the volume can move on without a loss until a pod has used it. */
function promoted(
  record: VolumeRecord,
  { node, snapshot, atMs }: Standby,
  ofFormer: Pick<Standby, "isLost"> = {},
): VolumeRecord {
  const former = { node: record.primary, snapshot, atMs };
  const others = record.standbys
    .filter((one) => one.node !== node)
    // A newer copy has writes that the volume has given up.
    .map((one) =>
      compareSnapshots(one.snapshot, snapshot) > 0 ? { node: one.node } : { ...one, lossBound: undefined },
    );
  return {
    ...record,
    primary: node,
    term: record.term + 1,
    since: record.term + 1,
    origin: { snapshot },
    final: snapshot,
    isStopping: false,
    standbys: [...others, { ...former, ...ofFormer }],
    forks: [...record.forks.filter((one) => one.node !== record.primary), former],
    outage: undefined,
    isLossAccepted: false,
  };
}

/** The standby that takes over a volume of which it has every write. */
function losslessHeir(record: VolumeRecord, situation: Situation): Standby | undefined {
  const { origin, final, move } = record;
  const isAbandoned = isLost(situation, record.primary) || primaryState(record, situation) === "damaged";
  const isUnused = origin !== undefined && origin.snapshot === undefined && origin.directory === undefined;
  if (isUnused) return isAbandoned ? record.standbys.find(({ node }) => isWilling(situation, node)) : undefined;
  const heirs = failoverCandidates(record, situation)
    .filter(({ snapshot }) => snapshot === final)
    .filter(({ node }) => !isDamaged(situation, node));
  const wantedOn = situation.attachedTo ?? (move?.isReady === true ? move.to : undefined);
  const wanted = heirs.find(({ node }) => node === wantedOn);
  if (wanted !== undefined) return wanted;
  // A standby that is behind can catch up only with a primary that answers.
  const isAwaited = standbyOn(record, wantedOn) !== undefined;
  // Only a primary can copy onward to a node with room for the pod.
  const lacksRoom = situation.hasSessionEnded && !heirs.some(({ node }) => takesPods(situation, node));
  const isNeeded = (isAwaited || lacksRoom) && primaryState(record, situation) === "silent";
  return isAbandoned || isNeeded ? heirs[0] : undefined;
}

/** True if the primary cannot send its writes, and makes no more. */
function hasStopped(record: VolumeRecord, situation: Situation): boolean {
  const state = primaryState(record, situation);
  if (state === "damaged") return situation.reports.get(record.primary)?.isInUse === false;
  // The grant stays while a pod that outlasts its session may run there.
  return state === "silent" && situation.hasSessionEnded && situation.attachedTo !== record.primary;
}

/** The outage as if the primary had written until now. */
function measuredOutage(record: VolumeRecord, heirs: readonly Standby[], situation: Situation): Outage {
  const ages = heirs.flatMap(({ node }) => reportedAgeMs(record, node, situation) ?? []);
  return { snapshot: heirs[0]?.snapshot, lossMs: ages.length === 0 ? undefined : Math.ceil(Math.min(...ages)) };
}

/** A primary that has stopped wrote nothing after the outage was first seen, so the loss does not grow while the volume waits. */
function outageOf(record: VolumeRecord, heirs: readonly Standby[], situation: Situation, isKept: boolean): Outage {
  // What was measured while the pods had the volume proves nothing once they have stopped.
  const known = isKept || record.outage?.isKept !== true ? record.outage : undefined;
  const isSameCopy = heirs.length === 0 || (known?.snapshot === heirs[0]?.snapshot && known?.lossMs !== undefined);
  const { snapshot, lossMs } = isSameCopy ? (known ?? {}) : measuredOutage(record, heirs, situation);
  if (!isKept) return { snapshot, lossMs };
  const mayGrow = situation.stranded?.mayRunOn === true && record.final === undefined;
  return { snapshot, lossMs, isKept, mayGrow: mayGrow || undefined };
}

/** A failover would then give up writes, and bring nothing back. */
function whyNoneCouldRun({ primary }: VolumeRecord, { members }: Situation): string | undefined {
  const images = [...members.values()]
    .filter(({ name, standing, isEligible }) => name !== primary && standing === "alive" && isEligible)
    .map(({ foreignImage }) => foreignImage);
  if (images.length === 0 || images.includes(undefined)) return undefined;
  return `no other node can run the architecture of image "${images[0]}"`;
}

/** Why the loss of an outage needs an operator's consent. Undefined if the class allows it. */
export function whyLossIsRefused(record: VolumeRecord, situation: Situation): string | undefined {
  const { maxLossMs } = record.settings;
  const lossMs = provenLossMs(record);
  const node = failoverCandidates(record, situation)[0]?.node ?? "";
  const damage = situation.reports.get(node)?.damage;
  if (damage !== undefined) return `the copy on node ${node} is damaged: ${describeDamage(damage)}`;
  if (maxLossMs === 0) return "the volume has no maxLoss";
  if (record.isStopping) return "the node was shut down, and is expected back";
  if (lossMs === undefined || lossMs > maxLossMs) return `maxLoss is ${maxLossMs / 1000} s`;
  return whyNoneCouldRun(record, situation) ?? situation.needsConsent ?? whyJobsNeedConsent(record, situation);
}

/** Returns why the pods of a volume stay on a silent primary, or undefined if a failover may replace them. */
export function failoverRuleOf(record: VolumeRecord, situation: Situation): FailoverRule | undefined {
  const { keepsPods, needsConsent, stranded } = situation;
  if (keepsPods && (record.settings.maxLossMs === 0 || needsConsent !== undefined)) return "manual";
  if (stranded === undefined || stranded.asksToStay || primaryState(record, situation) !== "silent") return undefined;
  // The node has not heard that the volume has got a `maxLoss`.
  if (stranded.isEndless) return "refused";
  const outage = measuredOutage(record, failoverCandidates(record, situation), situation);
  const isRefused = outage.snapshot === undefined || whyLossIsRefused({ ...record, outage }, situation) !== undefined;
  return isRefused ? "refused" : undefined;
}

/** Tells whether the volume waits for an operator while the pods of its primary still have it. */
function isKeptByPods(record: VolumeRecord, situation: Situation): boolean {
  if (situation.stranded?.hasSession !== false || primaryState(record, situation) !== "silent") return false;
  const hasCopy = record.standbys.some(({ snapshot }) => snapshot !== undefined);
  return hasCopy && !hasStopped(record, situation) && failoverRuleOf(record, situation) !== undefined;
}

/** Tells whether a failover would take the volume from pods that can run nowhere else. */
export function isTiedToPrimary({ primary, outage }: VolumeRecord, { members, stranded }: Situation): boolean {
  const hasPlace = members.values().some(({ name, fitsPods }) => name !== primary && fitsPods);
  return outage?.isKept === true && (stranded?.isPinned === true || !hasPlace);
}

/** The most that going on with a copy loses now. */
function lossNowMs(record: VolumeRecord, heirs: readonly Standby[], situation: Situation): number {
  const lossMs = record.outage?.mayGrow ? measuredOutage(record, heirs, situation).lossMs : provenLossMs(record);
  return lossMs ?? Math.max(1, Math.ceil(situation.wallMs - (heirs[0]?.atMs ?? 0)));
}

/** Hands the volume to a standby if that loses nothing, or no more than is allowed. Otherwise records what it would lose. */
export function withSuccession(before: VolumeRecord, situation: Situation): Succession {
  const lossless = losslessHeir(before, situation);
  if (lossless !== undefined) return { record: promoted(before, lossless) };
  const heirs = failoverCandidates(before, situation);
  const [heir] = heirs;
  const isWhole = heir !== undefined && heir.snapshot === before.final && !isDamaged(situation, heir.node);
  const isKept = isKeptByPods(before, situation);
  if (isWhole || !(isKept || hasStopped(before, situation)))
    return { record: { ...before, outage: undefined, isLossAccepted: false } };
  const outage = outageOf(before, heirs, situation, isKept);
  // A consent holds for one copy. A primary that is only cut from the leader may have sent a later one since.
  const order = compareSnapshots(outage.snapshot, before.outage?.snapshot);
  const isAccepted = outage.snapshot === before.outage?.snapshot || (before.outage?.isKept === true && order > 0);
  const isLossAccepted = before.isLossAccepted && isAccepted;
  const record = { ...before, outage, isLossAccepted };
  // Without a pod nothing is gained, and the primary may return.
  const isAllowed =
    !isKept &&
    situation.hasPods &&
    whyLossIsRefused(record, situation) === undefined &&
    !awaitsPrimary(record, situation);
  if (heir === undefined || !(isAllowed || isLossAccepted) || isTiedToPrimary(record, situation)) return { record };
  const lostMs = lossNowMs(record, heirs, situation);
  const lostJobs = jobsLostBy(record, heir.snapshot);
  const jobs = record.jobs?.filter((job) => !lostJobs.includes(job));
  const untoldLossMs = (record.untoldLossMs ?? 0) + lostMs;
  return { record: { ...promoted(record, heir, { isLost: true }), jobs, untoldLossMs }, lostMs, lostJobs };
}
