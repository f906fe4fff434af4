import {
  type Assignment,
  type Candidate,
  type FabricStrategy,
  type NodeId,
  quorumSizeOf,
  type ReplicaKind,
  type Role,
  type TopologyStrategy,
  type Transition,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { PolicyContext, PolicyDecision } from "../policies/policy.ts";
import { desiredShape, recordOf, type DesiredShape } from "./desired-shape.ts";
import { giveRole } from "./draft.ts";
import { failureDomainOf, leastDomains } from "./placement.ts";
import { candidateOf, isBarred, isReachable, isServing, unlimited } from "./situation.ts";

/** The inputs for choosing voters. */
export interface SeatPlan extends DesiredShape {
  readonly quorumSize: number;
  readonly topology: TopologyStrategy;
  /** Candidates that may not get a seat: see {@link isBarred}. */
  readonly barred: ReadonlySet<NodeId>;
  /** The strategy with the least number of zones or racks for the voters; absent if a seat must be filled regardless. */
  readonly spread?: Pick<FabricStrategy, "placement">;
}

/** The plan of a context as it is now. */
export function seatPlan(context: PolicyContext): SeatPlan {
  const { observation, topology } = context;
  const shape = desiredShape(context);
  const barred = new Set(shape.candidates.map(({ id }) => id).filter((id) => isBarred(recordOf(context, id))));
  return { ...shape, quorumSize: quorumSizeOf(observation.strategy), topology, barred };
}

/**
 * The voters that the topology and the quorum ask for: masters first, then arbiters, then the closest other nodes. Each must be allowed to vote
 * beside those before it.
 */
export function chooseVoters(plan: SeatPlan): readonly Candidate[] {
  const { candidates, assignment, quorumSize, topology, barred, spread } = plan;
  const order = unlimited(candidates)
    .filter(({ id }) => !barred.has(id))
    .toSorted((a, b) => seatRank(a, assignment) - seatRank(b, assignment) || byPreference(a, b));
  const chosen: Candidate[] = [];
  for (const candidate of order) {
    if (chosen.length >= quorumSize) break;
    if (spread !== undefined && !leavesRoom(spread, candidate, chosen, quorumSize)) continue;
    if (candidate.replica === "voter" || mayVoteBeside(topology, candidate, chosen, quorumSize)) chosen.push(candidate);
  }
  return chosen;
}

/** True if the seats that remain after this candidate are enough for the missing zones or racks. */
function leavesRoom(
  strategy: Pick<FabricStrategy, "placement">,
  candidate: Candidate,
  chosen: readonly Candidate[],
  seats: number,
): boolean {
  const domains = new Set([...chosen, candidate].map((each) => failureDomainOf(each, strategy)));
  return leastDomains(strategy, seats) - domains.size <= seats - chosen.length - 1;
}

/** Like {@link chooseVoters}, but never returns an even number of voters. */
export function planVoters(plan: SeatPlan): readonly Candidate[] {
  const chosen = chooseVoters(plan);
  return chosen.length % 2 === 0 ? chosen.slice(0, Math.max(chosen.length - 1, 0)) : chosen;
}

export function mayVoteBeside(
  topology: TopologyStrategy,
  candidate: Candidate,
  voters: readonly Candidate[],
  seats: number,
): boolean {
  return topology.mayVote?.(candidate, voters, seats) ?? true;
}

/** True if the topology lets each of these vote beside the others. */
export function mayRemain(topology: TopologyStrategy, left: readonly Candidate[]): boolean {
  const othersThan = (voter: Candidate): readonly Candidate[] => left.filter(({ id }) => id !== voter.id);
  return left.every((voter) => mayVoteBeside(topology, voter, othersThan(voter), left.length));
}

/** The nodes that hold seats, dead ones included, except `without`. */
export function seatedVoters({ draft, observation }: PolicyContext, without?: NodeId): readonly Candidate[] {
  return [...draft.formation.nodes]
    .filter(([id, record]) => record.replica === "voter" && id !== without)
    .map(([id, { zone, role, replica }]) => candidateOf(id, { zone, role, replica }, true, observation));
}

function seatRank(candidate: Candidate, assignment: Assignment): number {
  const votes = candidate.replica === "voter" ? 0 : candidate.caughtUp ? 1 : candidate.replica === "learner" ? 2 : 3;
  if (assignment.get(candidate.id) === "master") return votes;
  // Observers vote only if there is no other node.
  return 10 + votes + (candidate.role === "observer" ? 10 : 0);
}

/** The order of {@link Candidate.preference}, then of ids. */
export function byPreference(a: Candidate, b: Candidate): number {
  return (a.preference ?? 0) - (b.preference ?? 0) || (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
}

/** Voters that can no longer be relied on, in the order in which their seats are given away. */
export function lostVoters({ draft, observation, limits }: PolicyContext): readonly NodeId[] {
  return [...draft.formation.nodes]
    .filter(
      ([id, record]) => record.replica === "voter" && !(isServing(record) && isReachable(id, observation, limits)),
    )
    .map(([id]) => id)
    .toSorted();
}

/** True if another node has caught up and could take a seat at once. */
export function canGiveUpSeat(id: NodeId, candidates: readonly Candidate[]): boolean {
  return unlimited(candidates).some(
    (candidate) => candidate.id !== id && candidate.replica === "learner" && candidate.caughtUp,
  );
}

/** The transition that seats a newcomer, in the role that its seat comes with. */
export function seatTransition(context: PolicyContext, { id }: Candidate, role: Role): Transition {
  const record = recordOf(context, id);
  const keepsRole = record.role === role || record.role === "master" || record.role === "arbiter";
  if (record.state === "active" && keepsRole) return { verb: "seat", node: id, replica: "voter" };
  return giveRole(id, record, role, "voter");
}

/**
 * Moves a seat between two live nodes: the new voter gets the vote and, if it has none, the role; the old one steps back and continues to replicate.
 * Undefined if the topology does not allow it.
 */
export function exchange(
  context: PolicyContext,
  plan: SeatPlan,
  from: NodeId,
  to: Candidate,
  left: ReplicaKind = "learner",
): readonly Transition[] | undefined {
  const { topology } = context;
  const former = recordOf(context, from);
  const seats = seatedVoters(context).length;
  if (!mayVoteBeside(topology, to, seatedVoters(context, from), seats)) return undefined;
  const role = former.role === "master" ? "master" : "arbiter";
  const keepsRole = former.role === "master" && recordOf(context, to.id).role === "master";
  const seat: Transition = { verb: "seat", node: from, replica: left };
  if (keepsRole) return [seatTransition(context, to, role), seat];
  if (role === "master" && !wouldBeMaster(plan, from, to)) return undefined;
  const back: readonly Transition[] = former.state === "active" ? [{ verb: "demote", node: from }] : [];
  return [seatTransition(context, to, role), ...back, seat];
}

/** Asks the topology whether `to` could be a master instead of `from`, which stays in the cluster. */
function wouldBeMaster({ candidates, topology }: SeatPlan, from: NodeId, to: Candidate): boolean {
  const after = unlimited(candidates).map((candidate): Candidate => {
    if (candidate.id === to.id) return { ...candidate, role: "master" };
    if (candidate.id !== from) return candidate;
    const { role: _former, ...rest } = candidate;
    return { ...rest, replica: "none", caughtUp: false };
  });
  return topology.assign(after).get(to.id) === "master";
}

/** The decision by which a newcomer takes a seat, with the facts that every such decision rests on. */
export function takesSeat(
  { draft, observation }: PolicyContext,
  from: NodeId,
  to: NodeId,
  transitions: readonly Transition[],
): PolicyDecision {
  const { matchIndex, commitIndex } = observation.replication;
  const aliveMs = observation.view.members.get(to)?.statusSinceMs ?? 0;
  return {
    kind: "replace",
    transitions,
    reason: `${shortId(to)} takes the seat of ${shortId(from)}`,
    inputs: {
      from,
      to,
      state: draft.record(from)?.state ?? "",
      fromZone: draft.record(from)?.zone ?? "",
      toZone: draft.record(to)?.zone ?? "",
      aliveMs: Math.floor(aliveMs),
      matchIndex: matchIndex.get(to) ?? 0,
      commitIndex,
    },
  };
}
