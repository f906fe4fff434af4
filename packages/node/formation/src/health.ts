import {
  type ConsensusRole,
  type ConsensusStatus,
  type Face,
  type Formation,
  type MembershipView,
  type MemberStatus,
  type NodeId,
  type NodeState,
  quorumSizeOf,
  replicasOf,
} from "@revoada/fabric";
import { mayVote } from "@revoada/fabric/formation";
import { shortId } from "@revoada/fabric/internal";
import { memberKeys } from "@revoada/topology";
import { placementFault } from "@revoada/topology/internal";
import type { ClusterDeclaration } from "./declaration.ts";
import { declarationId, type ActiveDeclaration } from "./active-declaration.ts";
import { forgottenText } from "./chain/removal.ts";
import { toResetService } from "./errors.ts";
import type { ClockVerdict } from "./loop/clock-check.ts";
import { missingOf } from "./loop/switch-watch.ts";
import type { FormationState } from "./machine/formation-state.ts";
import type { ClusterDisks } from "./cluster-disks.ts";
import type { DiskReport } from "./disk-space.ts";
import type { Findings, SlowDisk } from "./health-watch.ts";

/**
 * `forming`: there are not yet enough nodes for the first formation; `degraded`: a loss has not been replaced, or this node needs an operator;
 * `no-quorum`: writes cannot commit.
 */
export type ClusterCondition = "forming" | "healthy" | "degraded" | "no-quorum";

/** A cluster's health as plain data. */
export interface ClusterHealth {
  readonly id: string;
  readonly clusterId: string;
  readonly node: NodeId;
  readonly face: { readonly name: string; readonly protocol: string; readonly running: boolean };
  readonly strategy: string;
  readonly topology: string;
  /** Present while the cluster is on its way to another declaration, which is the one that the fields above are of. */
  readonly switching?: {
    readonly from: string;
    readonly to: string;
    readonly withinMs: number;
    /** The unmet requirements of the new shape, in this node's view. */
    readonly missing?: string;
  };
  /** This node's wall clock compared with the voters'. Present on the leader, and where the clock is wrong. */
  readonly clock?: ClockVerdict;
  /** Settings of the active strategy that take effect at this node's next start; usually none. */
  readonly unadopted: readonly string[];
  readonly running: boolean;
  readonly condition: ClusterCondition;
  /** Why the condition is `degraded`. */
  readonly reason?: string;
  /** `read-only` while the cluster forms and while there is no quorum. */
  readonly mode: "read-write" | "read-only";
  /** This node's state in the formation; `joining` before it is admitted, `removed` after it was removed permanently. */
  readonly state: NodeState | "removed";
  /** The disk that holds this node's log and store; absent if the layers do not report it. */
  readonly disk?: DiskReport;
  /** The voters whose disks are full, and whether the cluster refuses growth for it; absent if there are none. */
  readonly fullDisks?: { readonly nodes: readonly NodeId[]; readonly refusesGrowth: boolean };
  /** The nodes whose disks are slow to sync the log; absent if there are none. */
  readonly slowDisks?: readonly SlowDisk[];
  /** Background tasks that keep failing: all of this node with their errors, and one of each other node. Absent if there are none. */
  readonly failingTasks?: readonly { readonly node: NodeId; readonly task: string; readonly error?: string }[];
  /** The condition that a forming cluster waits for. Absent once there are enough nodes. */
  readonly awaits?: string;
  readonly resources: number;
  /** Set if this node has no replica to count. `resources` is then what another node last reported, or 0. */
  readonly uncounted?: "no replica" | "a stalled replica";
  readonly subscribers: number;
  /** How many nodes gossip has in each status. */
  readonly members: Readonly<Record<MemberStatus, number>>;
  /** How many nodes the formation has in each state. */
  readonly states: Readonly<Record<NodeState, number>>;
  readonly consensus: {
    readonly role: ConsensusRole;
    readonly term: number;
    readonly leader?: NodeId;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    readonly quorum: boolean;
    readonly quorumSinceMs: number;
    readonly storage: ConsensusStatus["storage"];
  };
  readonly chain: {
    readonly height: number;
    readonly head: string;
    readonly sealedHeight: number;
    /** The first block that is kept: earlier ones are archived and dropped. */
    readonly firstKeptHeight: number;
    /** The highest sealed height that an operator has signed; only where the cluster has operator keys and this node a replica. */
    readonly operatorSignedHeight?: number;
  };
}

