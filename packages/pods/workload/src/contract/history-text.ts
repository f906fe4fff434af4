/** What the commands for volumes and for Compose projects both say about a history. */
import { formatAge } from "@revoada/utils";
import { formatPointTime } from "./history-time.ts";
import type { History, HistoryPoint, PastRollback, PointReason } from "./history.ts";

const reasonTexts: Readonly<Record<PointReason, string>> = {
  schedule: "scheduled",
  update: "before an update",
  interim: "between updates",
  rollback: "before a rollback",
  manual: "on request",
};

/** `point 7 (2027-01-04 14:00:03 UTC, before an update)`. */
export function describePoint({ number, atMs, reason }: HistoryPoint): string {
  return `point ${number} (${formatPointTime(atMs)}, ${reasonTexts[reason]})`;
}

/** Why a history has no points. The warning about those that have given way lasts only for a day. */
export function describeEmpty({ warnings = [] }: History): string {
  const backups = "run on a master: revoada backup list";
  if (warnings.length > 0)
    return `all points of the history have given way, as revoada health explains. For earlier data, ${backups}`;
  return `the history has no points yet. The next update takes one. For data from before a restore or a conversion, ${backups}`;
}

/** One row for each point, in their order. */
export function pointTable(
  { points, lastRollback }: History,
  nowMs: number,
): { readonly headings: readonly string[]; readonly rows: readonly (readonly string[])[] } {
  const rows = points.map(({ number, atMs, reason, note }) => {
    const notes = [
      note,
      number === lastRollback?.to &&
        `the last rollback${lastRollback.isFilesOnly ? ", of the files alone," : ""} went here`,
      number === lastRollback?.undo && "undoes the last rollback",
    ];
    const remark = notes.filter(Boolean).join("; ") || "-";
    return [String(number), formatPointTime(atMs), formatAge(atMs, nowMs), reasonTexts[reason], remark];
  });
  return { headings: ["POINT", "TIME", "AGE", "TAKEN", "NOTE"], rows };
}

/** A sentence about the writes that a rollback to this point sets aside. */
export function describeSetAside({ lastRollback }: History, point: HistoryPoint, nowMs: number): string {
  const since = (atMs: number): string => `since ${formatPointTime(atMs)} (${formatAge(atMs, nowMs)} ago)`;
  const kept = "They are kept in a new point, so the rollback can be undone";
  if (lastRollback === undefined || point.number > lastRollback.undo || point.number < lastRollback.to)
    return `All writes ${since(point.atMs)} are set aside. ${kept}`;
  // The present files descend from `to`, and not from the points that the last rollback has skipped.
  return `All writes after the last rollback, that is ${since(lastRollback.atMs)}, are set aside. ${kept}`;
}

/** The flags that undo a rollback. `--undo` does not undo an undo, so that it can be repeated. */
export function undoFlags({ points }: History, { to, undo }: Pick<PastRollback, "to" | "undo">): string {
  return points.find(({ number }) => number === to)?.reason === "rollback" ? `--to ${undo}` : "--undo";
}

/** Sentences for a command that repeats the last rollback. */
export function describeRepeat({ to, atMs }: PastRollback, nowMs: number): string {
  const done = `The rollback to point ${to} was already done ${formatAge(atMs, nowMs)} ago, and the writes since then stay`;
  return `${done}. To set those aside too, use: --to ${to} --again`;
}
