import {
  parseStoreId,
  type Candidate,
  type FabricStrategy,
  type Formation,
  type LimitedRole,
  type Member,
  type MembershipView,
  type NodeId,
  type NodeRecord,
  type ReplicationView,
  type Role,
  type StoreId,
} from "@revoada/fabric";
import { announcedRebootMs } from "@revoada/fabric/internal";
import type { ReactorLimits } from "./limits.ts";

/** The inputs of a decision. */
export interface Observation {
  readonly view: MembershipView;
  readonly formation: Formation;
  readonly replication: ReplicationView;
  readonly strategy: FabricStrategy;
  /** The node that observes; decisions are the leader's. */
  readonly leader: NodeId;
  /** The leader's clock, milliseconds since the epoch. */
  readonly nowMs: number;
  /** Nodes that were given up because they did not catch up, with the committed time, as far back as decisions are kept. */
  readonly givenUp?: ReadonlyMap<NodeId, number>;
  /** Failed nodes that must not be forgotten, such as those with volumes. */
  readonly kept?: ReadonlySet<NodeId>;
  /** Nodes that cannot return, because another machine has taken their name. They are forgotten unless the strategy forbids it. */
  readonly replaced?: ReadonlySet<NodeId>;
}

/** Gossip keys that the reactor reads. */
export const memberKeys = {
  storeId: "store",
  zone: "zone",
  /** The rack within the zone. */
  rack: "rack",
  version: "version",
  /** The version to use for upgrades, if it differs from the node's version. */
  upgradeVersion: "upgrade-version",
  /** `"1"` from a node that runs a newer version than it joined with. Its `upgradeVersion` is then meant for older leaders only. */
  upgradedInPlace: "in-place",
  /** Which declaration a node follows: the beginning of its hash. */
  declared: "declared",
  /** `"1"` from a node that is about to restart and should keep its place. */
  restarting: "restarting",
} as const;

/** True if the node has a role or stands by, and is not on its way out. */
export function isServing(record: NodeRecord): boolean {
  return (record.state === "active" || record.state === "standby") && !record.flags.includes("quarantined");
}

/** True for a dead member that announced a restart or an ordered reboot, for a limited time. */
export function isRestarting(member: Member, limits: ReactorLimits): boolean {
  if (member.status !== "dead") return false;
  const restartMs = member.keys.get(memberKeys.restarting) === "1" ? limits.restartGraceMs : 0;
  return member.statusSinceMs < Math.max(restartMs, announcedRebootMs(member.keys));
}

/** True unless gossip says that the node is gone. Nodes that are not in the view yet count as reachable. */
export function isReachable(id: NodeId, { view, leader }: Observation, limits: ReactorLimits): boolean {
  const member = view.members.get(id);
  if (id === leader || member === undefined || isRestarting(member, limits)) return true;
  return member.status === "alive" || member.status === "suspect";
}

/** True if the node is alive in gossip; required for a new role. */
export function isAlive(id: NodeId, { view, leader }: Observation): boolean {
  return id === leader || view.members.get(id)?.status === "alive";
}

/** True for a replica within the trailing bound of the leader's commit index. */
export function isCaughtUp(id: NodeId, observation: Observation, limits: ReactorLimits): boolean {
  const { replication, leader } = observation;
  if (id === leader) return true;
  const match = replication.matchIndex.get(id);
  return match !== undefined && isWithinBound(match, replication.commitIndex, limits);
}

/** A replica that has acknowledged nothing is behind however short the log is: it may be unable to replicate, and its vote could cost the quorum. */
export function isWithinBound(matchIndex: number, commitIndex: number, limits: ReactorLimits): boolean {
  return commitIndex - matchIndex <= (matchIndex === 0 ? 0 : limits.trailingEntries);
}

/** True if a member's gossip is from the run that the formation knows, or a later one. */
export function concerns(member: Member, record: NodeRecord): boolean {
  return (
    member.generation > record.generation ||
    (member.generation === record.generation && member.incarnation >= record.incarnation)
  );
}

