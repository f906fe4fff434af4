/** What keeps the pods of a volume off other nodes at present: their pods, cordons and taints. */
import { FailoverFit } from "@revoada/workload/internal/agent";
import { networkTaint, type Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { checkIntervalMs } from "./loss-bound.ts";
import type { VolumeRecord } from "./record.ts";
import { lostAfterMs } from "./situation.ts";

const networkGraceMs = 30_000;

/** The part of a cluster's state that decides where pods fit. */
export interface Placements {
  /** Those that are alive. */
  readonly nodes: readonly Node[];
  readonly index: ConstructorParameters<typeof FailoverFit>[2];
  /** The volumes of the same primary. They fail over together. */
  readonly neighbours: readonly VolumeRecord[];
  /** Like the next, it leaves out pods that have finished or are being deleted. */
  podsOn(node: string): readonly Pod[];
  podsOf(id: string): readonly Pod[];
}

export interface Obstacle {
  readonly reason: string;
  /** For how long it must last to be worth a full copy to another node. */
  readonly graceMs: number;
}

/** A pod that it must run beside may be lost with it, and be replaced anywhere. */
function withoutPodAffinity(pod: Pod): Pod {
  const { podAffinity, ...affinity } = pod.spec.affinity ?? {};
  return podAffinity === undefined ? pod : { ...pod, spec: { ...pod.spec, affinity } };
}

/** The pods of volumes with lower ids take their room first, so that two volumes do not count on the same. */
function fitAfterLoss(record: VolumeRecord, pods: readonly Pod[], placements: Placements): FailoverFit {
  const others = (node: string): readonly Pod[] => placements.podsOn(node).filter((pod) => !pods.includes(pod));
  const survivors = placements.nodes.filter(({ metadata }) => metadata.name !== record.primary);
  const fit = new FailoverFit(survivors, others, placements.index);
  const placed = new Set<Pod>();
  for (const { id, standbys } of placements.neighbours.toSorted((one, other) => (one.id < other.id ? -1 : 1))) {
    const moving = placements.podsOf(id).filter((pod) => !placed.has(pod));
    if (moving.some((pod) => pods.includes(pod))) break;
    const nodes = standbys.map(({ node }) => node);
    fit.place(nodes, moving.map(withoutPodAffinity));
    for (const pod of moving) placed.add(pod);
  }
  return fit;
}

/** A cordon or a taint usually ends with a reboot. Other pods must be in the way at two checks, which a rollout rarely is. */
function graceMsOf(reason: string): number {
  // By then the node's own pods leave.
  if (reason.includes(networkTaint.key)) return networkGraceMs;
  return /unschedulable|taint/.test(reason) ? lostAfterMs : checkIntervalMs / 2;
}

/** By node. While no pod has a node, this is what the scheduler finds now. Otherwise it is what it would find after the loss of the primary. */
export function obstaclesOf(record: VolumeRecord, placements: Placements): ReadonlyMap<string, Obstacle> {
  const obstacles = new Map<string, Obstacle>();
  const pods = placements.podsOf(record.id);
  if (pods.length === 0) return obstacles;
  const bound = pods.filter(({ spec }) => spec.nodeName);
  const isWaiting = bound.length === 0;
  const fit = isWaiting
    ? new FailoverFit(placements.nodes, (node) => placements.podsOn(node), placements.index)
    : fitAfterLoss(record, bound, placements);
  const wanted = isWaiting ? pods : bound.map(withoutPodAffinity);
  for (const { name } of placements.nodes.map(({ metadata }) => metadata)) {
    if (name === record.primary && !isWaiting) continue;
    const reason = fit.refusals(name, wanted).join(", ").slice(0, 500);
    if (reason !== "") obstacles.set(name, { reason, graceMs: isWaiting ? 0 : graceMsOf(reason) });
  }
  return obstacles;
}
