/** Rebuilds a record from the disks, after a restore has dropped it or a recovery has rolled it back. */
import { holdersOf, type VolumeRecord } from "./record.ts";
import type { Report } from "./report.ts";
import type { Situation } from "./situation.ts";
import { compareSnapshots } from "./snapshot-name.ts";
import { describeDamage } from "./verification.ts";

/** True if a node has acted on a later term than the record has. */
export function isOutdated(record: VolumeRecord, { reports }: Situation): boolean {
  return holdersOf(record).some((node) => (reports.get(node)?.term ?? 0) > record.term);
}

/** Positive if `one` has newer data. */
function compareData(one: Report, other: Report): number {
  const sinceOf = ({ live, copy }: Report): number => live ?? copy?.since ?? 0;
  return (
    sinceOf(one) - sinceOf(other) ||
    Number(one.live !== undefined) - Number(other.live !== undefined) ||
    Number(one.damage === undefined) - Number(other.damage === undefined) ||
    compareSnapshots(one.copy?.snapshot, other.copy?.snapshot)
  );
}

/** The node with the newest data among those that have answered. */
export function newestHolder({ reports }: Situation): { readonly node: string; readonly report: Report } | undefined {
  return [...reports]
    .map(([node, report]) => ({ node, report }))
    .filter(({ report }) => report.live !== undefined || report.copy !== undefined)
    .toSorted((one, other) => compareData(other.report, one.report))[0];
}

/** Why the data that was found may not be the newest. */
export function whyUncertain(record: VolumeRecord, situation: Situation): string | undefined {
  const { members, reports } = situation;
  for (const { name } of members.values()) {
    const report = reports.get(name);
    if (report === undefined) return `node ${name} does not answer`;
    if (report.hasPool && report.refusal !== undefined) return `node ${name} cannot open its pool`;
  }
  const newest = newestHolder(situation);
  if (newest === undefined) return `no node has the pool ${record.id}`;
  const { live, damage } = newest.report;
  const flaw = damage === undefined ? "" : `, which is damaged: ${describeDamage(damage)}`;
  if (live === undefined) return `node ${newest.node} has only a copy${flaw}`;
  const isHearsay = newest.node !== record.primary && members.get(newest.node)?.isRestricted === true;
  return isHearsay ? `node ${newest.node} says that it has it, and has only a worker token` : undefined;
}

export function withSearchResult(record: VolumeRecord, situation: Situation): VolumeRecord {
  const newest = newestHolder(situation);
  if (newest === undefined || (whyUncertain(record, situation) !== undefined && !record.isLossAccepted)) return record;
  const { live, copy } = newest.report;
  const pools = [...situation.reports].filter(([, { hasPool }]) => hasPool);
  const term = Math.max(record.term, ...pools.map(([, report]) => report.term)) + 1;
  // A worker must not get a copy by saying that it has one.
  const found = pools.map(([node]) => node).filter((node) => situation.members.get(node)?.isRestricted === false);
  const others = [...new Set([...holdersOf(record), ...found])].filter((node) => node !== newest.node);
  return {
    ...record,
    primary: newest.node,
    term,
    since: live ?? term,
    origin: live === undefined ? { snapshot: copy?.snapshot } : undefined,
    final: live === undefined ? copy?.snapshot : undefined,
    isStopping: false,
    standbys: others.map((node) => ({ node })),
    // Without an entry, a former primary sets all its files aside.
    forks: [],
    retired: [],
    outage: undefined,
    move: undefined,
    isSearching: false,
    isLossAccepted: false,
  };
}
