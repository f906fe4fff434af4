import type { Candidate, NodeId } from "@revoada/fabric";
import { isVoteOnly } from "@revoada/fabric/internal";
import type { PolicyContext } from "../policies/policy.ts";
import { compareVersions, migrationOf, versionOf } from "./migration.ts";
import { failureDomainOf } from "./placement.ts";
import { isReachable, isServing, isSettled, rackOf, type Observation } from "./situation.ts";

/** A node's ranking key, compared field by field. Lower is better. */
type Standing = readonly number[];

/**
 * Ranks the nodes that could take a role, without flagged ones: by version during an upgrade; settled before others; vote-only ones last; by zone, first that of a lost
 * voter where zones are redundant, then the one with the fewest voters; by steadiness; by last contact.
 */
export function ranked(context: PolicyContext, candidates: readonly Candidate[]): readonly Candidate[] {
  const standings = standingsOf(context, candidates);
  const order = candidates.toSorted(
    (a, b) =>
      compareStandings(standings.get(a.id) as Standing, standings.get(b.id) as Standing) || (a.id < b.id ? -1 : 1),
  );
  const places = new Map(order.map(({ id }, place) => [id, place]));
  return candidates.map((candidate) => ({ ...candidate, preference: places.get(candidate.id) as number }));
}

function standingsOf(context: PolicyContext, candidates: readonly Candidate[]): ReadonlyMap<NodeId, Standing> {
  const { observation, limits, draft } = context;
  const domains = votersByDomain(context);
  const failedOver = limits.redundancyZones ? lostZones(context) : new Set<string>();
  const migration = migrationOf(context, candidates);
  return new Map(
    candidates.map(({ id, zone, rack }) => [
      id,
      [
        draft.record(id)?.flags.length ?? 0,
        migration === undefined ? 0 : versionRank(migration.wanted, versionOf(id, draft.formation, observation)),
        isSettled(id, observation, limits) ? 0 : 1,
        Number(isVoteOnly(observation.view, id)),
        failedOver.has(zone) ? 0 : 1,
        domains.get(failureDomainOf({ zone, rack }, observation.strategy)) ?? 0,
        draft.record(id)?.incarnation ?? 0,
        -steadiness(id, context),
        silence(id, observation),
      ],
    ]),
  );
}

function versionRank(wanted: string, version: string): number {
  return compareVersions(wanted, version) === 0 ? 0 : 1;
}

function compareStandings(a: Standing, b: Standing): number {
  for (const [place, value] of a.entries()) {
    const other = b[place] as number;
    if (value !== other) return value - other;
  }
  return 0;
}

/** The number of reachable voters in each zone, or rack. */
export function votersByDomain({ draft, observation, limits }: PolicyContext): ReadonlyMap<string, number> {
  const domains = new Map<string, number>();
  for (const [id, record] of draft.formation.nodes) {
    if (record.replica !== "voter" || !isServing(record) || !isReachable(id, observation, limits)) continue;
    const domain = failureDomainOf({ zone: record.zone, rack: rackOf(id, observation) }, observation.strategy);
    domains.set(domain, (domains.get(domain) ?? 0) + 1);
  }
  return domains;
}

function lostZones({ draft, observation, limits }: PolicyContext): ReadonlySet<string> {
  const lost = [...draft.formation.nodes].filter(
    ([id, record]) => record.replica === "voter" && !(isServing(record) && isReachable(id, observation, limits)),
  );
  return new Set(lost.map(([, { zone }]) => zone));
}

/** How long a node has been alive and unchanged, in doublings of a second, so that only large differences count. */
function steadiness(id: NodeId, { observation, draft }: PolicyContext): number {
  const { view, formation, nowMs, leader } = observation;
  const shiftMs = formation.nodes.get(id)?.lastShiftMs ?? draft.record(id)?.lastShiftMs ?? nowMs;
  const aliveMs = id === leader ? Number.MAX_SAFE_INTEGER : (view.members.get(id)?.statusSinceMs ?? 0);
  return Math.floor(Math.log2(1 + Math.max(0, Math.min(aliveMs, nowMs - shiftMs)) / 1000));
}

/** Seconds since the leader last heard from its replica; 0 where it has none or that is unknown. */
function silence(id: NodeId, { replication }: Observation): number {
  return Math.floor((replication.silentMs?.get(id) ?? 0) / 1000);
}
