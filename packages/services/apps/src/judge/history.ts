/** An app's changes of state, bounded in age and number. */
import type { AppChange, AppState } from "@revoada/fabric";
import { dayMs } from "@revoada/utils";

const keptMs = 30 * dayMs;
const maxChanges = 100;
const maxWhyLength = 120;

export function isFaulty(state: AppState | undefined): boolean {
  return state === "down" || state === "failing";
}

/** Joins the two outages with the least time between them, so that an app that flaps keeps its 30 days and is never shown better than it was. */
function shortened(changes: readonly AppChange[]): readonly AppChange[] {
  const gaps = changes.flatMap((change, index) => {
    const next = changes[index + 1];
    const isBetween = index < changes.length - 2 && isFaulty(changes[index - 1]?.state) && isFaulty(next?.state);
    return isBetween && next !== undefined && change.state !== "down"
      ? { index, lengthMs: next.atMs - change.atMs }
      : [];
  });
  const [shortest] = gaps.toSorted((one, other) => one.lengthMs - other.lengthMs);
  if (shortest === undefined) return changes.slice(1);
  const { index } = shortest;
  return changes.toSpliced(index, changes[index - 1]?.state === changes[index + 1]?.state ? 2 : 1);
}

/** A change cannot precede the last one, whatever the clock says. */
export function withChange(changes: readonly AppChange[], { atMs, state, why }: AppChange): readonly AppChange[] {
  const last = changes.at(-1);
  if (last?.state === state) return changes;
  const change = {
    atMs: Math.round(Math.max(atMs, last?.atMs ?? 0)),
    state,
    ...(why !== undefined && { why: why.slice(0, maxWhyLength).toWellFormed() }),
  };
  const all = [...changes, change];
  // The last one before the 30 days gives the state at their start.
  const kept = all.slice(
    Math.max(
      0,
      all.findLastIndex((one) => one.atMs < change.atMs - keptMs),
    ),
  );
  return kept.length > maxChanges ? shortened(kept) : kept;
}
