/** The next record of a volume, and where its pods may run. */
import { isFromFuture } from "@revoada/utils";
import type { FailoverRule } from "@revoada/workload/internal/objects";
import { withoutFinished, withStandbys } from "./choice.ts";
import { isDamaged, isFailing } from "./copies.ts";
import { failoverRuleOf, type Succession, withSuccession } from "./failover.ts";
import { withHistory } from "./history.ts";
import { withJobs } from "./jobs.ts";
import { inheritedBound, withLossBounds } from "./loss-bound.ts";
import { problemsOf, whyWaiting } from "./problems.ts";
import type { Standby, VolumeRecord } from "./record.ts";
import { isOutdated, withSearchResult } from "./search.ts";
import { primaryState, type Situation } from "./situation.ts";

const firstContactMs = 3_000;

export interface Decision extends Succession {
  /** The best first. Pods on other nodes are replaced. */
  readonly nodes: readonly string[];
  /** Why no new pod is placed. */
  readonly wait: string | undefined;
  readonly failoverRule?: FailoverRule | undefined;
  /** No pod has the volume mounted, and none can before the next decision. */
  readonly isClosed?: boolean;
}

function withReportedCopy(record: VolumeRecord, standby: Standby, { reports, wallMs }: Situation): Standby {
  const { node, snapshot } = standby;
  const report = reports.get(node);
  if (report === undefined || report.refusal !== undefined) return standby;
  const { copy, snapshots, ageMs } = report;
  if (copy?.since === record.since && copy.snapshot !== snapshot) {
    // A standby that has rebooted does not know the age of its copy.
    const atMs = ageMs === undefined ? (standby.atMs ?? wallMs) : wallMs - ageMs;
    const lossBound = inheritedBound(record, standby, copy.snapshot);
    return { node, snapshot: copy.snapshot, atMs: Math.max(0, Math.floor(atMs)), lossBound };
  }
  return snapshot === undefined || snapshots.includes(snapshot) ? { ...standby, isLost: undefined } : { node };
}

/** True for a moment while a standby has not heard from a new primary. If that were lost now, the copy's age would be unknown. */
function awaitsStandby({ standbys }: VolumeRecord, { reports }: Situation): boolean {
  return standbys.some(({ node, snapshot }) => {
    const { ageMs, lagMs = firstContactMs } = reports.get(node) ?? {};
    return snapshot !== undefined && ageMs === undefined && lagMs < firstContactMs;
  });
}

/** Records that the primary has closed its term, or opens the next one for a pod. */
function withTerm(before: VolumeRecord, situation: Situation): VolumeRecord {
  const report = situation.reports.get(before.primary);
  if (report?.live !== before.since || primaryState(before, situation) !== "sound") return before;
  const record = { ...before, origin: undefined };
  const final = report.closed?.term === record.term ? report.closed.snapshot : record.final;
  if (final === undefined) return report.isInUse ? { ...record, untoldLossMs: undefined } : record;
  const isLeaving = record.move?.isReady === true && record.move.to !== record.primary;
  const isWanted = report.isWanted && record.pendingRollback === undefined;
  if (isWanted && situation.attachedTo === record.primary && !isLeaving && !awaitsStandby(record, situation))
    return { ...record, term: record.term + 1, final: undefined, isStopping: false };
  return { ...record, final, isStopping: report.isStopping };
}

/** A move lasts until a pod has arrived, because not every face's scheduler prefers the primary. */
function withoutEndedMove(record: VolumeRecord, situation: Situation): VolumeRecord {
  const { move, primary } = record;
  if (move === undefined) return record;
  const hasArrived = primary === move.to && situation.attachedTo === move.to;
  const isAway = [primary, move.to].some((node) => situation.members.get(node)?.standing !== "alive");
  // Its command renews a move for less than a minute at a time.
  const isAbandoned = situation.wallMs > move.untilMs || isFromFuture(move.untilMs, situation.wallMs);
  // The pods have stopped, and must not wait for a rebuild.
  const isTargetDamaged = move.isReady && primary !== move.to && isDamaged(situation, move.to);
  const hasFailed = isAway || isFailing(situation, move.to) || isTargetDamaged || isAbandoned;
  return hasArrived || hasFailed ? { ...record, move: undefined } : record;
}

/** `former` was the primary before this decision. */
function nodesFor(record: VolumeRecord, former: string, situation: Situation): readonly string[] {
  const { primary, move, standbys, final } = record;
  if (move?.isReady === true) return [move.to];
  // A pod must not wait on a standby for a last change that does not come. One that runs keeps all standbys, or it would count as immovable.
  const isHandingOver = situation.attachedTo !== primary && primaryState(record, situation) === "sound";
  const isStuck = ({ node, snapshot }: Standby): boolean =>
    isHandingOver &&
    (isFailing(situation, node) || isDamaged(situation, node) || (snapshot !== final && isFailing(situation, primary)));
  // A pod with a `nodeName` waits there for a first copy. One on a primary that has just failed does not.
  const isUsable = ({ node, snapshot }: Standby): boolean =>
    node === situation.attachedTo ? node !== former : snapshot !== undefined;
  return [primary, ...standbys.filter((one) => isUsable(one) && !isStuck(one)).map(({ node }) => node)];
}

function advance(before: VolumeRecord, situation: Situation): Succession {
  if (before.isSearching) return { record: withSearchResult(before, situation) };
  if (isOutdated(before, situation)) return { record: { ...before, isSearching: true, isLossAccepted: false } };
  const standbys = before.standbys.map((one) => withReportedCopy(before, one, situation));
  const reported = withTerm(withoutFinished({ ...before, standbys }, situation), situation);
  const noted = withJobs(withHistory(reported, situation), situation);
  const { record, ...loss } = withSuccession(withLossBounds(noted, situation), situation);
  return { record: withStandbys(withoutEndedMove(record, situation), situation), ...loss };
}

export function decide(before: VolumeRecord, situation: Situation): Decision {
  const { record, lostMs, lostJobs } = advance(before, situation);
  const wait = whyWaiting(record, situation);
  // A search stops no pod that runs.
  const waitingOn = record.isSearching ? (situation.attachedTo ?? record.primary) : record.primary;
  // The pods that keep a volume must not count as immovable, or they would wait for the removal of their node.
  const isConfined = wait !== undefined && record.outage?.isKept !== true;
  return {
    record: { ...record, problems: problemsOf(record, situation) },
    lostMs,
    lostJobs,
    nodes: isConfined ? [waitingOn] : nodesFor(record, before.primary, situation),
    wait,
    failoverRule: failoverRuleOf(record, situation),
    isClosed: situation.keepsPods && !record.isSearching && (record.origin ?? record.final) !== undefined,
  };
}
