/** What people are told about a volume. The texts are stored, so they hold nothing that changes by the second. */
import { describeLoss, ifGone, noLimitBytes, toAcceptLoss, toRestore } from "@revoada/workload/internal/objects";
import { isCurrent, isDamaged, isFailing, staleAfterMs, takesPods } from "./copies.ts";
import { copiesPath, damageProblems, setAsideKind } from "./damage.ts";
import { isTiedToPrimary, whyLossIsRefused } from "./failover.ts";
import { historyNotices } from "./history.ts";
import { awaitsPrimary, primaryWaitMs, provenLossMs } from "./loss-bound.ts";
import { holdersOf, type Problem, type Standby, standbyOn, type VolumeRecord } from "./record.ts";
import { newestHolder, whyUncertain } from "./search.ts";
import { isWilling, primaryState, type Situation } from "./situation.ts";
import { compareSnapshots } from "./snapshot-name.ts";
import { nearlyFull } from "./space.ts";

function nameOf({ claim }: VolumeRecord): string {
  return `${claim.namespace}/${claim.name}`;
}

function describeAbsence(record: VolumeRecord, situation: Situation): string {
  const node = `node ${record.primary}`;
  if (!situation.members.has(record.primary))
    return `${node} had the newest data of ${nameOf(record)}, and is no member`;
  if (primaryState(record, situation) === "silent")
    return `waiting for ${node}, which has the newest data of ${nameOf(record)}`;
  const refusal = situation.reports.get(record.primary)?.refusal;
  return `${node} lacks the newest data of ${nameOf(record)}${refusal === undefined ? "" : ` (${refusal})`}`;
}

/** Why no pod can have the volume until a node returns or a person acts. */
export function whyWaiting(record: VolumeRecord, situation: Situation): string | undefined {
  const { claim, outage } = record;
  if (record.isSearching) {
    const remedy = newestHolder(situation) === undefined ? toRestore(claim) : toAcceptLoss(claim);
    const doubt = whyUncertain(record, situation) ?? "the nodes are being asked";
    return `looking for the newest data of ${nameOf(record)}: ${doubt}. ${remedy}`;
  }
  if (outage === undefined) return undefined;
  const obstacle = situation.reports.get(record.primary)?.refusal;
  if (obstacle !== undefined && record.origin !== undefined && record.origin.snapshot === undefined)
    return `node ${record.primary} cannot make the pool of ${nameOf(record)}: ${obstacle}`;
  const absence = describeAbsence(record, situation);
  if (!record.standbys.some(({ node, snapshot }) => snapshot !== undefined && isWilling(situation, node)))
    return `${absence}; no copy can be reached. ${outage.isKept ? ifGone(record.primary) : toRestore(claim)}`;
  if (isTiedToPrimary(record, situation))
    return `${absence}; no other node can run its pods. ${ifGone(record.primary)}`;
  const delay = `a standby takes over by itself once the node has been missing for ${primaryWaitMs / 60_000} minutes`;
  const reason =
    whyLossIsRefused(record, situation) ??
    (outage.isKept ? "its pod is not known to have stopped" : undefined) ??
    (awaitsPrimary(record, situation) ? delay : undefined);
  if (reason === undefined) return undefined;
  const loss = describeLoss(provenLossMs(record), outage.mayGrow === true);
  return `${absence}; ${loss}, and ${reason}${describeNewerCopy(record, situation)}. ${toAcceptLoss(claim)}`;
}

/** A failover prefers a sound copy, though a damaged one may have the only version of the latest files. */
function describeNewerCopy(record: VolumeRecord, situation: Situation): string {
  const { standbys, outage } = record;
  const newer = standbys.find(
    ({ node, snapshot }) => isDamaged(situation, node) && compareSnapshots(snapshot, outage?.snapshot) > 0,
  );
  if (newer === undefined) return "";
  const path = `${copiesPath(record, situation.reports.get(newer.node))}/${newer.snapshot}`;
  return `. A failover deletes the later, damaged copy on node ${newer.node}: first save what you need from ${path} there`;
}

