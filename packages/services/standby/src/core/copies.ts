/** Whether a failover could use a copy. */
import type { Standby, VolumeRecord } from "./record.ts";
import { primaryState, type Situation } from "./situation.ts";
import { unsendableFile } from "./unsendable.ts";

/** The time that a standby needs for a small change. */
const fetchMs = 5_000;
/** Enough to make a pool on another node, and to copy a small volume there. */
const replacementMs = 20_000;

/** The age at which a copy stops counting. A failover comes a session later, and must still be within `maxLoss`. */
export function staleAfterMs({ settings }: VolumeRecord, { sessionTtlMs }: Situation): number {
  const { intervalMs, maxLossMs } = settings;
  if (maxLossMs === 0) return Math.max(3 * intervalMs, 60_000);
  return Math.max(maxLossMs - sessionTtlMs, intervalMs + fetchMs);
}

/** The age at which a second copy is begun, so that it is there when the first stops counting. A generous `maxLoss` leaves half of its time for that. */
export function overdueAfterMs(record: VolumeRecord, situation: Situation): number {
  const { intervalMs } = record.settings;
  const staleMs = staleAfterMs(record, situation);
  return Math.max(intervalMs + fetchMs, Math.min(staleMs - replacementMs, (intervalMs + staleMs) / 2));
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

/** True if a standby is silent or does not keep up. A first copy may take as long as it needs. */
export function isBehind(record: VolumeRecord, standby: Standby, situation: Situation): boolean {
  const { node, snapshot } = standby;
  if (snapshot === undefined) return !situation.reports.has(node) || isFailing(situation, node);
  return !isCurrent(record, standby, situation);
}

/** True if the primary could fill a new standby. A full copy would fail at a file that it cannot read or send, again and again. */
export function isSending(record: VolumeRecord, situation: Situation): boolean {
  const { primary, since, standbys } = record;
  const { reports } = situation;
  const { live, damage } = reports.get(primary) ?? {};
  if (primaryState(record, situation) !== "sound" || live !== since || isFailing(situation, primary)) return false;
  const isRefused = ({ node }: Standby): boolean =>
    reports.get(node)?.failure?.startsWith(`node ${primary}: ${unsendableFile}`) === true;
  return (damage?.files ?? []).length === 0 && !standbys.some(isRefused);
}

/** True if the volume's pods could start on a node now. */
export function takesPods({ members }: Situation, node: string): boolean {
  const member = members.get(node);
  return member?.fitsPods === true && member.obstacle === undefined;
}
