import type { Candidate, NodeId, Transition } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { PolicyContext } from "../policies/policy.ts";
import { canGiveUpSeat, lostVoters, type SeatPlan } from "./seats.ts";
import { isSettled, unlimited } from "./situation.ts";

/**
 * Turns a surplus master into an arbiter, or an arbiter into a missing master. This is the last resort, where no other node takes over the seat: all
 * nodes vote, none replicates, or the arbiter leads. Does nothing while a voter is lost, so a failure gives an arbiter no duties.
 */
export function changeVoterRole(context: PolicyContext, plan: SeatPlan): void {
  const { draft, observation, limits } = context;
  const eligible = unlimited(plan.candidates);
  const voters = eligible.filter(({ replica }) => replica === "voter");
  // The transition table does not let a single voter give up its seat, even within a command.
  if (voters.length !== plan.quorumSize || voters.length === 1 || lostVoters(context).length > 0) return;
  const isInPlace = ({ id, role }: Candidate): boolean =>
    isSettled(id, observation, limits) && role === plan.assignment.get(id);
  if (!eligible.every((candidate) => candidate.replica === "voter" || isInPlace(candidate))) return;
  for (const voter of voters) {
    const { id: node } = voter;
    const role = newRoleOf(voter, plan);
    if (role === undefined || draft.record(node)?.flags.length !== 0) continue;
    // The table leads from one of these roles to the other only through standby. The command is atomic, so the log's voters do not change.
    const transitions: readonly Transition[] = [
      { verb: "demote", node },
      { verb: "seat", node, replica: "learner" },
      { verb: "settle", node },
      { verb: "promote", node, role, replica: "voter" },
    ];
    const reason = `${shortId(node)} becomes ${role} and keeps its vote`;
    if (draft.decide({ kind: "assign", transitions, reason, inputs: { node, role }, voluntary: true })) return;
  }
}

function newRoleOf({ id, role }: Candidate, plan: SeatPlan): "master" | "arbiter" | undefined {
  if (role === "arbiter") return acceptsAsMaster(id, plan) ? "master" : undefined;
  const isSurplus = role === "master" && plan.assignment.get(id) !== "master";
  return isSurplus && !canGiveUpSeat(id, plan.candidates) ? "arbiter" : undefined;
}

/** True if the topology would keep the arbiter as a master, beside all present masters. */
function acceptsAsMaster(arbiter: NodeId, { topology, candidates }: SeatPlan): boolean {
  const after = unlimited(candidates).map((one): Candidate => (one.id === arbiter ? { ...one, role: "master" } : one));
  const assignment = topology.assign(after);
  return after.every(({ id, role }) => role !== "master" || assignment.get(id) === "master");
}
