/** Describes the members of the cluster as places for one volume. */
import type { ClusterNode } from "@revoada/fabric";
import { claimsOf, isTrusted } from "@revoada/pod-host/internal/volumes";
import { isInTopology, whyNotOn } from "@revoada/workload/internal/agent";
import {
  architectureOf,
  controllerOf,
  foreignImage,
  isPodActive,
  isRebooting,
  lostSessionOf,
  type Node,
  nodeOfClaim,
  type PersistentVolume,
  PodPaths,
  runtimeProblemOf,
  type StorageClass,
  storageClassRef,
  uncheckedImage,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { obstaclesOf, type Placements } from "../core/obstacles.ts";
import type { VolumeRecord } from "../core/record.ts";
import { lostAfterMs, type Member, rebootingLostAfterMs } from "../core/situation.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import type { ControllerContext } from "./context.ts";
import type { VolumeHistory } from "./volume-history.ts";

/** True for a node that the controllers take for lost although gossip holds it alive. It may still answer, but runs no pod of a volume. */
export function hasLostSession(cache: ClusterCache, name: string): boolean {
  return lostSessionOf(cache.get<Node>({ kind: "Node", name })?.object) !== undefined;
}

/** True for a node whose agent cannot start, so that it neither runs its pods nor confirms their end. */
export function lacksRuntime(cache: ClusterCache, name: string): boolean {
  return runtimeProblemOf(cache.get<Node>({ kind: "Node", name })?.object) !== undefined;
}

/** The members, of which those that have lost their session are not alive. */
export function membersOf({ cache, nodes }: Pick<ControllerContext, "cache" | "nodes">): readonly ClusterNode[] {
  return nodes.list().map((node) => (hasLostSession(cache, node.name) ? { ...node, isAlive: false } : node));
}

/** The other standby volumes of these pods that would pass to their replacements. */
export function companionsOf(cache: ClusterCache, pods: readonly Pod[], id: string): readonly string[] {
  const lasting = pods.flatMap(claimsOf).filter((name) => {
    const claim = cache.claim(name)?.object;
    return claim !== undefined && controllerOf(claim)?.kind !== "Pod";
  });
  return [...new Set(lasting.flatMap((name) => cache.idOfClaim(name) ?? []))].filter((other) => other !== id);
}

/** The volumes of which a node is the primary, without those that no claim has. */
export function volumesServedBy(cache: ClusterCache, node: string): readonly VolumeRecord[] {
  return cache
    .recordsOn(node)
    .filter(({ primary, isUnused, isDeleted }) => primary === node && !isUnused && !isDeleted);
}

/** Without what passes by itself: that is an obstacle. */
function steady(node: Node): Node {
  const taints = (node.spec?.taints ?? []).filter(({ key }) => !key.startsWith("node.kubernetes.io/"));
  return { ...node, spec: { ...node.spec, taints, unschedulable: false } };
}

/** Other pods come and go, so the rules that refer to them are left out. */
function alone(pod: Pod): Pod {
  const { affinity, topologySpreadConstraints: _spread, ...spec } = pod.spec;
  const nodeAffinity = affinity?.nodeAffinity;
  return { ...pod, spec: { ...spec, ...(nodeAffinity && { affinity: { nodeAffinity } }) } };
}

function fits(cache: ClusterCache, node: Node, pods: readonly Pod[]): boolean {
  const { name } = node.metadata;
  const claims = pods.flatMap(claimsOf).flatMap((claim) => cache.claim(claim)?.object ?? []);
  if (claims.some((claim) => controllerOf(claim)?.kind !== "Pod" && (nodeOfClaim(claim) ?? name) !== name))
    return false;
  const cluster = { nodes: [steady(node)], others: [], index: cache };
  return pods.every((pod) => whyNotOn(name, [alone(pod)], cluster) === undefined);
}

/** Before a volume has pods, only the primary's architecture is known to suit them. */
function architectureFit(
  cache: ClusterCache,
  node: Node,
  primary: Node | undefined,
  pods: readonly Pod[],
): Pick<Member, "foreignImage" | "mayBeForeign"> {
  const isUnchecked = (pod: Pod): boolean => uncheckedImage(pod, node, primary, cache) !== undefined;
  return {
    foreignImage: pods.map((pod) => foreignImage(pod, node, cache)).find(Boolean),
    mayBeForeign: architectureOf(node) !== architectureOf(primary) && (pods.length === 0 || pods.some(isUnchecked)),
  };
}

export function isEligible(node: Node | undefined, storageClass: StorageClass | undefined): boolean {
  return node !== undefined && Boolean(node.status?.runtimeHandlers?.length) && isInTopology(storageClass, node);
}

function placementsOf({ cache, nodes }: ControllerContext, { primary }: VolumeRecord): Placements {
  const alive = membersOf({ cache, nodes }).filter(({ isAlive }) => isAlive);
  return {
    nodes: alive.flatMap(({ name }) => cache.get<Node>({ kind: "Node", name })?.object ?? []),
    index: cache,
    neighbours: cache.recordsOn(primary).filter((other) => other.primary === primary),
    podsOn: (node) => cache.podsOn(node).filter(isPodActive),
    podsOf(id) {
      const volume = cache.volumeWith(id);
      return volume === undefined
        ? []
        : cache
            .podsOf(volume.object)
            .map(({ object }) => object)
            .filter(isPodActive);
    },
  };
}

export function membersFor(
  context: ControllerContext,
  record: VolumeRecord,
  volume: PersistentVolume,
  shared: ReadonlySet<string>,
  history: VolumeHistory,
): ReadonlyMap<string, Member> {
  const { cache, clock, nodes } = context;
  const { id } = record;
  const placements = placementsOf(context, record);
  const pods = placements.podsOf(id);
  const obstacles = obstaclesOf(record, placements);
  // What keeps pods off a node that reboots ends with that, and is not worth a full copy elsewhere.
  const counted = [...obstacles.keys()].filter((name) => !isRebooting(cache.get<Node>({ kind: "Node", name })?.object));
  const durationsMs = history.obstacles.update(counted, clock.monotonicMs());
  const storageClass = cache.get<StorageClass>(storageClassRef(volume))?.object;
  const primary = cache.get<Node>({ kind: "Node", name: record.primary })?.object;
  const paths = new PodPaths(nodes.list(), nodes.formation());
  const members = membersOf(context).map(({ id: nodeId, name, isAlive }): Member => {
    const node = cache.get<Node>({ kind: "Node", name })?.object;
    const absence = context.awayMs(name) < (isRebooting(node) ? rebootingLostAfterMs : lostAfterMs) ? "away" : "lost";
    const obstacle = obstacles.get(name);
    const isLasting = (durationsMs.get(name) ?? -1) >= (obstacle?.graceMs ?? 0);
    return {
      name,
      zone: node?.metadata.labels?.["topology.kubernetes.io/zone"] ?? "",
      standing: isAlive ? "alive" : absence,
      isRebooting: isRebooting(node),
      isEligible: isEligible(node, storageClass),
      fitsPods: node !== undefined && fits(cache, node, pods),
      ...(node && architectureFit(cache, node, primary, pods)),
      obstacle: obstacle && { reason: obstacle.reason, isLasting },
      isRestricted: !isTrusted(context, nodeId),
      hasCompanion: shared.has(name),
      hasBadPath: paths.isCut(record.primary, name),
      primaries: volumesServedBy(cache, name).length,
      volumes: cache.idsOn(name).filter((other) => other !== id).length,
    };
  });
  return new Map(members.map((member) => [member.name, member]));
}
