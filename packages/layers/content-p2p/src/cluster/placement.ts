import { hash } from "node:crypto";
import type { NodeId } from "@revoada/fabric";

/** A node that can store blobs. */
export interface ContentMember {
  readonly id: NodeId;
  readonly zone: string;
  readonly isAlive: boolean;
  /** The cluster keeps as many copies of a blob as it has voters. */
  readonly isVoter: boolean;
  /** True if the node may be unable to write records. It then downloads for no other node, and does not sweep. */
  readonly isLimited?: boolean;
  /** True if the node stores only the large values of the catalog, which its vote stands for: no files and no images. */
  readonly isVoteOnly?: boolean;
}

/**
 * The live members in the order in which they should hold a blob: rendezvous hashing, taking one node of each zone in turn.
 *
 * Dead members are removed last, so that nodes which disagree on who is alive still agree on the order.
 */
export function placement(key: string, members: readonly ContentMember[]): NodeId[] {
  const perZone = new Map<string, number>();
  return members
    .map((member) => ({ ...member, score: hash("sha256", key + member.id) }))
    .sort((a, b) => (a.score < b.score ? -1 : 1))
    .map((member) => {
      const round = perZone.get(member.zone) ?? 0;
      perZone.set(member.zone, round + 1);
      return { member, round };
    })
    .sort((a, b) => a.round - b.round)
    .flatMap(({ member }) => (member.isAlive ? member.id : []));
}