export interface HealthInput {
  readonly declaration: ClusterDeclaration;
  readonly node: NodeId;
  readonly clusterId: string;
  readonly running: boolean;
  readonly face: Face;
  readonly uncounted?: ClusterHealth["uncounted"] | undefined;
  readonly status: ConsensusStatus;
  readonly view: MembershipView;
  readonly formation: Formation;
  readonly state: FormationState | undefined;
  readonly activeDeclaration: ActiveDeclaration;
  readonly unadopted: readonly string[];
  readonly clock: ClockVerdict | undefined;
  readonly disk: DiskReport | undefined;
  readonly disks?: ClusterDisks | undefined;
  readonly isRemoved: boolean;
  /** True if it was dropped for its absence, not by an operator. */
  readonly isForgotten?: boolean;
  readonly findings: Findings;
}

function countBy<K extends string>(keys: readonly K[], values: Iterable<K>): Record<K, number> {
  const counts = Object.fromEntries(keys.map((key) => [key, 0])) as Record<K, number>;
  for (const value of values) counts[value] += 1;
  return counts;
}

/**
 * True if a node holds a replica, by the log and by the newest formation that it can prove. A node that was cut off before its seat was given away
 * still has itself in its log.
 */
export function hasPlace(
  { id, role }: Pick<ConsensusStatus, "id" | "role">,
  { nodes }: Pick<Formation, "nodes">,
): boolean {
  return role !== "outsider" && nodes.get(id)?.replica !== "none";
}

/** The inputs of the cluster's condition. */
interface ConditionInput {
  readonly declaration: Pick<ClusterDeclaration, "topology" | "strategy">;
  readonly formation: Pick<Formation, "nodes" | "declared">;
  readonly state: Pick<FormationState, "formed"> | undefined;
  readonly status: Pick<ConsensusStatus, "id" | "role" | "quorum" | "storage">;
  readonly disk?: DiskReport | undefined;
  readonly isRemoved?: boolean;
  readonly isForgotten?: boolean;
  readonly findings?: Findings;
}

function removedText({ isForgotten }: ConditionInput): string {
  return isForgotten === true ? forgottenText : "this node was removed from the cluster";
}

function diskText({ freeBytes }: DiskReport): string {
  return `this node's disk is full: ${freeBytes} bytes are free`;
}

/** The faults that may be another node's, and need an operator. */
function brokenElsewhere({ forkedLogs: [forked], vacantDuties }: Findings): BrokenInvariant | undefined {
  if (forked !== undefined) {
    const message =
      `the logs have forked: the cluster lacks writes that ${shortId(forked.node)} had committed. They are set aside there in ${forked.path}; ` +
      "move that folder out of the data directory once you have dealt with the loss";
    return { name: "one-log", message };
  }
  if (vacantDuties.length === 0) return undefined;
  return { name: "duties-held", message: `no node runs ${vacantDuties.join(", ")}` };
}

/** How the cluster is, as one node sees it. */
export function conditionOf(input: ConditionInput): ClusterCondition {
  const { state, status, formation } = input;
  if (input.isRemoved === true) return "degraded";
  const formed = state?.formed ?? [...formation.nodes.values()].some((record) => record.role === "master");
  if (!formed) return "forming";
  // A node without a replica cannot observe the quorum, so its health is that of its upstream.
  if (!status.quorum && hasPlace(status, formation)) return "no-quorum";
  return degradedBy(input) === undefined ? "healthy" : "degraded";
}

