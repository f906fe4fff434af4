import { shortId, type Candidate, type TopologyStrategy, type Transition } from "@revoada/fabric";
import type { PolicyContext } from "../policies/policy.ts";
import { lostVoters, type SeatPlan } from "./seats.ts";
import { unlimited } from "./situation.ts";

/**
 * Turns a surplus master into an arbiter, or an arbiter into a missing master, if every eligible node votes. Otherwise the role changes by giving
 * the seat to another node. Does nothing while a voter is lost, so a failure gives an arbiter no duties.
 */
export function changeVoterRole(context: PolicyContext, plan: SeatPlan): void {
  const { draft } = context;
  const voters = unlimited(plan.candidates);
  // The transition table does not let a single voter give up its seat, even within a command.
  if (voters.length !== plan.quorumSize || voters.length === 1) return;
  if (voters.some(({ replica }) => replica !== "voter") || lostVoters(context).length > 0) return;
  for (const voter of voters) {
    const { id: node } = voter;
    const role = newRoleOf(voter, voters, plan);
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

function newRoleOf(voter: Candidate, voters: readonly Candidate[], plan: SeatPlan): "master" | "arbiter" | undefined {
  if (voter.role === "master" && plan.assignment.get(voter.id) !== "master") return "arbiter";
  if (voter.role === "arbiter" && acceptsAsMaster(plan.topology, voter, voters)) return "master";
  return undefined;
}

/** True if the topology would keep the arbiter as a master, beside all present masters. */
function acceptsAsMaster(topology: TopologyStrategy, arbiter: Candidate, voters: readonly Candidate[]): boolean {
  const after = voters.map((voter): Candidate => (voter === arbiter ? { ...voter, role: "master" } : voter));
  const assignment = topology.assign(after);
  return after.every(({ id, role }) => role !== "master" || assignment.get(id) === "master");
}
