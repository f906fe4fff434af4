/** Describes the members of the cluster as places for one volume. */
import { claimsOf, isTrusted } from "@revoada/pod-host/volumes";
import { nodeOfClaim, type StorageClass, storageClassRef } from "@revoada/workload/conventions";
import { controllerOf, type Node, type PersistentVolume, type Pod } from "@revoada/workload/objects";
import { isInTopology, whyNotOn } from "@revoada/workload/unstable/volumes";
import type { Member } from "../core/situation.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import type { ControllerContext } from "./context.ts";

/** A reboot must not cause a full copy of every volume. */
const lostAfterMs = 120_000;

/** The other standby volumes of these pods that would pass to their replacements. */
export function companionsOf(cache: ClusterCache, pods: readonly Pod[], id: string): readonly string[] {
  const lasting = pods.flatMap(claimsOf).filter((name) => {
    const claim = cache.claim(name)?.object;
    return claim !== undefined && controllerOf(claim)?.kind !== "Pod";
  });
  return [...new Set(lasting.flatMap((name) => cache.idOfClaim(name) ?? []))].filter((other) => other !== id);
}

/** Without what passes by itself. A cordon counts only while a pod finds no node. */
function steady(node: Node, pods: readonly Pod[]): Node {
  const { taints = [], unschedulable = false } = node.spec ?? {};
  const lasting = taints.filter(({ key }) => !key.startsWith("node.kubernetes.io/"));
  const isCordoned = unschedulable && pods.some(({ spec }) => !spec.nodeName);
  return { ...node, spec: { ...node.spec, taints: lasting, unschedulable: isCordoned } };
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
  const cluster = { nodes: [steady(node, pods)], others: [], index: cache };
  return pods.every((pod) => whyNotOn(name, [alone(pod)], cluster) === undefined);
}

export function isEligible(node: Node | undefined, storageClass: StorageClass | undefined): boolean {
  return node !== undefined && Boolean(node.status?.runtimeHandlers?.length) && isInTopology(storageClass, node);
}

export function membersFor(
  context: ControllerContext,
  id: string,
  volume: PersistentVolume,
  pods: readonly Pod[],
  shared: ReadonlySet<string>,
): ReadonlyMap<string, Member> {
  const { cache } = context;
  const storageClass = cache.get<StorageClass>(storageClassRef(volume))?.object;
  const members = context.nodes.list().map(({ id: nodeId, name, isAlive }): Member => {
    const node = cache.get<Node>({ kind: "Node", name })?.object;
    const absence = context.awayMs(name) < lostAfterMs ? "away" : "lost";
    return {
      name,
      zone: node?.metadata.labels?.["topology.kubernetes.io/zone"] ?? "",
      standing: isAlive ? "alive" : absence,
      isEligible: isEligible(node, storageClass),
      fitsPods: node !== undefined && fits(cache, node, pods),
      isRestricted: !isTrusted(context, nodeId),
      hasCompanion: shared.has(name),
      load: cache.idsOn(name).filter((other) => other !== id).length,
    };
  });
  return new Map(members.map((member) => [member.name, member]));
}
