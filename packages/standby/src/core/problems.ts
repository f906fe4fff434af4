/** What people are told about a volume. The texts are stored, so they hold nothing that changes by the second. */
import { toAcceptLoss, toRestore } from "@revoada/workload/objects";
import { whyLossIsRefused } from "./failover.ts";
import { holdersOf, type Problem, type Standby, standbyOn, type VolumeRecord } from "./record.ts";
import { newestHolder, whyUncertain } from "./search.ts";
import { isWilling, primaryState, type Situation } from "./situation.ts";

const nearlyFull = 0.9;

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
    return `${absence}; no copy can be reached. ${toRestore(claim)}`;
  const refusal = whyLossIsRefused(record, situation);
  if (refusal === undefined) return undefined;
  const loss =
    outage.lossMs === undefined
      ? "the age of the newest copy is unknown"
      : `the newest copy lacks up to ${Math.ceil(outage.lossMs / 1000)} s of writes`;
  return `${absence}; ${loss}, and ${refusal}. ${toAcceptLoss(claim)}`;
}

/** The age at which a copy fails health. A failover comes a session later, and must still be within `maxLoss`. */
function staleAfterMs({ settings: { intervalMs, maxLossMs } }: VolumeRecord, { sessionTtlMs }: Situation): number {
  if (maxLossMs === 0) return Math.max(3 * intervalMs, 60_000);
  return Math.max(maxLossMs - sessionTtlMs, intervalMs + 5_000);
}

function standbyFault(record: VolumeRecord, { node, snapshot }: Standby, situation: Situation): string | undefined {
  const subject = `the copy of ${nameOf(record)} on node ${node}`;
  if (situation.members.get(node)?.standing !== "alive") return `${subject} is not updated: the node does not answer`;
  const { refusal, failure = refusal, lagMs = 0 } = situation.reports.get(node) ?? {};
  if (failure !== undefined) return `${subject} is not updated: ${failure}`;
  const limitMs = staleAfterMs(record, situation);
  if (lagMs <= limitMs) return undefined;
  if (snapshot === undefined) return `${subject} is still being made`;
  return `${subject} is over ${limitMs / 1000} s old: the link, a disk or --standby-rate is too slow for the changes`;
}

function shortage(record: VolumeRecord, { reports }: Situation): string | undefined {
  const { standbys, settings } = record;
  if (standbys.length >= settings.copies) return undefined;
  const [reason = "no other node can keep one"] = [...reports].flatMap(([node, { refusal }]) =>
    refusal === undefined || standbyOn(record, node) !== undefined ? [] : [`node ${node}: ${refusal}`],
  );
  return `claim ${nameOf(record)} has ${standbys.length} of ${settings.copies} standbys; ${reason}`;
}

function faultsOf(record: VolumeRecord, situation: Situation): readonly (string | undefined)[] {
  const wait = whyWaiting(record, situation);
  if (wait !== undefined) return [wait];
  const isAway = situation.members.get(record.primary)?.standing !== "alive";
  const state = primaryState(record, situation);
  if (state === "damaged" || (state === "silent" && isAway)) return [describeAbsence(record, situation)];
  const failure = situation.reports.get(record.primary)?.failure;
  if (failure !== undefined) return [`claim ${nameOf(record)} on node ${record.primary}: ${failure}`];
  const ofGrowth = [...situation.reports].map(
    ([node, { growthFailure }]) =>
      growthFailure && `claim ${nameOf(record)} cannot grow on node ${node}: ${growthFailure}`,
  );
  return [
    shortage(record, situation),
    ...ofGrowth,
    ...record.standbys.map((one) => standbyFault(record, one, situation)),
  ];
}

/** Why a failover that the class asks for would not happen. */
function whyNoFailover({ settings, standbys }: VolumeRecord, situation: Situation): string | undefined {
  if (settings.maxLossMs === 0) return undefined;
  const leastMs = settings.intervalMs + situation.sessionTtlMs;
  if (settings.maxLossMs <= leastMs) return `maxLoss must be well above ${leastMs / 1000} s, an interval and a session`;
  const fitsNone = standbys.length > 0 && standbys.every(({ node }) => situation.members.get(node)?.fitsPods !== true);
  return fitsNone ? "its pods could run on no standby" : situation.needsConsent;
}

function noticesOf(record: VolumeRecord, situation: Situation): readonly string[] {
  const name = nameOf(record);
  const notices: string[] = [];
  const obstacle = whyNoFailover(record, situation);
  if (obstacle !== undefined) notices.push(`a failover of ${name} may need an operator: ${obstacle}`);
  if ((situation.reports.get(record.primary)?.usedBytes ?? 0) > nearlyFull * record.sizeBytes)
    notices.push(`claim ${name} is over ${100 * nearlyFull} % full: raise the claim's request`);
  for (const node of holdersOf(record)) {
    const path = situation.reports.get(node)?.setAside.at(-1);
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
    ...noticesOf(record, situation).map((message) => ({ message, failsHealth: false })),
  ];
}

/** For data that a restore has replaced, or whose PersistentVolume was deleted. */
export function unusedPoolProblem(id: string, subject: string): Problem {
  const message = `no volume uses ${subject}. It may hold the only copy of its data. If you will not restore or reuse it, run: revoada volume discard --pool ${id}`;
  return { message, failsHealth: false };
}
