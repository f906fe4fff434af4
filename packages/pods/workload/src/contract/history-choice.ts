/** Which point a command means. */
import { FabricError, InvalidValueError } from "@revoada/fabric";
import { readSpanMs } from "./history-span.ts";
import { describeEmpty, describePoint } from "./history-text.ts";
import { formatPointTime, readTimeMs } from "./history-time.ts";
import type { History, HistoryPoint, PastRollback } from "./history.ts";

const maxNamedPoints = 40;
/** For this long after a rollback, a span that led to its point then counts as the same command. */
const repeatMs = 3_600_000;

/** The flags of a `rollback` command. */
export interface RollbackWish {
  /** As for {@link choosePoint}. Default: the newest point that was taken before an update or on request. */
  readonly to?: string | undefined;
  readonly undo?: boolean | undefined;
  /** Goes to the point also if the last rollback went there. */
  readonly again?: boolean | undefined;
  /** True if the caller knows of a change since the last rollback that has left no point. */
  readonly hasChanged?: boolean | undefined;
}

/** A point to go to, or the rollback that has already done what was asked. Then the command only waits for the apps. */
export type RollbackChoice<Point> =
  | { readonly point: Point; readonly done?: undefined }
  | { readonly point?: undefined; readonly done: PastRollback };

function noPoint(message: string): never {
  throw new FabricError("HISTORY_NO_POINT", message);
}

function whatThereIs(history: History): string {
  const { points } = history;
  if (points.length === 0) return describeEmpty(history);
  if (points.length === 1) return `the history has only point ${points[0]?.number}`;
  const numbers = points.slice(-maxNamedPoints).map(({ number }) => number);
  return `the history has the points ${points.length > maxNamedPoints ? "…, " : ""}${numbers.join(", ")}`;
}

function pointAt<Point extends HistoryPoint>(history: History<Point>, timeMs: number): Point | undefined {
  const { points, lastRollback } = history;
  const found = points.findLast(({ atMs }) => atMs <= timeMs);
  // After a rollback the files were those of its point, and not those that it had just set aside.
  const isSetAside = found?.number === lastRollback?.undo && timeMs - 999 > (lastRollback?.atMs ?? Infinity);
  return (isSetAside ? points.find(({ number }) => number === lastRollback?.to) : undefined) ?? found;
}

/**
 * The point with this number, or the newest at or before a time. That is an age such as `2h`, or `2027-01-04 14:00`, or `14:00` of today. It is
 * in the zone of this machine unless it ends in `Z` or an offset. Throws `FABRIC_INVALID_VALUE` or `HISTORY_NO_POINT`.
 */
export function choosePoint<Point extends HistoryPoint>(history: History<Point>, when: string, nowMs: number): Point {
  const { points } = history;
  if (/^\d{1,15}$/.test(when))
    return (
      points.find(({ number }) => number === Number(when)) ??
      noPoint(`there is no point ${when}; ${whatThereIs(history)}`)
    );
  const spanMs = readSpanMs(when);
  const timeMs = spanMs === undefined ? readTimeMs(when, nowMs) : Math.max(0, nowMs - spanMs);
  if (timeMs === undefined)
    throw new InvalidValueError(
      "WHEN",
      when,
      "the number of a point, an age such as 2h, or a time such as 2027-01-04T14:00",
    );
  const time = formatPointTime(timeMs);
  if (timeMs - 999 > nowMs) noPoint(`${time} is in the future: it is now ${formatPointTime(nowMs)}`);
  const oldest = points[0] === undefined ? whatThereIs(history) : `the oldest is ${describePoint(points[0])}`;
  return pointAt(history, timeMs) ?? noPoint(`there is no point at or before ${time}; ${oldest}`);
}

/** The newest point that was taken before an update or on request. */
export function markedPoint<Point extends HistoryPoint>({ points }: History<Point>): Point | undefined {
  return points.findLast(({ reason }) => reason === "update" || reason === "manual");
}

/** Whether all is still as the last rollback has left it, apart from the app's own writes. */
function isInEffect({ points, lastRollback: last }: History): boolean {
  if (last === undefined || last.isFilesOnly === true) return false;
  return points.every(({ number, reason }) => number <= last.undo || reason === "schedule");
}

function chooseUndo<Point extends HistoryPoint>(history: History<Point>, mayRepeat: boolean): RollbackChoice<Point> {
  const { points, lastRollback: last = noPoint("there has been no rollback to undo") } = history;
  if (points.find(({ number }) => number === last.to)?.reason === "rollback") {
    if (mayRepeat) return { done: last };
    const since = last.isFilesOnly ? "but only for the files" : "and there have been changes since";
    const ways = `To go to point ${last.to} once more, use --to ${last.to}. To reverse the undo, use --to ${last.undo}`;
    return noPoint(`the last rollback was an undo already, ${since}. ${ways}`);
  }
  const point = points.find(({ number }) => number === last.undo);
  if (point !== undefined) return { point };
  return noPoint(`point ${last.undo}, which undoes the last rollback, is no longer kept; ${whatThereIs(history)}`);
}

function isRepeatedBy(when: string, history: History, last: PastRollback, nowMs: number): boolean {
  const spanMs = readSpanMs(when);
  // The same age leads to a later point with each minute.
  const isRecent = spanMs !== undefined && nowMs - last.atMs < repeatMs;
  if (isRecent && pointAt(history, last.atMs - spanMs)?.number === last.to) return true;
  return when === String(last.to) || choosePoint(history, when, nowMs).number === last.to;
}

/**
 * What `rollback` is to do. A command that is repeated after its commit does nothing more, until anything but the schedule has added a point.
 * Throws `FABRIC_INVALID_VALUE` or `HISTORY_NO_POINT`.
 */
export function chooseRollback<Point extends HistoryPoint>(
  history: History<Point>,
  { to, undo = false, again = false, hasChanged = false }: RollbackWish,
  nowMs: number,
): RollbackChoice<Point> {
  if (undo && (to !== undefined || again))
    throw new FabricError("FABRIC_INVALID_VALUE", "--undo cannot be combined with --to or --again");
  const mayRepeat = !again && !hasChanged && isInEffect(history);
  if (undo) return chooseUndo(history, mayRepeat);
  const marked = markedPoint(history);
  const last = history.lastRollback;
  if (last !== undefined && mayRepeat) {
    const hasGivenWay = history.points.every(({ number }) => number !== last.to);
    const isRepeated =
      to === undefined
        ? marked?.number === last.to || (hasGivenWay && (marked?.number ?? 0) < last.to)
        : isRepeatedBy(to, history, last, nowMs);
    if (isRepeated) return { done: last };
  }
  if (to !== undefined) return { point: choosePoint(history, to, nowMs) };
  if (marked !== undefined) return { point: marked };
  if (history.points.length === 0) noPoint(whatThereIs(history));
  return noPoint(`no point was taken before an update or on request, so name one with --to; ${whatThereIs(history)}`);
}
