import type { AuditStatus } from "@revoada/audit/internal";
import type { Formation, Member, NodeId, NodeRecord, ServiceProblem } from "@revoada/fabric";
import { isVoteOnly } from "@revoada/fabric/internal";
import type { ClusterMember } from "@revoada/formation";
import {
  type ClusterHealth,
  type DutyReport,
  type FullRightsReason,
  type NodeNames,
  releaseOf,
  withheldReasons,
} from "@revoada/formation/internal";
import { nameKey } from "../faces/cluster-nodes.ts";
import type { FaceReport } from "../faces/face-host.ts";
import type { ServiceReport } from "../service-set.ts";
import type { RestartReport } from "../thread/task-runner.ts";
import { describeUpgrade, type UpgradeReport } from "./upgrade.ts";

/** A row of `status`: a node's committed and gossiped state. */
export interface MemberStatusLine {
  readonly id: NodeId;
  /** The gossip status, or `unknown`. */
  readonly status: "alive" | "suspect" | "dead" | "left" | "unknown";
  /** The formation state; `joining` if not yet admitted, `removed` if tombstoned. */
  readonly state: string;
  readonly role?: string;
  /** Present for a node that is there only for its vote, once it has been heard. */
  readonly voteOnly?: true;
  readonly replica: string;
  readonly zone: string;
  /** Absent where the node was given none. */
  readonly rack?: string;
  /** The node's name, which commands accept instead of its id. */
  readonly name?: string;
  /** The release that it runs. Absent for a node that has not been heard, and in the status of daemons before 0.4.0. */
  readonly version?: string;
  readonly addresses: readonly string[];
  readonly leader: boolean;
  readonly restarting: boolean;
  /** Why a node that joined with a worker or observer token is not restricted. Only nodes with a replica know. */
  readonly fullRights?: FullRightsReason;
}

/** The fields of `status` that come from the core. Their names are stable. */
export interface CoreStatus extends Pick<
  ClusterHealth,
  "face" | "chain" | "condition" | "reason" | "mode" | "awaits" | "unadopted" | "resources" | "uncounted"
> {
  readonly id: NodeId;
  readonly cluster: string;
  readonly declaration: string;
  /** Every release before 0.4.0 reports 0.1.0. */
  readonly version: string;
  /** Present while members run different releases. */
  readonly upgrade?: UpgradeReport;
  readonly pid: number;
  readonly dataDir: string;
  /** Where the node looks for packages. */
  readonly workingDirectory?: string;
  readonly listen: readonly string[];
  readonly advertise: readonly string[];
  readonly admin: string;
  /** The faces that this node serves on endpoints of their own. */
  readonly faces: readonly FaceReport[];
  /** The faces and controllers whose thread has failed. */
  readonly restarts?: readonly RestartReport[];
  readonly role?: string;
  readonly state: string;
  readonly replica: string;
  readonly zone: string;
  /** Counts this node's starts. */
  readonly generation: number;
  readonly consensus: {
    readonly role: string;
    readonly term: number;
    readonly leader?: NodeId;
    /** In which term `leader` leads; older than `term` where only gossip says who leads. */
    readonly leaderTerm?: number;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    readonly lastIndex: number;
    readonly quorum: boolean;
    /** How long `quorum` has been what it is. */
    readonly quorumSinceMs: number;
    readonly storage: string;
    /** Why this node is not replicating or voting, if so. */
    readonly withheld?: string;
    /** Who votes by the log's own configuration; it follows the formation in one joint change. */
    readonly voters: readonly NodeId[];
    readonly joint: boolean;
  };
  /** Each duty's holder and its state on this node. */
  readonly duties: readonly DutyReport[];
  readonly members: readonly MemberStatusLine[];
  readonly formation: { readonly generation: number; readonly nodes: number };
  /** How many shifts wait for an operator's approval; only on a leader whose cluster has operator keys. */
  readonly waitingShifts?: number;
  /** The nodes whose disks are slow to sync the log; absent if there are none. */
  readonly slowDisks?: ClusterHealth["slowDisks"];
  /** Present while the cluster is on its way to another declaration. */
  readonly switching?: ClusterHealth["switching"];
  /** The offset from the voters' clocks. Present on the leader, and where the clock is wrong. */
  readonly clock?: ClusterHealth["clock"];
  /** Why this node cannot apply the active declaration, if so. */
  readonly refusal?: string;
  /** The lines of the services that have one. */
  readonly services?: readonly ServiceReport[];
  /** What the node's services report. */
  readonly problems?: readonly ServiceProblem[];
  /** Absent if the node keeps no audit log. */
  readonly audit?: AuditStatus | undefined;
  readonly uptimeMs: number;
}

/** Status fields that come from the daemon. */
export type NodeFacts = Pick<
  CoreStatus,
  | "version"
  | "dataDir"
  | "admin"
  | "listen"
  | "advertise"
  | "uptimeMs"
  | "services"
  | "problems"
  | "audit"
  | "faces"
  | "restarts"
>;

/** The gossip key that announces a planned restart. */
export const restartingKey = "restarting";

