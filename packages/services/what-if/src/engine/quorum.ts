/** Counts the votes that remain, and lets the reactor hand on roles and seats. */
import {
  type Formation,
  isFabricError,
  type LogIndex,
  type Member,
  type NodeId,
  replicasOf,
  type Transition,
} from "@revoada/fabric";
import { applyTransition, needsApproval } from "@revoada/fabric/formation";
import { shortId } from "@revoada/fabric/internal";
import { type Observation, topologyByName, topologyReactor, type TopologyReactor } from "@revoada/topology";
import type { Outage, QuorumForecast } from "../prediction.ts";
import type { Snapshot } from "../snapshot.ts";
import { VoterLinks } from "./voter-links.ts";

/** The control plane after a loss. */
export interface ControlPlane {
  readonly forecast: QuorumForecast;
  readonly formation: Formation;
  /** Present if no controller would run. */
  readonly outage: Outage | undefined;
  /** Present if the controllers would run, but new data would be refused. */
  readonly diskOutage?: Outage | undefined;
  readonly unknowns: readonly string[];
  readonly doubts?: readonly string[];
  /** The names of the voters that would not reach the leader, and so lose their sessions. */
  readonly stranded?: readonly string[];
}

const maxRounds = 12;
/** Longer than the reactor's damping, and much shorter than it takes to forget a node. */
const roundMs = 15_000;

function nameOf({ nodes }: Snapshot, id: NodeId): string {
  return nodes.find((node) => node.id === id)?.name ?? shortId(id);
}

/** A removed voter keeps its seat until another node takes it, but is listed no more. Nor is one of the two keys of a rotation. */
function isRemoved({ nodes, formation }: Snapshot, id: NodeId): boolean {
  if (nodes.some((node) => node.id === id)) return false;
  return ![...formation.nodes].some(([key, { succeeds }]) => succeeds !== undefined && [key, succeeds].includes(id));
}

/** Why a node could not vote even without the loss. */
function weaknessOf(snapshot: Snapshot, id: NodeId): string | undefined {
  const { nodes, unableVoters } = snapshot;
  if (isRemoved(snapshot, id)) return "was removed";
  return nodes.some((node) => node.id === id && node.isAlive) ? unableVoters?.get(id) : "is down";
}

function majorityOf(voters: readonly NodeId[]): number {
  return Math.floor(voters.length / 2) + 1;
}

function remedyFor(snapshot: Snapshot, voters: readonly NodeId[], lost: ReadonlySet<NodeId>): string {
  const kept = voters.filter((id) => !lost.has(id));
  const members = kept.filter((id) => !isRemoved(snapshot, id));
  const weak = members.filter((id) => weaknessOf(snapshot, id) !== undefined).map((id) => nameOf(snapshot, id));
  if (members.length >= majorityOf(voters))
    return `bring ${weak.join(" and ")} back, or join another machine to take the vote`;
  if (kept.length >= majorityOf(voters)) return "join another machine to take the vote of the removed node";
  if (voters.length >= 3)
    return "keep a majority of the voters on machines that do not fail together: see revoada strategy apply --help";
  const eligible = [...snapshot.formation.nodes.values()].filter(
    ({ limitedTo, state }) => limitedTo === undefined && state !== "failed",
  );
  const command = "revoada strategy apply homelab";
  return eligible.length >= 3
    ? command
    : `join machines until three can vote (a small one with --vote-only will do), then run: ${command}`;
}

function quorumOutage(
  snapshot: Snapshot,
  voters: readonly NodeId[],
  remaining: number,
  lost: ReadonlySet<NodeId>,
): Outage {
  const weaknesses = voters.flatMap((id) => {
    const weakness = lost.has(id) ? undefined : weaknessOf(snapshot, id);
    return weakness === undefined ? [] : `${nameOf(snapshot, id)} ${weakness}`;
  });
  const count =
    voters.length === 1
      ? "the cluster has only one voter"
      : `${remaining} of ${voters.length} voters would remain, and ${majorityOf(voters)} are needed`;
  return {
    ...{ id: "quorum", kind: "quorum", subject: "the quorum", reason: "no-quorum" },
    cause: [count, ...weaknesses].join("; "),
    remedy: remedyFor(snapshot, voters, lost),
  };
}

/** Enough voters would remain, but none would reach a majority. */
function pathOutage(links: VoterLinks, remaining: readonly NodeId[]): Outage {
  const cuts = links.cutsAmong(remaining);
  const pairs = cuts.map(({ nodes: [one, other] }) => `${one.name} and ${other.name}`);
  return {
    ...{ id: "quorum/paths", kind: "quorum", subject: "the quorum", reason: "no-quorum" },
    cause: `the remaining voters ${pairs.join(", ")} do not reach each other: ${cuts[0]?.cause}`,
    remedy: `repair the path between ${pairs[0]}: see revoada network check`,
  };
}

/** Undefined for a topology of a plugin, whose code is not in this thread. */
function reactorOf({ topology }: Snapshot): TopologyReactor | undefined {
  try {
    return topology && topologyReactor({ topology: topologyByName(topology.name, { minNodes: topology.minNodes }) });
  } catch (error) {
    if (isFabricError(error, "TOPOLOGY_UNKNOWN")) return undefined;
    throw error;
  }
}

