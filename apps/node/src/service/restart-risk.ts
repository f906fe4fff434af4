/** Judges whether a node may restart. It reads only what the daemons of all releases report. */
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import type { NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { MemberStatusLine } from "@revoada/host/internal/client";

/** The part of a node's status that a restart depends on. */
export type RestartFacts = Pick<NodeStatus, "id" | "condition" | "replica" | "members"> & {
  readonly consensus: Pick<NodeStatus["consensus"], "voters" | "joint" | "quorum">;
};

/**
 * How a node restarts.
 *
 * - `at-once`: no quorum depends on it.
 * - `in-turn`: it votes, or could get a vote at any moment.
 * - `only-voter`: the other members lose the quorum, and waiting does not change that.
 */
export type RestartKind = "at-once" | "in-turn" | "only-voter";

/** `isLimited` is true for a node whose join token bars it from voting. */
export function restartKindOf(facts: RestartFacts, isLimited: boolean): RestartKind {
  const { id, condition, replica, members, consensus } = facts;
  // A forming cluster takes no writes and runs no programs.
  if (condition === "forming" || replica === "none" || isLimited) return "at-once";
  if (consensus.voters.some((voter) => voter !== id) || replica !== "voter") return "in-turn";
  const others = members.filter((member) => member.id !== id && !["failed", "removed"].includes(member.state));
  return others.length === 0 ? "at-once" : "only-voter";
}

function faultOf(member: MemberStatusLine | undefined, hasFullDisk: boolean): string | undefined {
  if (member?.restarting === true && member.status === "alive") return "is restarting";
  if (member?.status === "suspect") return "answers late";
  if (member?.status !== "alive") return "is down";
  if (member.state === "removed") return "was removed";
  return hasFullDisk ? "has a full disk" : undefined;
}

/** Why the cluster would have no quorum without this node. Undefined if it would have one. */
export function restartRisk(facts: RestartFacts, fullDisks: readonly NodeId[] = []): string | undefined {
  const { id, members, consensus } = facts;
  const { voters } = consensus;
  const others = voters.filter((voter) => voter !== id);
  const faults = others.flatMap((voter) => {
    const member = members.find((one) => one.id === voter);
    const fault = faultOf(member, fullDisks.includes(voter));
    return fault === undefined ? [] : `voter ${member?.name ?? shortId(voter)} ${fault}`;
  });
  if (!consensus.quorum) return ["the cluster has no quorum", ...faults].join(", ");
  if (consensus.joint) return "the voters are changing";
  if (2 * (others.length - faults.length) > voters.length) return undefined;
  return `a restart would cost the quorum: ${faults.join(", ") || `it takes all ${voters.length} voters`}`;
}