/** The most severe reason why the cluster or this node is degraded; undefined if there is none. */
function degradedBy(input: ConditionInput): string | undefined {
  const { declaration, formation, status, disk, isRemoved, findings } = input;
  if (isRemoved === true) return removedText(input);
  if (disk?.isFull === true) return diskText(disk);
  if (status.storage !== "ok") return `this node's log is ${status.storage}`;
  const broken = findings && brokenElsewhere(findings);
  if (broken !== undefined) return broken.message;
  const { topology, strategy } = declaration;
  const records = [...formation.nodes.values()];
  const voters = [...formation.nodes].filter(([, { replica }]) => replica === "voter");
  // Also by gossip, because the loop that evicts may be what has failed.
  const failed = voters.filter(
    ([id, { state }]) => state === "failed" || findings?.deadVoters?.includes(id) === true,
  ).length;
  if (failed > 0) return `${failed} of ${voters.length} voters ${failed === 1 ? "is" : "are"} down and not replaced`;
  const seats = quorumSizeOf(strategy);
  // On the way to another declaration the seats are still being filled.
  if (voters.length < seats && formation.declared?.pending === undefined)
    return `${voters.length} of ${seats} voters are there`;
  const able = records.filter(({ state }) => state === "active" || state === "standby").length;
  return able < topology.minNodes
    ? `${able} of ${topology.minNodes} nodes that ${topology.name} needs are there`
    : undefined;
}

function awaitedBy({ declaration, formation, view }: HealthInput): Pick<ClusterHealth, "awaits"> {
  const { topology, strategy } = declaration;
  const nodes = [...formation.nodes].filter(([, record]) => mayVote(record) && record.flags.length === 0);
  if (nodes.length < topology.minNodes)
    return { awaits: `${nodes.length} of ${topology.minNodes} nodes are there; start the others` };
  const places = nodes.map(([id, { zone }]) => ({ zone, rack: view.members.get(id)?.keys.get(memberKeys.rack) }));
  const fault = placementFault(strategy, places, quorumSizeOf(strategy));
  return fault === undefined ? {} : { awaits: fault };
}

function switchingOf(input: HealthInput): Pick<ClusterHealth, "switching"> {
  const { formation, activeDeclaration, state, status } = input;
  const { declared } = formation;
  if (declared?.pending === undefined) return {};
  const { previous, withinMs } = declared.pending;
  const isJudged = state !== undefined && activeDeclaration.follows(declared);
  const missing = isJudged ? missingOf(activeDeclaration.current, state, status) : activeDeclaration.refusal;
  return {
    switching: {
      from: declarationId(previous),
      to: declarationId(declared.declaration),
      withinMs,
      ...(missing === undefined ? {} : { missing }),
    },
  };
}

function fullDisksOf({ disks }: HealthInput): Pick<ClusterHealth, "fullDisks"> {
  if (disks === undefined || disks.full.length === 0) return {};
  return { fullDisks: { nodes: disks.full, refusesGrowth: disks.level === "full" } };
}

/** Combines the reports of all layers. */
export function describeHealth(input: HealthInput): ClusterHealth {
  const { declaration, face, status, view, formation, state } = input;
  // A write that waits for room looks like a slow sync.
  const slowDisks = input.findings.slowDisks.filter(({ node }) => input.disks?.full.includes(node) !== true);
  const { failingTasks = [] } = input.findings;
  const counts = face.counts();
  const condition = conditionOf(input);
  const reason = condition === "degraded" ? degradedBy(input) : undefined;
  return {
    id: declaration.id(),
    clusterId: input.clusterId,
    node: input.node,
    face: { name: declaration.face.name, protocol: declaration.face.kind.protocol, running: face.isRunning() },
    strategy: declaration.strategy.name,
    topology: declaration.topology.name,
    ...switchingOf(input),
    unadopted: input.unadopted,
    ...(input.clock === undefined ? {} : { clock: input.clock }),
    running: input.running,
    condition,
    ...(reason === undefined ? {} : { reason }),
    mode: condition === "forming" || condition === "no-quorum" ? "read-only" : "read-write",
    state: input.isRemoved ? "removed" : (formation.nodes.get(input.node)?.state ?? "joining"),
    ...(input.disk === undefined ? {} : { disk: input.disk }),
    ...fullDisksOf(input),
    ...(slowDisks.length === 0 ? {} : { slowDisks }),
    ...(failingTasks.length === 0 ? {} : { failingTasks }),
    ...(condition === "forming" ? awaitedBy(input) : {}),
    resources: counts.resources,
    ...(input.uncounted === undefined ? {} : { uncounted: input.uncounted }),
    subscribers: counts.subscribers,
    members: countBy(
      ["alive", "suspect", "dead", "left"],
      [...view.members.values()].map((member) => member.status),
    ),
    states: countBy(
      ["joining", "standby", "active", "demoting", "departing", "failed"],
      [...formation.nodes.values()].map((record) => record.state as NodeState),
    ),
    consensus: {
      role: status.role,
      term: status.term,
      ...(status.leader === undefined ? {} : { leader: status.leader }),
      commitIndex: status.commitIndex,
      appliedIndex: status.appliedIndex,
      quorum: status.quorum,
      quorumSinceMs: status.quorumSinceMs,
      storage: status.storage,
    },
    chain: {
      height: state?.head.height ?? 0,
      head: state?.head.hash ?? input.clusterId,
      sealedHeight: state?.sealed.height ?? 0,
      firstKeptHeight: (state?.base.height ?? 0) + 1,
      ...(state?.formation.operators === undefined
        ? {}
        : { operatorSignedHeight: Math.min(state.operatorSigned.height, state.sealed.height) }),
    },
  };
}

