/** Whether a failover could use a copy. */
import type { Standby, VolumeRecord } from "./record.ts";
import type { Situation } from "./situation.ts";

/** The age at which a copy stops counting. A failover comes a session later, and must still be within `maxLoss`. */
export function staleAfterMs({ settings }: VolumeRecord, { sessionTtlMs }: Situation): number {
  const { intervalMs, maxLossMs } = settings;
  if (maxLossMs === 0) return Math.max(3 * intervalMs, 60_000);
  return Math.max(maxLossMs - sessionTtlMs, intervalMs + 5_000);
}

/** The age that a standby reports, if it has its copy from the present primary. */
export function reportedAgeMs(record: VolumeRecord, node: string, { reports }: Situation): number | undefined {
  const { copy, ageMs } = reports.get(node) ?? {};
  // A former primary may have vouched for its own last snapshot after the volume had gone on.
  return copy?.since === record.since ? ageMs : undefined;
}

export function isDamaged({ reports }: Situation, node: string): boolean {
  return reports.get(node)?.damage !== undefined;
}

export function isFailing({ reports }: Situation, node: string): boolean {
  const report = reports.get(node);
  return (report?.refusal ?? report?.failure) !== undefined;
}

/** True for a sound and recent copy that is being kept up to date. */
export function isCurrent(record: VolumeRecord, { node, snapshot }: Standby, situation: Situation): boolean {
  if (snapshot === undefined || isDamaged(situation, node) || isFailing(situation, node)) return false;
  return (reportedAgeMs(record, node, situation) ?? Infinity) <= staleAfterMs(record, situation);
}

/** True if a standby answers and does not keep up. A first copy may take as long as it needs. */
export function isBehind(record: VolumeRecord, standby: Standby, situation: Situation): boolean {
  if (standby.snapshot === undefined) return isFailing(situation, standby.node);
  return situation.reports.has(standby.node) && !isCurrent(record, standby, situation);
}

/** True if the volume's pods could start on a node now. */
export function takesPods({ members }: Situation, node: string): boolean {
  const member = members.get(node);
  return member?.fitsPods === true && member.obstacle === undefined;
}
