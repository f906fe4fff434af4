/** Where a group could go, and what it has to wait for. */
import { whyNotOn } from "@revoada/workload/internal/agent";
import { judgeEviction } from "@revoada/workload/internal/controller";
import {
  type Deployment,
  isSingletonPod,
  machinePathsOf,
  type MissingImage,
  missingImages,
  type Node,
  nodeOfClaim,
  type PodDisruptionBudget,
  type ReplicaSet,
  resolveIntOrPercent,
  takesImageRequests,
} from "@revoada/workload/internal/objects";
import { isPodReady, matchesLabels, type Pod } from "@revoada/workload/objects";
import type { ClusterObjects } from "./cluster-objects.ts";
import { type Group, isPerNode, isTask } from "./groups.ts";

/** Why a group can run on no other node, whichever there are. */
export function whyTied(state: ClusterObjects, { pods, claims, volumes }: Group): string | undefined {
  const local = claims.find((claim) => nodeOfClaim(claim) !== undefined);
  if (local !== undefined) return `its volume ${local.metadata.name} is local`;
  const uncopied = volumes.find(({ standbys }) => standbys.every(({ snapshot }) => snapshot === undefined));
  if (uncopied !== undefined) return `its volume ${uncopied.claim.name} has no copy`;
  for (const pod of pods) {
    const [used] = machinePathsOf(pod.spec);
    if (used !== undefined) return `it uses ${used.path} of the machine`;
    if (state.ownerOf<ReplicaSet>(pod)?.spec?.template?.spec.nodeName) return "its template names the node";
    if (isPerNode(state, pod)) return `it shares a volume with pod ${pod.metadata.name}`;
  }
  return undefined;
}

/** The pod that keeps a group's volume busy with work that a move would undo. */
export function taskOf(state: ClusterObjects, { pods }: Group): Pod | undefined {
  return pods.find((pod) => isTask(state, pod));
}

/** The nodes that have copies of the group's volumes, and on which its pods fit. */
export function targetsOf(state: ClusterObjects, { node: source, pods, volumes }: Group): readonly Node[] {
  const nodes = state.liveNodes();
  const uids = new Set(pods.map(({ metadata }) => metadata.uid));
  const others = state.activePods().filter(({ metadata }) => !uids.has(metadata.uid));
  return nodes.filter(({ metadata: { name } }) => {
    const hasCopies = volumes.every(({ standbys }) => standbys.some((one) => one.node === name && one.snapshot));
    return name !== source && hasCopies && whyNotOn(name, pods, { nodes, others, index: state.index }) === undefined;
  });
}

/** An image that the node cannot get, or else one that it is still pulling. The controllers have asked it for spare copies. */
export function lackedImage(state: ClusterObjects, { node, pods }: Group, target: Node): MissingImage | undefined {
  if (!takesImageRequests(target)) return undefined;
  const missing = pods.filter(isPodReady).flatMap((pod) => missingImages(pod, target, state.node(node)));
  return (
    missing.find(({ source, hasOtherBuild }) => source === "none" && hasOtherBuild !== true) ??
    missing.find(({ cause }) => cause === undefined)
  );
}

/** The group's only pod, if its replacement may run beside it. */
export function overlappingPod(state: ClusterObjects, { pods, claims }: Group): Pod | undefined {
  const [pod] = pods;
  if (pod === undefined || pods.length > 1 || claims.length > 0) return undefined;
  const owner = state.ownerOf<ReplicaSet>(pod);
  if (!["ReplicaSet", "ReplicationController"].includes(owner?.kind ?? "")) return undefined;
  const { type, rollingUpdate } = state.ownerOf<Deployment>(owner)?.spec?.strategy ?? {};
  const maxSurge = type === "Recreate" ? 0 : (rollingUpdate?.maxSurge ?? 1);
  return isPodReady(pod) && !isSingletonPod(pod) && resolveIntOrPercent(maxSurge, 1, "up") !== 0 ? pod : undefined;
}

/** The name of a PodDisruptionBudget that does not allow these pods to stop together. */
export function refusingBudget(state: ClusterObjects, pods: readonly Pod[], wallMs: number): string | undefined {
  for (const stored of state.all<PodDisruptionBudget>("PodDisruptionBudget")) {
    const { namespace, name } = stored.metadata;
    let budget = stored;
    for (const pod of pods.filter(isPodReady)) {
      if (pod.metadata.namespace !== namespace || !matchesLabels(budget.spec?.selector, pod.metadata.labels)) continue;
      const verdict = judgeEviction(budget, pod, wallMs);
      if (!verdict.isGranted) return `${namespace}/${name}`;
      budget = verdict.budget;
    }
  }
  return undefined;
}
