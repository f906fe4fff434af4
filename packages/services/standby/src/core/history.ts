/**
 * The history in the record. The primary takes and numbers the points, and the controller records them and notes who has each.
 *
 * Every holder keeps the recorded points, and those of its ledger that have higher numbers. So a record that has forgotten its points, after a
 * restore, deletes none and gets them back.
 */
import type { KeptPoint, Ledger } from "./points.ts";
import type { VolumeRecord } from "./record.ts";
import { retained } from "./retention.ts";
import { isLost, isWilling, primaryState, type Situation } from "./situation.ts";

/** For this long, people are told that points have given way. */
const noticeMs = 86_400_000;

/** The highest number that the record has had. */
export function lastNumberOf({ lastPoint = 0, history }: VolumeRecord): number {
  return Math.max(lastPoint, history?.at(-1)?.number ?? 0);
}

/** Ends all points. The last number stays, or the holders would take them for forgotten, and bring them back. */
export function withoutHistory(record: VolumeRecord): VolumeRecord {
  return { ...record, history: [], lastPoint: lastNumberOf(record), shortened: undefined };
}

/** The ledger that a holder should have under a record. */
export function nextLedger(record: VolumeRecord, ledger: Ledger | undefined): Ledger {
  const recorded = lastNumberOf(record);
  const points = (record.history ?? []).map((point) => ({ ...point, holders: undefined }));
  const unrecorded = ledger?.points.filter(({ number }) => number > recorded) ?? [];
  return {
    lastNumber: Math.max(recorded, ledger?.lastNumber ?? 0),
    points: [...points, ...retained(record, unrecorded)],
  };
}

function withHolders(record: VolumeRecord, point: KeptPoint, situation: Situation): KeptPoint {
  const has = (node: string): boolean => {
    if (!isWilling(situation, node)) return point.holders?.includes(node) === true;
    return situation.reports.get(node)?.history?.kept.includes(point.snapshot) === true;
  };
  return { ...point, holders: [record.primary, ...record.standbys.map(({ node }) => node)].filter(has) };
}

/** Adds the primary's new points. Drops those that have expired or given way, and those that only lost nodes have. */
export function withHistory(record: VolumeRecord, situation: Situation): VolumeRecord {
  const { primary, history: before = [] } = record;
  const recorded = lastNumberOf(record);
  // A primary that lacks its pool may find it again, as when its disk is mounted late.
  if (primaryState(record, situation) !== "sound") return record;
  const report = situation.reports.get(primary)?.history;
  // It has not yet seen that the record has forgotten points, and would name only the latest.
  if (report !== undefined && report.recorded > recorded) return record;
  const added = report?.unrecorded.filter(({ number }) => number > recorded) ?? [];
  const lastPoint = Math.max(recorded, ...added.map(({ number }) => number));
  if (lastPoint === 0) return record;
  const points = [...before, ...added].map((point) => withHolders(record, point, situation));
  const isGivenUp = ({ number }: KeptPoint): boolean => report?.givenUp.includes(number) === true;
  const canReturn = ({ holders = [] }: KeptPoint): boolean =>
    holders.some((node) => node === primary || !isLost(situation, node));
  const left = points.filter((point) => !isGivenUp(point) && canReturn(point));
  const count = points.length - left.length;
  const cause = points.some(isGivenUp)
    ? `node ${primary} ${report?.whyGivenUp}`
    : "the nodes that had them are lost or damaged";
  const last = situation.wallMs < (record.shortened?.atMs ?? 0) + noticeMs ? record.shortened : undefined;
  const shortened = count === 0 ? last : { atMs: situation.wallMs, count: count + (last?.count ?? 0), cause };
  return { ...record, history: retained(record, left), lastPoint, shortened };
}

/** True while a surplus standby has points that the primary, or one of the `chosen` standbys, has yet to fetch. */
export function isNeededForHistory(
  { primary, history = [] }: VolumeRecord,
  node: string,
  chosen: readonly string[],
  situation: Situation,
): boolean {
  const fetches = (other: string, { number }: KeptPoint): boolean =>
    other === primary || situation.reports.get(other)?.history?.givenUp.includes(number) === false;
  const isAwaited = (point: KeptPoint): boolean => {
    const { holders = [] } = point;
    // A standby that is away is no second copy, so only the primary's need keeps it.
    const others = situation.reports.has(node) ? [primary, ...chosen] : [primary];
    return holders.includes(node) && others.some((other) => !holders.includes(other) && fetches(other, point));
  };
  return !isLost(situation, node) && history.some(isAwaited);
}

/** True if the primary lacks a point, and can get it from no node but this one. */
export function hasOnlyCopy({ primary, history = [] }: VolumeRecord, node: string): boolean {
  return node !== primary && history.some(({ holders }) => holders?.length === 1 && holders[0] === node);
}

/** The points that the primary has, or can fetch from a node that is alive. While it is away, also those that come back with it. */
export function availablePoints(record: VolumeRecord, isAlive: (node: string) => boolean): readonly KeptPoint[] {
  const { primary, history = [] } = record;
  return history.filter(({ holders = [primary] }) => holders.some((node) => node === primary || isAlive(node)));
}

/** Says that points have gone before their time. */
export function shorteningOf({ claim, shortened }: VolumeRecord): string | undefined {
  if (shortened === undefined) return undefined;
  const points = shortened.count === 1 ? "1 point" : `${shortened.count} points`;
  return `the history of ${claim.namespace}/${claim.name} has lost ${points} early: ${shortened.cause}`;
}

/** Lines for `revoada health` that do not fail it. */
export function historyNotices(record: VolumeRecord, { reports }: Situation): readonly string[] {
  const { claim, standbys, history = [] } = record;
  const ofStandbys = standbys.flatMap(({ node }) => {
    const { givenUp = [], whyGivenUp } = reports.get(node)?.history ?? {};
    if (!history.some(({ number, holders }) => givenUp.includes(number) && holders?.includes(node) !== true)) return [];
    return [
      `a failover of ${claim.namespace}/${claim.name} would lose a part of its history: node ${node} ${whyGivenUp}`,
    ];
  });
  return [shorteningOf(record) ?? [], ofStandbys].flat();
}
