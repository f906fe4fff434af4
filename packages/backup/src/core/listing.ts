/** A backup is one restic snapshot for each of its files, tied together by tags. */
import { dayMs, fromUtcParts, toUtcParts } from "@revoada/fabric/util";
import { manifestFile } from "./manifest.ts";
import type { BackupRetention, BackupSummary } from "./types.ts";

/** As `restic snapshots --json` prints it. */
export interface Snapshot {
  readonly id: string;
  readonly paths: readonly string[];
  readonly tags?: readonly string[];
}

export interface StoredBackup {
  readonly summary: BackupSummary;
  readonly snapshots: readonly Snapshot[];
}

export const ownTag = "revoada";

export function partTags({ id, cluster, startedMs }: Omit<BackupSummary, "state" | "bytes">): readonly string[] {
  return [ownTag, `backup=${id}`, `cluster=${cluster}`, `started=${startedMs}`];
}

export function manifestTags(summary: BackupSummary, parts: number, settingsMs = 0): readonly string[] {
  return [
    ...partTags(summary),
    `state=${summary.state}`,
    `bytes=${summary.bytes}`,
    `parts=${parts}`,
    `settings=${settingsMs}`,
  ];
}

function tagOf(snapshot: Snapshot | undefined, name: string): string | undefined {
  return snapshot?.tags?.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1);
}

export function snapshotOf(snapshots: readonly Snapshot[], file: string): Snapshot | undefined {
  return snapshots.find(({ paths }) => paths[0] === `/${file}`);
}

/** The backups among the snapshots, oldest first. */
export function backupsOf(all: readonly Snapshot[]): readonly StoredBackup[] {
  const groups = Map.groupBy(all, (one) => `${tagOf(one, "cluster")} ${tagOf(one, "backup")}`);
  const backups = [...groups.values()].flatMap((snapshots): StoredBackup[] => {
    const [id, cluster, started] = ["backup", "cluster", "started"].map((name) => tagOf(snapshots[0], name));
    if (id === undefined || cluster === undefined || !/^\d{1,15}$/.test(started ?? "")) return [];
    const manifest = snapshotOf(snapshots, manifestFile);
    const hasAll = new Set(snapshots.map(({ paths }) => paths[0])).size > Number(tagOf(manifest, "parts"));
    const state = !hasAll ? "incomplete" : tagOf(manifest, "state") === "whole" ? "whole" : "partial";
    const bytes = Number(tagOf(manifest, "bytes") ?? 0);
    return [{ snapshots, summary: { id, cluster, state, bytes, startedMs: Number(started) } }];
  });
  return backups.toSorted((one, other) => one.summary.startedMs - other.summary.startedMs);
}

/** True if an earlier backup of the cluster had later settings than `made`: a restored snapshot has brought old ones back. */
export function hadLaterSettings(all: readonly StoredBackup[], made: BackupSummary, settingsMs = 0): boolean {
  return all
    .filter(({ summary }) => summary.cluster === made.cluster)
    .map(({ snapshots }) => Number(tagOf(snapshotOf(snapshots, manifestFile), "settings")))
    .some((timeMs) => timeMs > settingsMs && timeMs <= made.startedMs);
}

const periods: Readonly<Record<keyof BackupRetention, (timeMs: number) => number>> = {
  last: (timeMs) => timeMs,
  daily: (timeMs) => Math.floor(timeMs / dayMs),
  // Day 0 was a Thursday, and weeks begin on Monday.
  weekly: (timeMs) => Math.floor((timeMs / dayMs + 3) / 7),
  monthly: (timeMs) => fromUtcParts(toUtcParts(timeMs).slice(0, 2)),
};

/** The backups to delete after `made`, of its cluster only. Partial ones displace no whole one, and go once there is a later whole one. */
export function expiredBackups(
  oldestFirst: readonly StoredBackup[],
  made: BackupSummary,
  keep: BackupRetention,
): readonly StoredBackup[] {
  const own = oldestFirst.filter(({ summary }) => summary.cluster === made.cluster).toReversed();
  const inState = (state: BackupSummary["state"]) => own.filter(({ summary }) => summary.state === state);
  const kept = new Set<StoredBackup | undefined>(made.state === "whole" ? [] : inState("partial").slice(0, keep.last));
  for (const [rule, periodOf] of Object.entries(periods)) {
    const byPeriod = Map.groupBy(inState("whole"), ({ summary }) => periodOf(summary.startedMs));
    for (const [latest] of byPeriod.values().take(keep[rule as keyof BackupRetention])) kept.add(latest);
  }
  // By a clock that was set back, the new one is not the latest.
  return own.filter((one) => !kept.has(one) && one.summary.id !== made.id);
}
