/**
 * A rollback is a failover in which the primary succeeds itself: a new `since`, whose origin is the snapshot of a point. All that keeps the files
 * of a former primary from coming back then also holds for the files of before the rollback.
 */
import type { KeptPoint } from "./points.ts";
import type { Standby, VolumeRecord } from "./record.ts";
import type { PoolState, Report } from "./report.ts";
import { compareSnapshots, sinceOf } from "./snapshot-name.ts";

/** A rollback that is ready for its commit. */
export interface Rewind {
  readonly id: string;
  readonly target: KeptPoint;
  /** Its snapshot has closed the term. */
  readonly undo: KeptPoint;
  readonly atMs: number;
}

/** `hold` is the uid of the claim's present hold. */
export function withoutEndedRollback(record: VolumeRecord, hold: string | undefined): VolumeRecord {
  return (record.pendingRollback?.hold ?? hold) === hold ? record : { ...record, pendingRollback: undefined };
}

/** True for the points of a rollback that is under way. They give way to nothing. */
export function isPinned({ pendingRollback, final }: VolumeRecord, { number, reason, snapshot }: KeptPoint): boolean {
  if (pendingRollback === undefined) return false;
  return number === pendingRollback.to || (reason === "rollback" && snapshot === final);
}

/** A standby that is away may turn out to have the only copy. The controller checks its entry when it answers. */
function standbyAfter({ node, snapshot, isLost }: Standby, { target, atMs }: Rewind, report?: Report): Standby {
  const hasTarget = report?.snapshots.includes(target.snapshot) ?? compareSnapshots(snapshot, target.snapshot) >= 0;
  return hasTarget ? { node, snapshot: target.snapshot, atMs, isLost } : { node, isLost };
}

/** Like a new primary, it starts with a closed term, so a standby that has the point can take over without a loss. */
export function rolledBack(record: VolumeRecord, rewind: Rewind, reports: ReadonlyMap<string, Report>): VolumeRecord {
  const { id, target, undo, atMs } = rewind;
  const { snapshot } = target;
  const since = record.term + 1;
  const former = { node: record.primary, snapshot: undo.snapshot };
  return {
    ...record,
    term: since,
    since,
    origin: { snapshot },
    final: snapshot,
    standbys: record.standbys.map((one) => standbyAfter(one, rewind, reports.get(one.node))),
    // So the primary deletes its present files, of which the undo point has every write.
    forks: [...record.forks.filter(({ node }) => node !== record.primary), former],
    // A failover must not run a migration again whose writes were set aside on purpose.
    jobs: undefined,
    lastRollback: { id, atMs, to: target.number, undo: undo.number, since, snapshot },
    pendingRollback: undefined,
  };
}

/** The best parent for a stream. Against a snapshot that the last rollback has set aside, it would carry all that the rollback brought back. */
export function parentAmong({ lastRollback: last }: VolumeRecord, shared: readonly string[]): string | undefined {
  const isSetAside = (name: string): boolean =>
    last !== undefined && sinceOf(name) < last.since && compareSnapshots(name, last.snapshot) > 0;
  const sorted = shared.toSorted(compareSnapshots);
  return sorted.findLast((name) => !isSetAside(name)) ?? sorted.at(-1);
}

/** What a standby counts as its copy. One from before a rollback must not be found by a search, also if the primary is never heard again. */
export function copyAfterRollback(
  { lastRollback: last }: VolumeRecord,
  standby: Standby | undefined,
  { copy, snapshots }: PoolState,
): PoolState["copy"] {
  if (last === undefined || copy === undefined || copy.since >= last.since) return copy;
  const { since, snapshot } = last;
  return standby?.snapshot === snapshot && snapshots.includes(snapshot) ? { since, snapshot } : undefined;
}
