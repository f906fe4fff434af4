/**
 * Which points a history keeps, and in which order they give way.
 *
 * Ages count from the newest points, not from the clock. So a volume whose program has stopped keeps what it had, and costs no write.
 */
import type { HistoryTier, PointReason } from "@revoada/workload/internal/objects";
import type { KeptPoint } from "./points.ts";
import type { VolumeRecord } from "./record.ts";
import { isPinned } from "./rollback.ts";

const hourMs = 3_600_000;

/** Hourly for a day, and daily for a week. */
export const defaultTiers: readonly HistoryTier[] = [
  { everyMs: hourMs, forMs: 24 * hourMs },
  { everyMs: 24 * hourMs, forMs: 7 * 24 * hourMs },
];

/** Each kind of request has a number of its own, so that none displaces another. */
const maxRequested: readonly (readonly [PointReason, number])[] = [
  ["update", 10],
  ["interim", 3],
  ["rollback", 5],
  ["manual", 10],
];

export function periodOf(atMs: number, { everyMs }: HistoryTier): number {
  return Math.floor(atMs / everyMs);
}

/** The scheduled points, and those that made a scheduled one needless because nothing was written after them. */
function periodic(points: readonly KeptPoint[], shortest: HistoryTier): readonly KeptPoint[] {
  return points.filter(({ reason, atMs }, index) => {
    const next = points[index + 1];
    if (reason === "schedule" || next === undefined) return true;
    return periodOf(next.atMs, shortest) > periodOf(atMs, shortest) + (next.reason === "schedule" ? 1 : 0);
  });
}

/** The last point of each period in the span, and the one that was current when the span began. */
function keptBy(tier: HistoryTier, points: readonly KeptPoint[], nowMs: number): readonly KeptPoint[] {
  const lasts = points.filter(({ atMs }, index) => {
    const next = points[index + 1];
    return next === undefined || periodOf(next.atMs, tier) !== periodOf(atMs, tier);
  });
  const first = lasts.findLastIndex(({ atMs }) => atMs <= nowMs - tier.forMs);
  // The count matters only after a clock was set back.
  return lasts.slice(Math.max(0, first)).slice(-Math.ceil(tier.forMs / tier.everyMs) - 3);
}

/** The points that `rollback` and its undo need. */
function undoPoints({ lastRollback }: VolumeRecord, points: readonly KeptPoint[]): readonly KeptPoint[] {
  const update = points.findLast(({ reason }) => reason === "update");
  return points.filter((point) => point === update || [lastRollback?.to, lastRollback?.undo].includes(point.number));
}

/** One point from a clock that was far ahead must not end all others. */
function presentMsOf(points: readonly KeptPoint[]): number {
  return Math.min(...points.slice(-2).map(({ atMs }) => atMs));
}

function spanMsOf(tiers: readonly HistoryTier[]): number {
  return Math.max(...tiers.map(({ forMs }) => forMs));
}

/**
 * The points that give way last: those of `rollback` and its undo, while they are within the history's span. An older one that holds many blocks
 * would displace each new point for ever. The newest stays with them, since it holds the fewest, and the files are not rewritten either way.
 */
export function lastToGo(record: VolumeRecord, points: readonly KeptPoint[]): readonly KeptPoint[] {
  const oldestMs = presentMsOf(points) - spanMsOf(record.settings.history ?? defaultTiers);
  const needed = undoPoints(record, points).filter(({ atMs }) => atMs >= oldestMs);
  const newest = points.slice(-1).filter((point) => needed.length > 0 && !needed.includes(point));
  return [...newest, ...needed];
}

/** Those of the points that the class keeps. All stay while the record does not say, as in one that an earlier release has stored. */
export function retained(record: VolumeRecord, points: readonly KeptPoint[]): readonly KeptPoint[] {
  const tiers = record.settings.history;
  if (tiers === undefined) return points;
  const [shortest] = tiers;
  if (shortest === undefined) return [];
  const nowMs = presentMsOf(points);
  const oldestMs = nowMs - spanMsOf(tiers);
  const requested = maxRequested
    .flatMap(([kind, count]) => points.filter(({ reason }) => reason === kind).slice(-count))
    .filter(({ reason, atMs }) => reason === "manual" || atMs >= oldestMs);
  const series = [points.filter(({ reason }) => reason === "schedule"), periodic(points, shortest)];
  const scheduled = tiers.flatMap((tier) => series.flatMap((one) => keptBy(tier, one, nowMs)));
  const kept = new Set([...scheduled, ...requested, ...undoPoints(record, points)]);
  return points.filter((point) => kept.has(point) || isPinned(record, point));
}
