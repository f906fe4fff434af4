import type { Formation, NodeId } from "@revoada/fabric";
import { mayVote } from "@revoada/fabric/formation";

export const toFillSeat: string = "Join another machine to take its vote. For a token, run: revoada token create";

/** The dead voters, unless a node could take a seat. */
export function strandedVoters({ nodes }: Pick<Formation, "nodes">): readonly NodeId[] {
  const hasHeir = nodes
    .values()
    .some((one) => one.replica !== "voter" && one.state !== "failed" && one.flags.length === 0 && mayVote(one));
  if (hasHeir) return [];
  return [...nodes].flatMap(([id, { state, replica }]) => (state === "failed" && replica === "voter" ? id : []));
}
