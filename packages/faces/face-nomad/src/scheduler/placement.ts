// Chooses the node for one allocation: filter by constraints, check capacity, then score.
import { demandOf } from "@revoada/workload/internal/controller";
import { isPodFinished, networkTaint, notReadyTaint, reachedPort } from "@revoada/workload/internal/objects";
import { imageScore, wrongArchitecture } from "./images.ts";
import { type Fields, mapValues, own } from "../decode.ts";
import { resolveTarget, satisfies } from "../job/constraints.ts";
import { matchesGlob, portsOf } from "../job/spec.ts";
import type { Constraint, Spread, TaskGroup } from "../job/types.ts";
import { isClaim } from "../job/volumes.ts";
import { schedulerConfig } from "../state/defaults.ts";
import {
  type AllocatedPort,
  type Allocation,
  type ClientNode,
  isLive,
  type Job,
  type PlacementMetrics,
} from "../state/records.ts";
import { jobKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { claimFilter } from "./claims.ts";
import { coreMHz, mebibyte, propertiesOf } from "./nodes.ts";
import { cpuMHzOf, stopAnnotation, usesHostNetwork } from "./pods.ts";

export interface PlacementRequest {
  readonly job: Job;
  readonly group: TaskGroup;
  readonly slot?: number;
  /** The allocation that this one replaces. Its resources count as free. */
  readonly previous?: Allocation | undefined;
  /** The only node to consider. */
  readonly node?: ClientNode;
}

export interface Placement {
  readonly metrics: PlacementMetrics;
  readonly chosen?: { readonly node: ClientNode; readonly ports: readonly AllocatedPort[] };
}

/** What a node would hold with the new allocation. `ports` are those taken without it. */
interface Usage {
  cpuMHz: number;
  memoryMB: number;
  pods: number;
  readonly ports: Set<number>;
}

/** A live allocation of the same job. */
interface Peer {
  readonly node: ClientNode;
  readonly isSameGroup: boolean;
}

/** Ends below the node ports of Kubernetes Services. */
const dynamicPorts = { first: 20_000, count: 10_000 };
const reportedScores = 5;

export const noMetrics: PlacementMetrics = {
  NodesEvaluated: 0,
  NodesFiltered: 0,
  NodesExhausted: 0,
  NodesInPool: 0,
  CoalescedFailures: 0,
  AllocationTime: 0,
  NodesAvailable: {},
  ClassFiltered: {},
  ConstraintFiltered: {},
  ClassExhausted: {},
  DimensionExhausted: {},
  ScoreMetaData: [],
};

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

function tally(keys: readonly (string | undefined)[]): Fields<number> {
  return mapValues(Object.groupBy(keys.filter(Boolean), String), (same) => same?.length ?? 0);
}

export function isSchedulable(node: ClientNode): boolean {
  return node.Status === "ready" && !node.silence && node.SchedulingEligibility === "eligible";
}

/** True if the node is in one of the job's datacenters and in its pool. */
export function isInScope(job: Job, node: ClientNode): boolean {
  return (
    [node.NodePool, "all"].includes(job.NodePool) &&
    job.Datacenters.some((pattern) => matchesGlob(pattern, node.Datacenter))
  );
}

function constraintsOf(job: Job, group: TaskGroup): readonly Constraint[] {
  return [job, group, ...group.Tasks].flatMap((block) => block.Constraints);
}

/** Why a node cannot run a group, whatever else runs there. */
export function mismatch(job: Job, group: TaskGroup, node: ClientNode): string | undefined {
  const failed = constraintsOf(job, group).find((constraint) => !satisfies(constraint, propertiesOf(node)));
  if (failed !== undefined) return `${failed.LTarget} ${failed.Operand} ${failed.RTarget}`;
  if (group.Tasks.some(({ Driver }) => node.Attributes[`driver.${Driver}`] !== "1")) return "missing drivers";
  for (const { Source, ReadOnly } of Object.values(group.Volumes).filter((one) => !isClaim(one))) {
    const volume = own(node.HostVolumes, Source);
    if (volume === undefined || (volume.ReadOnly && !ReadOnly)) return "missing compatible host volumes";
  }
  return undefined;
}

/** A taint that keeps new allocations of a group off a node. */
export function taintAgainst(group: TaskGroup, node: ClientNode): string | undefined {
  const prefix = `${notReadyTaint}=`;
  const runtimes: readonly string[] = group.Tasks.map(({ Driver }) => (Driver === "docker" ? "cri" : "process"));
  return node.taints.find((taint) => {
    if (taint === networkTaint.key) return !usesHostNetwork(group);
    return !taint.startsWith(prefix) || runtimes.includes(taint.slice(prefix.length));
  });
}

/** Why a node cannot take one more allocation of a group. */
function conflict({ job, group }: PlacementRequest, node: ClientNode, peers: readonly Peer[]): string | undefined {
  const taint = taintAgainst(group, node);
  if (taint !== undefined) return `taint ${taint}`;
  for (const constraint of constraintsOf(job, group).filter(({ Operand }) => Operand.startsWith("distinct_"))) {
    const { LTarget, RTarget, Operand } = constraint;
    const others = peers.filter(({ isSameGroup }) => isSameGroup || job.Constraints.includes(constraint));
    if (Operand === "distinct_hosts") {
      if (RTarget !== "false" && others.some((peer) => peer.node.ID === node.ID)) return Operand;
      continue;
    }
    const value = resolveTarget(LTarget, propertiesOf(node));
    if (value === undefined) return `missing property "${LTarget}"`;
    const used = others.filter((peer) => resolveTarget(LTarget, propertiesOf(peer.node)) === value).length;
    if (used >= Number(RTarget || 1)) return `${Operand}: ${LTarget}=${value} used by ${used} allocs`;
  }
  return undefined;
}

/** Counts the pods of every face. */
function usageOf(tx: Transaction, { group, previous }: PlacementRequest, node: ClientNode): Usage {
  const usage = {
    cpuMHz: sum(group.Tasks.map(cpuMHzOf)),
    memoryMB: sum(group.Tasks.map((task) => task.Resources.MemoryMB)),
    pods: 1,
    ports: new Set<number>(),
  };
  for (const pod of tx.by("pods", "node", node.Name)) {
    if (
      isPodFinished(pod) ||
      pod.metadata.uid === previous?.ID ||
      pod.metadata.annotations?.[stopAnnotation] !== undefined
    )
      continue;
    const { resources } = demandOf(pod);
    usage.cpuMHz += Math.round((resources.get("cpu") ?? 0) * coreMHz);
    usage.memoryMB += (resources.get("memory") ?? 0) / mebibyte;
    usage.pods += 1;
    for (const { hostPort, containerPort, protocol } of pod.spec.containers.flatMap(({ ports = [] }) => ports)) {
      const assigned = reachedPort(pod, containerPort, protocol);
      if (hostPort || assigned !== containerPort) usage.ports.add(hostPort || assigned);
    }
  }
  return usage;
}

function exhaustedDimension(group: TaskGroup, { capacity }: ClientNode, usage: Usage): string | undefined {
  const ports = portsOf(group);
  const taken = ports.find(({ Value }) => usage.ports.has(Value));
  if (taken !== undefined) return `network: reserved port collision ${taken.Label}=${taken.Value}`;
  if (usage.ports.size + ports.length > dynamicPorts.count) return "network: dynamic port selection failed";
  if (usage.cpuMHz > capacity.cpuMHz) return "cpu";
  if (usage.memoryMB > capacity.memoryMB) return "memory";
  if (capacity.diskMB > 0 && group.EphemeralDisk.SizeMB > capacity.diskMB) return "disk";
  return usage.pods > capacity.pods ? "pods" : undefined;
}

/** From -1 to 1: positive while the node's value of the attribute has less than its share. */
function spreadScore(
  { Attribute, SpreadTarget: targets }: Spread,
  count: number,
  node: ClientNode,
  used: readonly ClientNode[],
): number {
  const valueOf = (one: ClientNode): string | undefined => resolveTarget(Attribute, propertiesOf(one));
  if (valueOf(node) === undefined) return -1;
  if (targets.length === 0) {
    const here = used.filter((one) => valueOf(one) === valueOf(node)).length;
    return here < Math.max(1, ...Object.values(tally(used.map(valueOf)))) ? 1 / (1 + here) : -1;
  }
  const targetOf = (one: ClientNode): Spread["SpreadTarget"][number] | undefined =>
    targets.find(({ Value }) => Value === valueOf(one));
  const share = (count * (targetOf(node)?.Percent ?? 100 - sum(targets.map(({ Percent }) => Percent)))) / 100;
  const here = used.filter((one) => targetOf(one) === targetOf(node)).length;
  return here < share ? 1 - here / share : -1;
}

function weighted<Rule extends { readonly Weight: number }>(
  rules: readonly Rule[],
  score: (rule: Rule) => number,
): number {
  return rules.length === 0
    ? 0
    : sum(rules.map((rule) => rule.Weight * score(rule))) / sum(rules.map(({ Weight }) => Math.abs(Weight)));
}

function scoresOf(
  tx: Transaction,
  { job, group, previous }: PlacementRequest,
  node: ClientNode,
  usage: Usage,
  peers: readonly Peer[],
): Fields<number> {
  const used = peers.filter(({ isSameGroup }) => isSameGroup).map((peer) => peer.node);
  const here = used.filter(({ ID }) => ID === node.ID).length;
  const fullness = (usage.cpuMHz / node.capacity.cpuMHz + usage.memoryMB / node.capacity.memoryMB) / 2;
  const affinities = [job, group, ...group.Tasks].flatMap((block) => block.Affinities);
  const images = imageScore(tx, job, previous, node);
  return {
    ...(images !== undefined && { "image-locality": images }),
    binpack: schedulerConfig(tx).SchedulerAlgorithm === "spread" ? 1 - fullness : fullness,
    "job-anti-affinity": here === 0 ? 0 : -(here + 1) / Math.max(group.Count, here + 1),
    "node-reschedule-penalty": previous?.ClientStatus === "failed" && previous.NodeID === node.ID ? -1 : 0,
    "node-affinity": weighted(affinities, (affinity) => Number(satisfies(affinity, propertiesOf(node)))),
    "allocation-spread": weighted([...job.Spreads, ...group.Spreads], (spread) =>
      spreadScore(spread, group.Count, node, used),
    ),
  };
}

function assignPorts(tx: Transaction, group: TaskGroup, node: ClientNode, usage: Usage): readonly AllocatedPort[] {
  const taken = new Set([...usage.ports, ...portsOf(group).map(({ Value }) => Value)]);
  const free = (): number => {
    let offset = tx.random.uint32() % dynamicPorts.count;
    while (taken.has(dynamicPorts.first + offset)) offset = (offset + 1) % dynamicPorts.count;
    taken.add(dynamicPorts.first + offset);
    return dynamicPorts.first + offset;
  };
  return portsOf(group).map(({ Label, Value, To }) => ({ Label, Value: Value || free(), To, HostIP: node.address }));
}

/** Finds the best node, if any fits. Changes nothing. */
export function findPlacement(tx: Transaction, request: PlacementRequest): Placement {
  const { job, group, previous, slot = 0 } = request;
  const nodes = request.node
    ? [request.node]
    : tx.all("nodes").filter((node) => isSchedulable(node) && isInScope(job, node));
  const peers = tx.by("allocations", "job", jobKey(job)).flatMap((allocation): Peer[] => {
    const node = tx.get("nodes", allocation.NodeID);
    return node && isLive(allocation) && allocation.ID !== previous?.ID
      ? [{ node, isSameGroup: allocation.TaskGroup === group.Name }]
      : [];
  });
  const claims = claimFilter(tx, { namespace: job.Namespace, group, slot, replacedId: previous?.ID });
  const checked = nodes.map((node) => ({
    node,
    reason:
      mismatch(job, group, node) ??
      wrongArchitecture(tx, request, node) ??
      conflict(request, node, peers) ??
      claims(node.Name),
  }));
  const feasible = checked
    .filter(({ reason }) => reason === undefined)
    .map(({ node }) => {
      const usage = usageOf(tx, request, node);
      return { node, usage, reason: exhaustedDimension(group, node, usage) };
    });
  const ranked = feasible
    .filter(({ reason }) => reason === undefined)
    .map(({ node, usage }) => {
      const Scores = scoresOf(tx, request, node, usage, peers);
      return {
        node,
        usage,
        score: { NodeID: node.ID, Scores, NormScore: sum(Object.values(Scores)) / Object.keys(Scores).length },
      };
    })
    .sort((a, b) => b.score.NormScore - a.score.NormScore);
  const metrics: PlacementMetrics = {
    ...noMetrics,
    NodesEvaluated: nodes.length,
    NodesInPool: nodes.length,
    NodesFiltered: nodes.length - feasible.length,
    NodesExhausted: feasible.length - ranked.length,
    NodesAvailable: tally(nodes.map(({ Datacenter }) => Datacenter)),
    ClassFiltered: tally(checked.map(({ node, reason }) => reason && node.NodeClass)),
    ConstraintFiltered: tally(checked.map(({ reason }) => reason)),
    ClassExhausted: tally(feasible.map(({ node, reason }) => reason && node.NodeClass)),
    DimensionExhausted: tally(feasible.map(({ reason }) => reason)),
    ScoreMetaData: ranked.slice(0, reportedScores).map(({ score }) => score),
  };
  const isSticky = group.EphemeralDisk.Sticky || group.EphemeralDisk.Migrate;
  const best = ranked.find(({ node }) => isSticky && node.ID === previous?.NodeID) ?? ranked[0];
  return best === undefined
    ? { metrics }
    : { metrics, chosen: { node: best.node, ports: assignPorts(tx, group, best.node, best.usage) } };
}
