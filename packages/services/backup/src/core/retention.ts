/** Which backups must stay. All lists are oldest first. */
import { dayMs, zonedTime } from "@revoada/utils";
import { isFaultless, type StoredBackup, type StoredCopy } from "./listing.ts";
import type { BackupRetention, BackupState, ListedBackup } from "./types.ts";

/** The state is one value of the catalog. */
const maxRecordedCopies = 5_000;

const periods: Readonly<Record<keyof BackupRetention, (timeMs: number) => number>> = {
  last: (timeMs) => timeMs,
  daily: (timeMs) => Math.floor(timeMs / dayMs),
  // Day 0 was a Thursday, and weeks begin on Monday.
  weekly: (timeMs) => Math.floor((timeMs / dayMs + 3) / 7),
  monthly: (timeMs) => {
    const { year, month } = zonedTime(timeMs);
    return 12 * year + month;
  },
};

export interface HeldCopy extends StoredCopy {
  readonly backup: StoredBackup;
}

function copiesByVolume(backups: readonly StoredBackup[]): Map<string, HeldCopy[]> {
  const copies = backups.flatMap((backup) => (backup.copies ?? []).map((copy) => ({ ...copy, backup })));
  return Map.groupBy(copies, ({ uid }) => uid);
}

export function ofCluster(all: readonly StoredBackup[], cluster: string): readonly StoredBackup[] {
  return all.filter(({ summary }) => summary.cluster === cluster);
}

/** The newest copy of each volume, its newest with files, and the newest of those that is sound. */
export function newestCopies(backups: readonly StoredBackup[]): readonly HeldCopy[] {
  return [...copiesByVolume(backups).values()].flatMap((copies) => {
    const filled = copies.filter(({ isEmpty }) => !isEmpty);
    const newest = [copies.at(-1), filled.at(-1), filled.findLast(({ isUnsound }) => !isUnsound)];
    return copies.filter((one) => newest.includes(one));
  });
}

function keptByRules<Backup extends { readonly summary: { readonly startedMs: number } }>(
  backups: readonly Backup[],
  keep: BackupRetention,
): readonly Backup[] {
  return Object.entries(periods).flatMap(([rule, periodOf]) => {
    const byPeriod = Map.groupBy(backups.toReversed(), ({ summary }) => periodOf(summary.startedMs));
    const recent = [...byPeriod.values()].slice(0, keep[rule as keyof BackupRetention]);
    return recent.flatMap(([latest]) => latest ?? []);
  });
}

export interface RetentionPolicy {
  readonly keep: BackupRetention;
  /** The uids of the volumes that backups still include. Of any other, only the newest copy stays. */
  readonly included: ReadonlySet<string | undefined>;
  readonly nowMs: number;
}

function keptOf(backups: readonly StoredBackup[], { keep, included }: RetentionPolicy): readonly StoredBackup[] {
  const finished = backups.filter(({ summary }) => summary.state !== "incomplete");
  const histories = [...copiesByVolume(finished)]
    .filter(([uid]) => included.has(uid))
    .map(([, copies]) => copies.map(({ backup }) => backup));
  return [
    ...keptByRules(finished.filter(isFaultless), keep),
    ...finished.filter(({ summary }) => summary.state === "whole").slice(-1),
    // Partial ones after the last whole one have the newest resources.
    ...finished.slice(finished.findLastIndex(isFaultless) + 1).slice(-keep.last),
    ...histories.flatMap((history) => keptByRules(history, keep)),
    ...newestCopies(backups).map(({ backup }) => backup),
    ...backups.filter(({ copies }) => copies === undefined),
  ];
}

/** The backups of one cluster that nothing keeps. The rules apply to the whole ones, and again to those that hold each volume. */
export function expiredBackups(own: readonly StoredBackup[], policy: RetentionPolicy): readonly StoredBackup[] {
  // After the clock was set back, the latest time is not that of the newest backup.
  const past = own.filter(({ summary }) => summary.startedMs <= policy.nowMs);
  const kept = new Set([...keptOf(own, policy), ...keptOf(past, policy)]);
  return own.filter((one) => !kept.has(one));
}

/** The backups of one cluster, oldest first, that the rules `before` would still keep beside one of `nextMs`, and the rules `after` would not. */
export function expiringSooner(
  own: readonly ListedBackup[],
  before: BackupRetention,
  after: BackupRetention,
  nextMs: number,
): readonly ListedBackup[] {
  const keptAmong = (states: readonly string[], keep: BackupRetention): readonly object[] => {
    const all = [...own.filter(({ state }) => states.includes(state)), { startedMs: nextMs }];
    const backups = all.map((summary) => ({ summary }));
    return keptByRules(backups, keep).map(({ summary }) => summary);
  };
  // Partial ones count for the volumes that they hold.
  const keptBy = (keep: BackupRetention) =>
    new Set([...keptAmong(["whole"], keep), ...keptAmong(["whole", "partial"], keep)]);
  const expiring = keptBy(before).difference(keptBy(after));
  return own.filter((one) => expiring.has(one));
}

/** {@link BackupState.copies} for these backups. */
export function recordedCopies(all: readonly StoredBackup[]): NonNullable<BackupState["copies"]> {
  const newest = [...copiesByVolume(all.toReversed()).values()].flatMap(([copy]) => copy ?? []);
  return Object.fromEntries(
    newest
      .slice(0, maxRecordedCopies)
      .map(({ uid, backup: { summary } }) => [uid, { id: summary.id, startedMs: summary.startedMs }]),
  );
}

/** {@link BackupState.success} for these backups. Those of the cluster that was restored count as this one's. */
export function recordedSuccess(
  all: readonly StoredBackup[],
  cluster: string,
  restoredFrom?: string,
): BackupState["success"] {
  const last = all.findLast(
    ({ summary }) => summary.state === "whole" && [cluster, restoredFrom].includes(summary.cluster),
  );
  if (last === undefined) return undefined;
  const { id, startedMs, bytes } = last.summary;
  return { id, startedMs, bytes, finishedMs: startedMs };
}

export function listed(all: readonly StoredBackup[]): readonly ListedBackup[] {
  const newest = [...Map.groupBy(all, ({ summary }) => summary.cluster).values()].flatMap(newestCopies);
  return all.map((one) => ({
    ...one.summary,
    newestOf: newest.filter(({ backup }) => backup === one).map(({ name }) => name),
    unsound: (one.copies ?? []).filter(({ isUnsound }) => isUnsound).map(({ name }) => name),
  }));
}
