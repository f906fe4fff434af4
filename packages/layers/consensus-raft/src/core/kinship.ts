import type { ReplicaId } from "@revoada/fabric";

/** What a replica says about the group that its state belongs to. */
export interface Affiliation {
  readonly replica: ReplicaId;
  /** Undefined for a new replica, and for a stored one that has not learned it yet. */
  readonly identity: string | undefined;
  /** True if nothing in its log or state ties it to a group. */
  readonly isBlank: boolean;
  /** The replicas of its latest configuration. */
  readonly members: readonly ReplicaId[];
}

/** True if the list names this very store of this node. */
export function includesReplica(list: readonly ReplicaId[], { id, storeId }: ReplicaId): boolean {
  return list.some((each) => each.id === id && each.storeId === storeId);
}

/**
 * True if `member` may follow `leader`.
 *
 * Identities decide if both have one. Otherwise they must know a third store in common, or the member must know the leader. That the leader lists
 * the member proves nothing, because that is how a stray is added.
 */
export function areKin(member: Affiliation, leader: Affiliation): boolean {
  if (member.identity !== undefined && leader.identity !== undefined) return member.identity === leader.identity;
  if (member.isBlank && member.identity === undefined) return true;
  const witnesses = [leader.replica, ...leader.members].filter(({ id }) => id !== member.replica.id);
  return witnesses.some((witness) => includesReplica(member.members, witness));
}
