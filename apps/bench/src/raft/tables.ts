import { durationsTable, figure, mebibytes, milliseconds, ratio, tableBy, words } from "../table.ts";
import type { Comparison } from "../turns.ts";
import type { FailoverFigures } from "./failover.ts";
import type { Growth, Weight } from "./growth.ts";

export function commitsTable(commits: readonly Comparison[]): string {
  const rows = commits.flatMap(({ standings }) =>
    Object.entries(standings).map(([name, standing]) => ({ name, ...standing })),
  );
  return tableBy(rows, [
    ["callers", (row) => figure(row.callers)],
    [words(""), (row) => row.name],
    ["commits/s", (row) => figure(row.perSecond)],
    ["to bare", (row) => ratio(row.ratios["bare"])],
    ["to etcd", (row) => ratio(row.ratios["etcd"])],
    ["p50", (row) => milliseconds(row.p50Ms)],
    ["p99", (row) => milliseconds(row.p99Ms)],
    ["CPU seconds per 100,000", (row) => figure(row.allCpuSeconds, 2)],
    ["largest RSS", (row) => mebibytes(row.residentBytes)],
  ]);
}

export function failoverTable(figures: FailoverFigures): string {
  const { killedMs, transferMs, transferGapMs, transfersRefused, etcdKilledMs } = figures;
  const table = durationsTable({
    "leader killed → next write": killedMs,
    "planned transfer, until done": transferMs,
    "planned transfer, longest time without a write": transferGapMs,
    "etcd: leader killed → next write": etcdKilledMs,
  });
  return transfersRefused > 0
    ? `${table}\n\nTransfers that the leader gave up, and that were asked for again: ${transfersRefused}.`
    : table;
}

function weightOf({ peakBytes, residentBytes, steadyBytes }: Weight): string {
  return `${[peakBytes, residentBytes, steadyBytes].map((bytes) => figure(bytes / 2 ** 20)).join(" / ")} MiB`;
}

export function growthTable(growth: readonly Growth[]): string {
  return tableBy(growth, [
    ["entries", (each) => figure(each.entries)],
    [words("compacted"), (each) => (each.compacted ? "every 10,000" : "never")],
    ["RSS, peak / after / collected: leader", (each) => weightOf(each.leader)],
    ["follower", (each) => weightOf(each.follower)],
    [
      "leader: heap + external",
      (each) => `${mebibytes(each.leader.heapBytes)} + ${mebibytes(each.leader.externalBytes)}`,
    ],
    ["restart: log open", (each) => milliseconds(each.restart.openMs)],
    ["all applied", (each) => milliseconds(each.restart.appliedMs)],
    ["RSS then", (each) => mebibytes(each.restartedResidentBytes)],
  ]);
}