/** What a leader sees some time after the loss, once the log has followed the formation and the sound replicas have caught up. */
function observationOf(
  snapshot: Snapshot,
  formation: Formation,
  lost: ReadonlySet<NodeId>,
  leader: NodeId,
  elapsedMs: number,
): Observation {
  const members = new Map<NodeId, Member>();
  for (const [id, member] of snapshot.membership.members)
    members.set(
      id,
      lost.has(id)
        ? { ...member, status: "dead", evidence: "silent", statusSinceMs: elapsedMs }
        : { ...member, statusSinceMs: member.statusSinceMs + elapsedMs },
    );
  const voters = new Set(replicasOf(formation, "voter"));
  const learners = new Set(replicasOf(formation, "learner"));
  const sound = [...voters, ...learners].filter((id) => !lost.has(id) && weaknessOf(snapshot, id) === undefined);
  const commitIndex = 1 as LogIndex;
  const matchIndex = new Map(sound.map((id) => [id, commitIndex]));
  return {
    ...{ formation, leader, strategy: snapshot.strategy },
    view: { self: leader, members },
    replication: {
      commitIndex,
      matchIndex,
      voters,
      learners,
      configurationGeneration: formation.generation,
      joint: false,
      quorumMs: Infinity,
    },
    nowMs: snapshot.wallMs + elapsedMs,
    kept: lost,
  };
}

/** Undefined if the change would wait for an operator. */
function committed(before: Formation, transitions: readonly Transition[], nowMs: number): Formation | undefined {
  let formation = before;
  const steps = transitions.map((transition) => {
    formation = applyTransition(formation, transition, nowMs);
    return { transition, formation };
  });
  return before.operators !== undefined && needsApproval(before, steps) ? undefined : formation;
}

function react(reactor: TopologyReactor, snapshot: Snapshot, lost: ReadonlySet<NodeId>, leader: NodeId): Formation {
  let { formation } = snapshot;
  // A worker without a replica has nothing to hand on.
  const records = Array.from(lost, (id) => formation.nodes.get(id));
  if (records.every((record) => record?.role === "worker" && record.replica === "none")) return formation;
  for (let round = 1; round <= maxRounds; round += 1) {
    const observation = observationOf(snapshot, formation, lost, leader, round * roundMs);
    for (const { transitions } of reactor.observe(observation)) {
      const next = committed(formation, transitions, observation.nowMs);
      // Decisions that need an approval come last.
      if (next === undefined) break;
      formation = next;
    }
    if (formation === observation.formation) break;
  }
  return formation;
}

/** A voter with a full disk votes until the preallocated space of its log is used up. */
function diskOutage(snapshot: Snapshot, remaining: readonly NodeId[], needed: number): Outage | undefined {
  const full = remaining.filter((id) => snapshot.membership.members.get(id)?.keys.get("disk")?.startsWith("full"));
  if (remaining.length - full.length >= needed) return undefined;
  const names = full.map((id) => nameOf(snapshot, id)).join(" and ");
  return {
    ...{ id: "quorum/disk", kind: "quorum", subject: "writes of new data", reason: "no-quorum" },
    cause: `the quorum would depend on the full disk of ${names}`,
    remedy: `free disk space on ${names}`,
  };
}

const noMaster: Outage = {
  ...{ id: "quorum", kind: "quorum", subject: "the controllers", reason: "no-master" },
  cause: "no master would be left to run them, and none would be promoted without an operator",
  remedy: "choose a topology with more masters: see revoada strategy apply --help",
};

export function controlPlaneAfter(snapshot: Snapshot, names: ReadonlySet<string>): ControlPlane {
  const lost = new Set(snapshot.nodes.filter(({ name }) => names.has(name)).map(({ id }) => id));
  const isAble = (id: NodeId): boolean => !lost.has(id) && weaknessOf(snapshot, id) === undefined;
  const namesOf = (ids: readonly NodeId[]): readonly string[] => ids.map((id) => nameOf(snapshot, id)).toSorted();
  const seated = replicasOf(snapshot.formation, "voter");
  const sets = [seated, ...(snapshot.logVoters ?? [])];
  const failing = sets.find((set) => set.filter(isAble).length < majorityOf(set));
  const voters = failing ?? seated;
  const remaining = voters.filter(isAble);
  const votes = { voters: namesOf(voters), remaining: namesOf(remaining), needed: majorityOf(voters) };
  const links = new VoterLinks(snapshot);
  const electable = remaining.filter((id) =>
    sets.every((set) => links.reachedBy(id, set.filter(isAble)).length >= majorityOf(set)),
  );
  const leader = links.likelyLeader(electable, remaining);
  if (failing !== undefined || leader === undefined) {
    const outage = failing ? quorumOutage(snapshot, voters, remaining.length, lost) : pathOutage(links, remaining);
    return {
      forecast: { ...votes, remains: false, votersAfter: votes.voters },
      formation: snapshot.formation,
      outage,
      unknowns: [],
    };
  }
  const reactor = reactorOf(snapshot);
  const formation = reactor === undefined ? snapshot.formation : react(reactor, snapshot, lost, leader);
  const hasMaster = [...formation.nodes].some(
    ([id, { role, flags }]) => role === "master" && isAble(id) && !flags.includes("quarantined"),
  );
  const stranded = namesOf(remaining.filter((id) => links.reachedBy(leader, [id]).length === 0));
  const awayMs = leader === snapshot.leader ? 0 : 2 * snapshot.strategy.consensus.electionTimeoutMs;
  return {
    forecast: { ...votes, remains: true, votersAfter: namesOf(replicasOf(formation, "voter")), awayMs },
    formation,
    stranded,
    outage: hasMaster ? undefined : noMaster,
    diskOutage: diskOutage(snapshot, remaining, votes.needed),
    unknowns: links.unknowns(leader, remaining),
    doubts: [
      ...(stranded.length > 0 ? ["which voter leads: none reaches all others, so some lose their pods"] : []),
      ...(reactor === undefined ? ["how the cluster's own topology hands on roles and votes"] : []),
    ],
  };
}
