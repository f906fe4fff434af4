/** Spreads the copies of one primary's volumes, so that its loss does not put all their apps on one machine. */
import { chooseStandbys } from "./choice.ts";
import { isCurrent } from "./copies.ts";
import { standbyOn, type VolumeRecord } from "./record.ts";
import { type Member, primaryState, type Situation } from "./situation.ts";

/** A copy that is to change its node. */
export interface CopyMove {
  readonly from: string;
  readonly to: string;
}

/** Each such move makes the loads more even, or else fills a node that runs no volume. So none is ever undone by another. */
function isImprovement(from: Member, to: Member): boolean {
  if (to.isAvoided === true || (to.isRestricted && !from.isRestricted)) return false;
  const gain = (from.load ?? 0) - (to.load ?? 0);
  return gain > 0 || (gain === 0 && to.primaries === 0 && from.primaries > 0);
}

/** Returns a move that would spread the copies better. A volume has none unless all is well with it. */
export function usefulCopyMove(record: VolumeRecord, situation: Situation): CopyMove | undefined {
  const { standbys, settings, problems } = record;
  const { members } = situation;
  const isWhole = standbys.length === settings.copies && standbys.every((one) => isCurrent(record, one, situation));
  const isWell = primaryState(record, situation) === "sound" && !problems.some(({ failsHealth }) => failsHealth);
  if (!isWhole || !isWell || record.preparation !== undefined || situation.isUnsteady === true) return undefined;
  for (const { node: from } of standbys) {
    const chosen = chooseStandbys(record, { ...situation, leaving: from });
    const to = chosen.find((node) => standbyOn(record, node) === undefined) ?? "";
    const source = members.get(from);
    const target = members.get(to);
    if (source && target && !chosen.includes(from) && isImprovement(source, target)) return { from, to };
  }
  return undefined;
}

/**
 * Returns the standby that should take a volume over, among several that could. The `neighbours` are all volumes of its primary. They choose in the
 * order of their ids, each the node that would then have the fewest.
 */
export function heirOf(
  record: VolumeRecord,
  neighbours: readonly VolumeRecord[],
  { members }: Situation,
): string | undefined {
  const counts = new Map(Array.from(members, ([name, { primaries }]) => [name, primaries]));
  const countOn = (node: string): number => counts.get(node) ?? Number.MAX_SAFE_INTEGER;
  const choose = ({ standbys }: VolumeRecord): string | undefined =>
    standbys.map(({ node }) => node).toSorted((one, other) => countOn(one) - countOn(other))[0];
  const earlier = neighbours.filter(({ id }) => id < record.id).toSorted((one, other) => (one.id < other.id ? -1 : 1));
  for (const neighbour of earlier) {
    const heir = choose(neighbour);
    if (heir !== undefined) counts.set(heir, countOn(heir) + 1);
  }
  return choose(record);
}
