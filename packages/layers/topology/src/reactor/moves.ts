import type { Candidate, NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { PolicyContext } from "../policies/policy.ts";
import { recordOf } from "./desired-shape.ts";
import { isUpgradedInPlace, migrationOf, versionOf } from "./migration.ts";
import { failureDomainOf } from "./placement.ts";
import { votersByDomain } from "./ranking.ts";
import { byPreference, exchange, lostVoters, seatedVoters, takesSeat, type SeatPlan } from "./seats.ts";
import { isAlive, isSettled, memberKeys, unlimited } from "./situation.ts";

/** A seat that should go from one living node to another, which has to replicate first. */
export interface Move {
  readonly to: NodeId;
  /** Decides the move if the new voter has caught up and no node involved changed recently. */
  make(): void;
}

/** The next voluntary move of a seat; undefined if none is needed, or a repair is in progress. Upgrades come before zones. */
export function nextMove(context: PolicyContext, plan: SeatPlan): Move | undefined {
  const { draft } = context;
  if (lostVoters(context).length > 0) return undefined;
  if (seatedVoters(context).length < plan.quorumSize) return undefined;
  if ([...draft.formation.nodes.values()].some(({ state }) => state === "demoting")) return undefined;
  return migrate(context, plan) ?? relocate(context, plan);
}

/** Nodes that could get a vote, the best first. */
function heirs(context: PolicyContext, { candidates }: SeatPlan): readonly Candidate[] {
  const { observation, limits } = context;
  return unlimited(candidates)
    .filter(
      ({ id, replica, role }) =>
        replica !== "voter" &&
        role !== "observer" &&
        recordOf(context, id).flags.length === 0 &&
        isSettled(id, observation, limits),
    )
    .toSorted((a, b) => Number(b.caughtUp) - Number(a.caughtUp) || byPreference(a, b));
}

/** Moves a vote from the oldest version to the newest, once enough nodes of that version can form the quorum. */
function migrate(context: PolicyContext, plan: SeatPlan): Move | undefined {
  const { draft, observation } = context;
  const migration = migrationOf(context, plan.candidates);
  if (migration === undefined || !migration.ready) return undefined;
  const version = (id: NodeId): string => versionOf(id, draft.formation, observation);
  const newer = heirs(context, plan).filter(
    ({ id }) => version(id) === migration.wanted && !isUpgradedInPlace(id, observation),
  );
  // The leader comes last: it transfers its leadership, and the next leader moves its seat.
  const outdated = migration.outdated.filter((id) => id !== observation.leader);
  for (const from of outdated.length > 0 ? outdated : migration.outdated) {
    const why = { fromVersion: version(from), toVersion: version(newer[0]?.id ?? from) };
    for (const to of newer) {
      const move = moveOf(context, plan, from, to, "migrate", why);
      if (move !== undefined) return move;
    }
  }
  return undefined;
}

/**
 * Moves a vote out of a zone, or rack, that has at least two more of them than the other node's. Does nothing where the topology restricts who may
 * vote together, or the strategy places votes by something else.
 */
function relocate(context: PolicyContext, plan: SeatPlan): Move | undefined {
  const { observation, topology, limits, draft } = context;
  const { policy } = observation.strategy.placement;
  const spreads = ["zone-aware", "rack-aware", "spread"].includes(policy) || limits.redundancyZones;
  if (!spreads || topology.mayVote !== undefined) return undefined;
  const domains = votersByDomain(context);
  const count = (place: Candidate): number => domains.get(failureDomainOf(place, observation.strategy)) ?? 0;
  const migration = migrationOf(context, plan.candidates);
  const fits = ({ id }: Candidate): boolean =>
    migration === undefined || versionOf(id, draft.formation, observation) === migration.wanted;
  const newcomers = heirs(context, plan)
    .filter(fits)
    .toSorted((a, b) => count(a) - count(b));
  const crowded = unlimited(plan.candidates)
    .filter(({ id, replica }) => replica === "voter" && id !== observation.leader)
    .toSorted((a, b) => count(b) - count(a) || byPreference(b, a));
  for (const from of crowded) {
    for (const to of newcomers) {
      if (count(from) - count(to) < 2) break;
      const facts = { fromZoneVoters: count(from), toZoneVoters: count(to) };
      const move = moveOf(context, plan, from.id, to, "relocate", facts);
      if (move !== undefined) return move;
    }
  }
  return undefined;
}

/** A voter that restarts keeps its seat. A move meanwhile would need every other voter, old and new, and could take the seat that it returns to. */
function areVotersPresent(context: PolicyContext): boolean {
  const { observation } = context;
  return seatedVoters(context).every(
    ({ id }) => isAlive(id, observation) && observation.view.members.get(id)?.keys.get(memberKeys.restarting) !== "1",
  );
}

function moveOf(
  context: PolicyContext,
  plan: SeatPlan,
  from: NodeId,
  to: Candidate,
  kind: "migrate" | "relocate",
  facts: Readonly<Record<string, string | number>>,
): Move | undefined {
  const { draft, observation } = context;
  const transitions = exchange(context, plan, from, to);
  if (transitions === undefined) return undefined;
  const why =
    kind === "migrate"
      ? "runs a newer version"
      : `stands in a ${observation.strategy.placement.policy === "rack-aware" ? "rack" : "zone"} with fewer voters`;
  const reason = `${shortId(to.id)} takes the seat of ${shortId(from)}: it ${why}`;
  const { inputs } = takesSeat(context, from, to.id, transitions);
  const leads = from === observation.leader;
  return {
    to: to.id,
    make(): void {
      if (!to.caughtUp || !areVotersPresent(context)) return;
      draft.decide({
        kind,
        transitions: leads ? [{ verb: "demote", node: from }] : transitions,
        reason: leads ? `${shortId(from)} steps back for ${shortId(to.id)}, which runs a newer version` : reason,
        inputs: { ...inputs, ...facts },
        voluntary: true,
      });
    },
  };
}
