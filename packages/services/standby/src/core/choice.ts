/** Which nodes keep the copies of a volume. */
import { isCurrent, isFailing, takesPods } from "./copies.ts";
import { mayRetireCopies } from "./damage.ts";
import { isNeededForHistory } from "./history.ts";
import { holdersOf, type Standby, standbyOn, type VolumeRecord } from "./record.ts";
import { hasNoPool } from "./report.ts";
import { isWilling, type Member, primaryState, type Situation } from "./situation.ts";

/** A standby without the service may only be stopping or starting. If that lasts, it is replaced like one that lags. */
export function hasRefused(record: VolumeRecord, node: string, { reports }: Pick<Situation, "reports">): boolean {
  const { refusal, lacksService = false } = reports.get(node) ?? {};
  return refusal !== undefined && !(lacksService && standbyOn(record, node)?.snapshot !== undefined);
}

function canServe(record: VolumeRecord, member: Member, situation: Situation): boolean {
  if (member.name === record.primary || hasRefused(record, member.name, situation)) return false;
  const present = standbyOn(record, member.name);
  const isNamed = member.name === record.move?.to || member.name === situation.attachedTo;
  // A copy that is there already, or an optional one, still saves the data. It stays until another node can take its place.
  const savesData = present?.snapshot !== undefined || record.settings.isCopyOptional === true;
  if (member.foreignImage !== undefined && !isNamed && !savesData) return false;
  if (present !== undefined) return member.standing !== "lost";
  // A worker gets no data that it could not get by running the pods, unless an operator moves it there.
  if (member.isRestricted && !isNamed && !(situation.hasPods && member.fitsPods)) return false;
  return member.standing === "alive" && member.isEligible;
}

/**
 * The nodes that a volume should share with the other volumes of its pods. The one with the lowest id chooses, and the others follow it. It gives
 * way to one that its standby has refused.
 */
export function sharedNodes(
  record: VolumeRecord,
  companions: readonly VolumeRecord[],
  isRefused: (id: string, node: string) => boolean,
): ReadonlySet<string> {
  const nodesOf = ({ primary, standbys }: VolumeRecord): string[] => [primary, ...standbys.map(({ node }) => node)];
  const own = nodesOf(record);
  const sorted = companions.toSorted((one, other) => (one.id < other.id ? -1 : 1));
  const guide = sorted.find(({ id }) => id < record.id || own.some((node) => isRefused(id, node)));
  if (guide !== undefined) return new Set(nodesOf(guide));
  return new Set(own.filter((node) => companions.length > 0 && companions.every((one) => nodesOf(one).includes(node))));
}

/** True if a failover could not count on a copy there. A standby is given time to recover, since replacing it costs a full copy. */
function isUnreliable(record: VolumeRecord, { name, standing }: Member, situation: Situation): boolean {
  const { lagging, reports, silent } = situation;
  const present = standbyOn(record, name);
  // If a replacement answers and lags too, the cause is the primary, and further copies would only add to its load.
  if (present === undefined)
    return silent?.has(name) === true || lagging.intersection(reports).size > record.settings.copies;
  if (lagging.has(name)) return true;
  return standing !== "alive" && (present.isLost === true || !takesPods(situation, record.primary));
}

/** The first difference decides, and lower is better. */
function costsOf(record: VolumeRecord, member: Member, zones: ReadonlySet<string>, situation: Situation): number[] {
  const present = standbyOn(record, member.name);
  const flaws = [
    member.name !== record.move?.to,
    member.name !== situation.attachedTo,
    // Between two pods nothing is known of their needs, which is no reason to copy a volume.
    !situation.hasPods && present === undefined,
    !member.fitsPods || !member.isEligible,
    isUnreliable(record, member, situation),
    member.obstacle !== undefined && (member.obstacle.isLasting || present === undefined),
    !member.hasCompanion,
    member.mayBeForeign === true && present === undefined,
    // A standby that is there already loses its place only if it lags.
    member.hasBadPath === true && present === undefined,
    zones.has(member.zone),
    member.name === situation.leaving,
    present === undefined,
    present !== undefined && member.standing !== "alive",
    present?.snapshot === undefined,
    member.isRestricted,
    member.isAvoided === true,
  ];
  return [...flaws.map(Number), member.load ?? 0, member.primaries, member.volumes];
}

