import type { NodeId } from "../ids.ts";
import type { MembershipView } from "../seams/membership.ts";

/** The gossip key of a node that is there only for its vote. Its value is `"1"`. */
export const voteOnlyKey = "vote-only";

/** True for a node that should be given no work that another can do. False for one that gossip has not heard. */
export function isVoteOnly({ members }: Pick<MembershipView, "members">, node: NodeId): boolean {
  return members.get(node)?.keys.get(voteOnlyKey) === "1";
}
