import { type DiskRoom, type Formation, type MembershipView, type NodeId, replicasOf } from "@revoada/fabric";

export type DiskLevel = DiskRoom["level"];

/** What the disks of the voters mean for the cluster. */
export interface ClusterDisks {
  readonly level: DiskLevel;
  /** The live voters whose disks are full. */
  readonly full: readonly NodeId[];
}

/** The gossip key of a node's {@link diskMark}. */
export const diskKey = "disk";

/** Empty while there is room. A disk is outgrown if it is the cluster's own data that fills it. */
export function diskMark(level: DiskLevel, isOutgrown: boolean): string {
  if (level === "ok") return "";
  return isOutgrown ? `${level} outgrown` : level;
}

/**
 * A majority with room goes on, so that a stray file on one machine stops nothing. An outgrown disk counts alone: once its voter has fallen behind, it
 * has no room for the snapshot that would bring it back.
 */
export function judgeDisks(formation: Formation, { members }: MembershipView): ClusterDisks {
  const voters = replicasOf(formation, "voter");
  const live = voters.flatMap((id) => {
    const member = members.get(id);
    if (member?.status === "dead" || member?.status === "left") return [];
    const [level, cause] = (member?.keys.get(diskKey) ?? "").split(" ");
    return [{ id, level, isOutgrown: cause === "outgrown" }];
  });
  const decide = (short: typeof live): boolean =>
    short.some(({ isOutgrown }) => isOutgrown || live.length - short.length <= voters.length / 2);
  const full = live.filter(({ level }) => level === "full");
  const low = live.filter(({ level }) => level === "full" || level === "low");
  return { level: decide(full) ? "full" : decide(low) ? "low" : "ok", full: full.map(({ id }) => id) };
}