function compareCosts(one: readonly number[], other: readonly number[]): number {
  return one.map((cost, index) => cost - (other[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

/** The nodes that should be the standbys. It may name some that have not been asked for their room yet. */
export function chooseStandbys(record: VolumeRecord, situation: Situation): readonly string[] {
  const { members } = situation;
  const candidates = [...members.values()].filter((member) => canServe(record, member, situation));
  const zones = new Set([members.get(record.primary)?.zone ?? ""]);
  const costs = (member: Member): number[] => costsOf(record, member, zones, situation);
  const chosen: string[] = [];
  // A volume without copies has one for the time of a move.
  const target = record.move?.to ?? record.primary;
  const hasTarget = candidates.some(({ name }) => name === target);
  while (chosen.length < Math.max(record.settings.copies, Number(hasTarget))) {
    candidates.sort((one, other) => compareCosts(costs(one), costs(other)) || (one.name < other.name ? -1 : 1));
    const best = candidates.shift();
    if (best === undefined) break;
    chosen.push(best.name);
    zones.add(best.zone);
  }
  return chosen;
}

/** Adds the chosen standbys. One that has a copy is retired only when enough others have a current one. */
export function withStandbys(record: VolumeRecord, situation: Situation): VolumeRecord {
  const { members, attachedTo } = situation;
  const chosen = chooseStandbys(record, situation);
  const filled = record.standbys.filter((one) => chosen.includes(one.node) && isCurrent(record, one, situation));
  const isSettled = record.move === undefined && primaryState(record, situation) === "sound";
  const isComplete = isSettled && mayRetireCopies(record, situation) && filled.length === record.settings.copies;
  const kept = record.standbys.filter(({ node, snapshot }) => {
    if (!members.has(node)) return false;
    // If a replacement whose first copy fails were dropped, it would be chosen again at once.
    const isWorthKeeping = snapshot !== undefined || (situation.lagging.has(node) && isWilling(situation, node));
    const isSpare = situation.isUnsteady === true && isWilling(situation, node) && !isFailing(situation, node);
    if (isSpare || isNeededForHistory(record, node, chosen, situation)) return true;
    return chosen.includes(node) || node === attachedTo || (isWorthKeeping && !isComplete);
  });
  const added = chosen.filter((node) => standbyOn(record, node) === undefined && isWilling(situation, node));
  const dropped = record.standbys.filter((one) => !kept.includes(one)).map(({ node }) => node);
  // A failover and the scheduler prefer the first.
  const rank = ({ node }: Standby): number => Number(!isSettled || node !== situation.heir);
  return {
    ...record,
    standbys: [...kept.toSorted((one, other) => rank(one) - rank(other)), ...added.map((node) => ({ node }))],
    retired: [...record.retired.filter((node) => !added.includes(node)), ...dropped],
  };
}

/** Forgets the nodes that have cleaned up or left the cluster. A former primary is remembered: it may join again, with writes to set aside. */
export function withoutFinished(record: VolumeRecord, situation: Situation): VolumeRecord {
  const { members, reports } = situation;
  const formers = primaryState(record, situation) === "sound" ? record.forks.map(({ node }) => node) : [];
  const retired = [...record.retired, ...formers.filter((node) => !holdersOf(record).includes(node))];
  const hasLiveFiles = (node: string): boolean => {
    const report = reports.get(node);
    // After a rollback, the primary is its own former one.
    if (node === record.primary && report?.live === record.since) return false;
    return report === undefined || report.refusal !== undefined || report.live !== undefined;
  };
  return {
    ...record,
    retired: retired.filter((node) => members.has(node) && !hasNoPool(reports.get(node))),
    forks: record.forks.filter(({ node }) => hasLiveFiles(node)),
  };
}