function whyNotRecent(record: VolumeRecord, { node, snapshot }: Standby, situation: Situation): string | undefined {
  const report = situation.reports.get(node);
  const limitMs = staleAfterMs(record, situation);
  // One late report is no fault.
  const isSilent = report === undefined && (situation.rememberedAgesMs.get(node) ?? Infinity) > limitMs;
  if (isSilent || situation.members.get(node)?.standing !== "alive") return "is not updated: the node does not answer";
  if (report === undefined) return undefined;
  const { refusal, failure = refusal, ageMs } = report;
  if (failure !== undefined) return `is not updated: ${failure}`;
  if (snapshot === undefined) return record.settings.isCopyOptional ? undefined : "is still being made";
  if (snapshot === record.final) return undefined;
  if (ageMs === undefined) return "is of unknown age until it has caught up";
  if (ageMs <= limitMs) return undefined;
  return `is over ${limitMs / 1000} s old: the link, a disk or --standby-rate is too slow for the changes`;
}

function whyPodsDoNotFit({ settings }: VolumeRecord, node: string, { members }: Situation): string | undefined {
  const { fitsPods, obstacle } = members.get(node) ?? {};
  if (settings.isCopyOptional) return undefined;
  // Without `maxLoss`, a pod may be tied to its node on purpose, and have the copy only to keep its data.
  if (fitsPods === true ? obstacle?.isLasting !== true : settings.maxLossMs === 0) return undefined;
  return `is of no use for a failover: its pods do not fit there${obstacle === undefined ? "" : ` (${obstacle.reason})`}`;
}

/** Once enough copies count, a surplus one matters only as the failing target of a move. Damage is reported apart. */
function standbyFaults(record: VolumeRecord, situation: Situation): readonly string[] {
  const usable = record.standbys.filter((one) => isCurrent(record, one, situation) && takesPods(situation, one.node));
  return record.standbys.flatMap((standby) => {
    const { node } = standby;
    const isSurplus = usable.length >= record.settings.copies && !isFailing(situation, node);
    if (isSurplus || isDamaged(situation, node)) return [];
    const fault = whyNotRecent(record, standby, situation) ?? whyPodsDoNotFit(record, node, situation);
    return fault === undefined ? [] : [`the copy of ${nameOf(record)} on node ${node} ${fault}`];
  });
}

/** Why a volume has fewer standbys than its class asks for. */
export function whyFewStandbys(record: VolumeRecord, { reports, members }: Situation): string | undefined {
  const { standbys, settings } = record;
  if (standbys.length >= settings.copies) return undefined;
  const refusals = [...reports].flatMap(([node, { refusal }]) =>
    refusal === undefined || standbyOn(record, node) !== undefined ? [] : [`node ${node}: ${refusal}`],
  );
  const foreign = [...members.values()].flatMap(({ name, foreignImage }) =>
    foreignImage === undefined ? [] : [`node ${name} cannot run the architecture of image "${foreignImage}"`],
  );
  return refusals[0] ?? foreign[0] ?? "no other node can keep one";
}

function shortage(record: VolumeRecord, situation: Situation): string | undefined {
  const { standbys, settings } = record;
  const reason = settings.isCopyOptional ? undefined : whyFewStandbys(record, situation);
  return reason && `claim ${nameOf(record)} has ${standbys.length} of ${settings.copies} standbys; ${reason}`;
}