/** Puts a node's status together. */
export function describeStatus(cluster: ClusterMember, facts: NodeFacts): CoreStatus {
  const health = cluster.health();
  const replica = cluster.replica();
  const origin = cluster.origin();
  const formation = cluster.formation();
  const consensus = replica.consensus.status();
  const leadership =
    consensus.leader === undefined ? replica.likelyLeadership() : { leader: consensus.leader, term: consensus.term };
  const leader = leadership?.leader;
  const { refusal } = cluster.adoption();
  const waitingShifts = cluster.waitingShifts();
  const record = formation.nodes.get(health.node);
  const upgrade = describeUpgrade(cluster);
  return {
    id: health.node,
    cluster: health.clusterId,
    declaration: health.id,
    version: facts.version,
    ...(upgrade && { upgrade }),
    pid: process.pid,
    ...(facts.audit && { audit: facts.audit }),
    services: facts.services ?? [],
    problems: facts.problems ?? [],
    dataDir: facts.dataDir,
    workingDirectory: process.cwd(),
    listen: facts.listen,
    advertise: facts.advertise,
    admin: facts.admin,
    face: health.face,
    faces: facts.faces,
    restarts: facts.restarts ?? [],
    ...(record?.role === undefined ? {} : { role: record.role }),
    state: health.state,
    replica: record?.replica ?? "none",
    zone: origin.zone,
    ...(origin.rack === undefined ? {} : { rack: origin.rack }),
    generation: origin.generation,
    consensus: {
      role: consensus.role,
      term: consensus.term,
      ...(leadership === undefined ? {} : { leader: leadership.leader, leaderTerm: leadership.term }),
      commitIndex: consensus.commitIndex,
      appliedIndex: consensus.appliedIndex,
      lastIndex: consensus.lastIndex,
      quorum: consensus.quorum,
      quorumSinceMs: Math.round(consensus.quorumSinceMs),
      storage: consensus.storage,
      ...(consensus.withheld === undefined ? {} : { withheld: withheldReasons[consensus.withheld] }),
      voters: consensus.configuration.voters.map(({ id }) => id),
      joint: consensus.configuration.outgoing !== undefined,
    },
    duties: cluster.duties(),
    members: describeMembers(formation, cluster, leader),
    formation: { generation: formation.generation, nodes: formation.nodes.size },
    chain: health.chain,
    ...(waitingShifts === undefined ? {} : { waitingShifts }),
    condition: health.condition,
    ...(health.reason === undefined ? {} : { reason: health.reason }),
    mode: health.mode,
    ...(health.slowDisks === undefined ? {} : { slowDisks: health.slowDisks }),
    ...(health.awaits === undefined ? {} : { awaits: health.awaits }),
    ...(health.switching === undefined ? {} : { switching: health.switching }),
    ...(health.clock === undefined ? {} : { clock: health.clock }),
    unadopted: health.unadopted,
    ...(refusal === undefined ? {} : { refusal }),
    resources: health.resources,
    ...(health.uncounted === undefined ? {} : { uncounted: health.uncounted }),
    uptimeMs: Math.round(facts.uptimeMs),
  };
}

function describeMembers(
  formation: Formation,
  cluster: ClusterMember,
  leader: NodeId | undefined,
): readonly MemberStatusLine[] {
  const { members } = cluster.gossip().view();
  const names = cluster.names();
  const reasons = new Map(cluster.replica().holdsReplica() ? cluster.rights().withFullRights() : []);
  const ids = [...new Set([...formation.nodes.keys(), ...members.keys()])].toSorted();
  return ids.map((id) => {
    const record = formation.nodes.get(id);
    const member = members.get(id);
    const fullRights = reasons.get(id);
    const version = releaseOf(member);
    return {
      id,
      status: member?.status ?? "unknown",
      state: formation.tombstones.has(id) || names.isRemoved(id) ? "removed" : (record?.state ?? "joining"),
      ...(record?.role === undefined ? {} : { role: record.role }),
      ...(isVoteOnly({ members }, id) && { voteOnly: true }),
      replica: record?.replica ?? "none",
      zone: record?.zone ?? member?.keys.get("zone") ?? "",
      ...nameOf(id, member, names),
      ...(version === undefined ? {} : { version }),
      addresses: member?.addresses ?? [],
      leader: id === leader,
      restarting: member?.keys.get(restartingKey) === "1",
      ...(fullRights === undefined ? {} : { fullRights }),
    };
  });
}

/** The committed name, else the gossiped one. A dead member whose name was taken over has none. */
function nameOf(id: NodeId, member: Member | undefined, names: NodeNames): { readonly name?: string } {
  const name = names.isDisplaced(id) ? undefined : (names.of(id) ?? member?.keys.get(nameKey));
  return name === undefined ? {} : { name };
}

/** One node of the formation, as `formation` shows it. */
export interface FormationLine extends Omit<NodeRecord, "flags"> {
  readonly id: NodeId;
  readonly flags: readonly string[];
}

/** The result of `formation`. */
export interface FormationReport {
  readonly generation: number;
  readonly nodes: readonly FormationLine[];
  readonly tombstones: readonly NodeId[];
}

export function describeFormation(formation: Formation): FormationReport {
  return {
    generation: formation.generation,
    nodes: [...formation.nodes].map(([id, record]) => ({ id, ...record })).toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    tombstones: [...formation.tombstones].toSorted(),
  };
}