/**
 * Why a node does not vote although its disk is sound, and what to do about it.
 *
 * @internal
 */
export const withheldReasons: Readonly<Record<NonNullable<ConsensusStatus["withheld"]>, string>> = {
  starting: "waits for the other voters' consent after its start",
  outdated:
    "its data directory is an old copy; it votes again once the leader has refilled it, for which every other voter must be up",
  duplicate:
    "another process runs with this node's key and directory; stop one of the two, " +
    `or reset the copy, which keeps its volumes, and join it with a token and another --name. ${toResetService}`,
  forked: "the leader lacks entries that are committed here",
};

/** A promise of the architecture that does not hold here and now. */
export interface BrokenInvariant {
  readonly name: string;
  readonly message: string;
}

/** The first invariant that does not hold, or undefined. */
export function findBrokenInvariant(input: HealthInput): BrokenInvariant | undefined {
  const { status, state, formation, activeDeclaration } = input;
  if (input.isRemoved) return { name: "member", message: removedText(input) };
  if (input.disk?.isFull === true) return { name: "disk-space", message: diskText(input.disk) };
  if (activeDeclaration.refusal !== undefined)
    return { name: "declaration-followed", message: activeDeclaration.refusal };
  const voters = replicasOf(formation, "voter");
  if (voters.length % 2 === 0 && formation.nodes.size > 0) {
    return { name: "odd-voters", message: `the formation has ${voters.length} voters` };
  }
  if (status.appliedIndex > status.commitIndex) {
    return {
      name: "applied-within-committed",
      message: `applied ${status.appliedIndex} beyond committed ${status.commitIndex}`,
    };
  }
  if (state !== undefined && state.sealed.height > state.head.height) {
    return { name: "seal-within-chain", message: `sealed ${state.sealed.height} beyond height ${state.head.height}` };
  }
  if (state !== undefined && state.head.height !== state.formation.generation) {
    return {
      name: "one-block-per-shift",
      message: `${state.head.height} blocks for generation ${state.formation.generation}`,
    };
  }
  const { configuration } = status;
  const settled = configuration.outgoing === undefined && configuration.generation === formation.generation;
  const configured = configuration.voters.map(({ id }) => id).toSorted();
  if (settled && status.role !== "outsider" && configured.join() !== voters.join()) {
    return {
      name: "configuration-is-formation",
      message: `the log has ${configured.length} voters, the formation ${voters.length}`,
    };
  }
  if (status.withheld === "duplicate" || status.withheld === "outdated")
    return { name: "one-vote-per-identity", message: withheldReasons[status.withheld] };
  if (status.withheld === "forked") return { name: "one-log", message: withheldReasons.forked };
  if (status.storage !== "ok") return { name: "storage", message: `the log's storage is ${status.storage}` };
  return brokenElsewhere(input.findings);
}