function faultsOf(record: VolumeRecord, situation: Situation): readonly (string | undefined)[] {
  const wait = whyWaiting(record, situation);
  if (wait !== undefined) return [wait];
  const isAway = situation.members.get(record.primary)?.standing !== "alive";
  const state = primaryState(record, situation);
  if (state === "damaged" || (state === "silent" && isAway)) return [describeAbsence(record, situation)];
  const failure = situation.reports.get(record.primary)?.failure;
  if (failure !== undefined) return [`claim ${nameOf(record)} on node ${record.primary}: ${failure}`];
  const lack = situation.reports.get(record.primary)?.lackOfRoom;
  const ofRoom = lack && `claim ${nameOf(record)} on node ${record.primary} is out of room: ${lack}. See revoada df`;
  const ofGrowth = [...situation.reports].map(
    ([node, { growthFailure }]) =>
      growthFailure && `claim ${nameOf(record)} cannot grow on node ${node}: ${growthFailure}`,
  );
  return [shortage(record, situation), ofRoom, ...ofGrowth, ...standbyFaults(record, situation)];
}

/** Why a failover that the class asks for would not happen. */
function whyNoFailover({ settings }: VolumeRecord, situation: Situation): string | undefined {
  if (settings.maxLossMs === 0) return undefined;
  const leastMs = settings.intervalMs + situation.sessionTtlMs;
  if (settings.maxLossMs <= leastMs) return `maxLoss must be well above ${leastMs / 1000} s, an interval and a session`;
  return situation.needsConsent;
}

function limitNotices(record: VolumeRecord, { reports }: Situation): readonly string[] {
  const { primary, sizeBytes } = record;
  const usedBytes = reports.get(primary)?.usedBytes ?? 0;
  if (sizeBytes >= noLimitBytes || usedBytes <= nearlyFull * sizeBytes) return [];
  const claim = `claim ${nameOf(record)}`;
  const limit = "the claim's request (in Compose: --size)";
  if (usedBytes <= sizeBytes) return [`${claim} is over ${100 * nearlyFull} % full: raise ${limit}`];
  return [
    `${claim} is overfull: its files exceed its size, so writes and copies may fail. Raise ${limit}, or delete some`,
  ];
}

function noticesOf(record: VolumeRecord, situation: Situation): readonly string[] {
  const name = nameOf(record);
  const notices = [...historyNotices(record, situation)];
  const obstacle = whyNoFailover(record, situation);
  if (obstacle !== undefined) notices.push(`a failover of ${name} may need an operator: ${obstacle}`);
  for (const { node } of record.standbys) {
    const { fitsPods, obstacle: passing } = situation.members.get(node) ?? {};
    if (fitsPods === true && passing?.isLasting === false && !record.settings.isCopyOptional)
      notices.push(`the pods of ${name} do not fit on its standby ${node} at present (${passing.reason})`);
    const lack = situation.reports.get(node)?.lackOfRoom;
    if (lack !== undefined)
      notices.push(`the pool of ${name} on its standby ${node} is short of room, and cannot grow: ${lack}`);
  }
  notices.push(...limitNotices(record, situation));
  for (const node of holdersOf(record)) {
    const path = situation.reports.get(node)?.setAside.findLast((one) => setAsideKind(one) === "lost");
    if (path === undefined) continue;
    const remedy = `Save what you need, then run: revoada volume discard ${name}`;
    notices.push(`node ${node} has set aside writes to ${name} that a failover lost, last in ${path}. ${remedy}`);
  }
  return notices;
}

export function problemsOf(record: VolumeRecord, situation: Situation): readonly Problem[] {
  const faults = faultsOf(record, situation).filter((message) => message !== undefined);
  return [
    ...faults.map((message) => ({ message, failsHealth: true })),
    ...damageProblems(record, situation),
    ...noticesOf(record, situation).map((message) => ({ message, failsHealth: false })),
  ];
}

/** For data that a restore has replaced, or whose PersistentVolume was deleted. */
export function unusedPoolProblem(id: string, subject: string): Problem {
  const message = `no volume uses ${subject}. It may hold the only copy of its data. If you will not restore or reuse it, run: revoada volume discard --pool ${id}`;
  return { message, failsHealth: false };
}
