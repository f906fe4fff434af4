/**
 * Bounds the loss of a failover ahead of time, because a power cut of all machines erases the ages of the copies.
 *
 * Pods write only while a leader renews their session. That leader also checks the copies, and raises or withdraws a bound before the pods could
 * exceed it. So the last bound in the log holds whenever the power fails.
 */
import { leastMaxLossMs } from "@revoada/workload/internal/objects";
import { reportedAgeMs } from "./copies.ts";
import type { Standby, VolumeRecord } from "./record.ts";
import type { Situation } from "./situation.ts";
import { compareSnapshots, sinceOf } from "./snapshot-name.ts";

/** The longest pause between two checks of a volume. */
export const checkIntervalMs = 10_000;
/** For the reports and the commit of one check. */
const checkMs = 5_000;
/** Machines boot at different speeds, and a primary that returns loses nothing. */
export const primaryWaitMs = 180_000;

/** For how long pods may write after a check and before the next takes effect. One session covers a change of leader, the other the cut. */
function marginMs({ sessionTtlMs }: Situation): number {
  return checkIntervalMs + checkMs + 2 * sessionTtlMs;
}

/** Doubles from the bound of a standby that keeps up, so that it rarely changes. Undefined if it would exceed `maxLoss`. */
function boundForAge(ageMs: number, { settings }: VolumeRecord, situation: Situation): number | undefined {
  const neededMs = ageMs + marginMs(situation);
  let boundMs = leastMaxLossMs(settings.intervalMs, situation.sessionTtlMs);
  if (Math.max(boundMs, neededMs) > settings.maxLossMs) return undefined;
  while (boundMs < neededMs) boundMs *= 2;
  return Math.min(boundMs, settings.maxLossMs);
}

function nextBoundMs(record: VolumeRecord, standby: Standby, situation: Situation): number | undefined {
  const { node, snapshot, lossBound } = standby;
  const { members, reports, rememberedAgesMs, renewedAgoMs, mayOutlastSession, epoch } = situation;
  // A forced recovery removes the primary, and may bring back a bound that was withdrawn. So may a restore, which starts a new epoch.
  if (snapshot === undefined || mayOutlastSession || !members.has(record.primary)) return undefined;
  // `withBoundMarker` needs this field.
  if ((record.wantedBytes ?? 0) > record.sizeBytes) return undefined;
  const ageMs = reportedAgeMs(record, node, situation) ?? rememberedAgesMs.get(node);
  if (ageMs !== undefined && reports.has(record.primary)) return boundForAge(ageMs, record, situation);
  if (renewedAgoMs === undefined) return lossBound?.epoch === epoch ? lossBound.ms : undefined;
  if (ageMs === undefined || lossBound?.epoch !== epoch) return undefined;
  return boundForAge(ageMs - renewedAgoMs, record, situation);
}

/**
 * The bound for a copy that is newer than the recorded one, as when the power fails between a copy and the next check. More copies than fit
 * between two checks show a leader that could not write, and so could not have withdrawn the bound either.
 */
export function inheritedBound({ settings }: VolumeRecord, recorded: Standby, snapshot: string): Standby["lossBound"] {
  if (sinceOf(snapshot) !== sinceOf(recorded.snapshot)) return undefined;
  const copies = compareSnapshots(snapshot, recorded.snapshot);
  return copies > 0 && copies <= Math.ceil(checkIntervalMs / settings.intervalMs) ? recorded.lossBound : undefined;
}

export function withLossBounds(record: VolumeRecord, situation: Situation): VolumeRecord {
  const standbys = record.standbys.map((standby) => {
    const ms = nextBoundMs(record, standby, situation);
    return { ...standby, lossBound: ms === undefined ? undefined : { ms, epoch: situation.epoch } };
  });
  return { ...record, standbys };
}

/** The most that going on with the copy of the present outage loses, as measured or as bounded before. */
export function provenLossMs({ outage, standbys }: VolumeRecord): number | undefined {
  const bounds = standbys.filter(({ snapshot }) => snapshot === outage?.snapshot).map(({ lossBound }) => lossBound?.ms);
  const known = [outage?.lossMs, ...bounds].filter((ms) => ms !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

/** True while a failover that only a bound allows waits for the primary to boot. */
export function awaitsPrimary({ outage, settings }: VolumeRecord, { primaryAwayMs }: Situation): boolean {
  return (outage?.lossMs ?? Infinity) > settings.maxLossMs && primaryAwayMs < primaryWaitMs;
}