/** The store id that a member gossips; undefined if it is missing or invalid. */
export function storeOf(member: Member): StoreId | undefined {
  const value = member.keys.get(memberKeys.storeId);
  if (value === undefined) return undefined;
  try {
    return parseStoreId(value);
  } catch {
    return undefined;
  }
}

/**
 * True for a node that has been alive for long enough to get a vote or become a master, and that was not given up recently. Warm standbys usually
 * have.
 */
export function isSettled(id: NodeId, observation: Observation, limits: ReactorLimits): boolean {
  if (id === observation.leader) return true;
  const member = observation.view.members.get(id);
  if (member?.status !== "alive" || member.statusSinceMs < limits.stabilizationMs) return false;
  return !isGivenUp(id, observation, limits);
}

/** True for a while after a node was given up for not catching up. */
export function isGivenUp(id: NodeId, { givenUp, nowMs }: Observation, limits: ReactorLimits): boolean {
  const sinceMs = givenUp?.get(id);
  return sinceMs !== undefined && nowMs - sinceMs < limits.retryMs;
}

/** True for a node that may get no new seat because of an operator's flag. */
export function isBarred(record: NodeRecord): boolean {
  return record.flags.length > 0 && record.replica !== "voter";
}

/**
 * Nodes that may hold a role: serving, reachable, and either alive and unflagged or in a role already. Next keys that wait for their place are
 * excluded. `caughtUp` is false for nodes that a flag keeps from voting.
 */
export function candidatesOf(
  formation: Formation,
  observation: Observation,
  limits: ReactorLimits,
): readonly Candidate[] {
  const candidates: Candidate[] = [];
  for (const [id, record] of formation.nodes) {
    if (record.succeeds !== undefined) continue;
    if (!isServing(record) || !isReachable(id, observation, limits)) continue;
    const holds = record.state === "active";
    if (!holds && (record.flags.length > 0 || !isAlive(id, observation))) continue;
    const isReady = record.replica !== "none" && !isBarred(record);
    candidates.push(candidateOf(id, record, isReady && isCaughtUp(id, observation, limits), observation));
  }
  return candidates.toSorted((a, b) => (a.id < b.id ? -1 : 1));
}

/** The rack that a node gossips; undefined if it has none or was never heard. */
export function rackOf(id: NodeId, { view }: Pick<Observation, "view">): string | undefined {
  return view.members.get(id)?.keys.get(memberKeys.rack);
}

export function candidateOf(
  id: NodeId,
  record: Pick<NodeRecord, "zone" | "replica"> & { readonly role?: Role | undefined; readonly limitedTo?: LimitedRole },
  caughtUp: boolean,
  observation: Pick<Observation, "view">,
): Candidate {
  const { zone, role, replica, limitedTo } = record;
  const rack = rackOf(id, observation);
  return {
    id,
    zone,
    ...(rack === undefined ? {} : { rack }),
    ...(role === undefined ? {} : { role }),
    replica,
    caughtUp,
    ...(limitedTo === undefined ? {} : { limitedTo }),
  };
}

/** The candidates that a topology chooses masters from: nothing keeps them from a vote. */
export function unlimited(candidates: readonly Candidate[]): readonly Candidate[] {
  return candidates.filter(({ limitedTo }) => limitedTo === undefined);
}

/** True if the log's configuration matches the formation and no change is in progress. */
export function configurationFollows({ formation, replication }: Observation): boolean {
  if (replication.joint) return false;
  for (const [id, record] of formation.nodes) {
    if ((record.replica === "voter") !== replication.voters.has(id)) return false;
    if ((record.replica === "learner") !== replication.learners.has(id)) return false;
  }
  const replicas = replication.voters.size + replication.learners.size;
  return replicas === [...formation.nodes.values()].filter((record) => record.replica !== "none").length;
}
