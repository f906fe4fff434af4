/** Which pods of a node move together. */
import type { VolumeRecord } from "@revoada/standby/internal";
import { claimRefsOf, isSingleWriter } from "@revoada/workload/internal/controller";
import {
  at,
  controllerOf,
  isViewer,
  mirrorAnnotation,
  nodeOfClaim,
  type PersistentVolumeClaim,
  textAt,
} from "@revoada/workload/internal/objects";
import { matchesLabels, type Pod } from "@revoada/workload/objects";
import { type ClusterObjects, nomadAllocations } from "./cluster-objects.ts";

const projectLabel = "compose.revoada.dev/project";

/** Pods that must be on one node: they share a volume, or ask for each other. */
export interface Group {
  readonly node: string;
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly VolumeRecord[];
}

/** What a visitor misses when it moves: the groups of a Compose project on one node, or else one group. */
export interface LocalApp {
  /** The same for as long as its pods are. */
  readonly key: string;
  /** For people. */
  readonly name: string;
  readonly node: string;
  readonly groups: readonly Group[];
}

function allocationOf(state: ClusterObjects, pod: Pod): unknown {
  const owner = controllerOf(pod);
  if (owner?.kind !== nomadAllocations.kind) return undefined;
  return at(state.informer.get({ ...nomadAllocations, name: owner.name })?.value, "record");
}

/** True for a pod that would start from the beginning on another node, or not at all. */
export function isTask(state: ClusterObjects, pod: Pod): boolean {
  const kind = controllerOf(pod)?.kind;
  return kind === undefined || kind === "Job" || textAt(allocationOf(state, pod), "JobType").endsWith("batch");
}

/** True for a pod of which each node has its own. */
export function isPerNode(state: ClusterObjects, pod: Pod): boolean {
  if (controllerOf(pod)?.kind === "DaemonSet" || pod.metadata.annotations?.[mirrorAnnotation] !== undefined)
    return true;
  return textAt(allocationOf(state, pod), "JobType") === "system";
}

/** The name of a pod's workload, as its owner knows it. */
export function programName(state: ClusterObjects, pod: Pod): string {
  const { namespace = "default", name, labels } = pod.metadata;
  const job = textAt(allocationOf(state, pod), "JobID");
  if (job !== "") return `job ${job}`;
  if (labels?.[projectLabel] !== undefined) return namespace;
  const owner = state.ownerOf(pod);
  const top = (owner && controllerOf(owner)) ?? controllerOf(pod) ?? { kind: "Pod", name };
  return `${top.kind} ${namespace}/${top.name}`;
}

/** The claims that only the pods of one node can have. An ephemeral one ends with its pod. */
function exclusiveClaims(state: ClusterObjects, pod: Pod): readonly PersistentVolumeClaim[] {
  return claimRefsOf(pod)
    .flatMap((ref) => state.get<PersistentVolumeClaim>(ref) ?? [])
    .filter((claim) => controllerOf(claim)?.kind !== "Pod")
    .filter((claim) => isSingleWriter(claim) || nodeOfClaim(claim) !== undefined);
}

function asksFor(pod: Pod, other: Pod): boolean {
  const { podAffinity } = pod.spec.affinity ?? {};
  const terms = [
    ...(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((one) => one.podAffinityTerm),
  ];
  return terms.some(
    ({ topologyKey, labelSelector }) =>
      topologyKey === "kubernetes.io/hostname" && matchesLabels(labelSelector, other.metadata.labels),
  );
}

function groupsOf(state: ClusterObjects, node: string, pods: readonly Pod[]): readonly Group[] {
  const claims = new Map(pods.map((pod) => [pod, new Set(exclusiveClaims(state, pod))]));
  const claimsOf = (pod: Pod): ReadonlySet<PersistentVolumeClaim> => claims.get(pod) ?? new Set();
  const areLinked = (one: Pod, other: Pod): boolean => {
    if (!claimsOf(one).isDisjointFrom(claimsOf(other))) return true;
    if (one.metadata.namespace !== other.metadata.namespace) return false;
    const mayFollow = [one, other].every((pod) => !isTask(state, pod) && !isPerNode(state, pod));
    return mayFollow && (asksFor(one, other) || asksFor(other, one));
  };
  let sets: (readonly Pod[])[] = [];
  for (const pod of pods) {
    const linked = sets.filter((set) => set.some((other) => areLinked(pod, other)));
    sets = [...sets.filter((set) => !linked.includes(set)), [...linked.flat(), pod]];
  }
  return sets.map((set) => {
    const own = [...new Set(set.flatMap((pod) => [...claimsOf(pod)]))];
    return { node, pods: set, claims: own, volumes: own.flatMap((claim) => state.volumeOf(claim) ?? []) };
  });
}

function keyOf({ pods: [first] }: Group): string {
  const { namespace, name, labels } = first?.metadata ?? {};
  return labels?.[projectLabel] === undefined ? `${namespace}/${name}` : `${namespace}`;
}

/** The apps of a node, in the order of their pods' names. Tasks and the pods that every node has count only where they share an app's volume. */
export function appsOn(state: ClusterObjects, node: string): readonly LocalApp[] {
  const pods = state
    .activePods()
    .filter((pod) => pod.spec.nodeName === node && !isViewer(pod))
    .toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const isServer = (pod: Pod): boolean => !isTask(state, pod) && !isPerNode(state, pod);
  // A task that ends must not change the key.
  const ordered = [...pods.filter(isServer), ...pods.filter((pod) => !isServer(pod))];
  const groups = groupsOf(state, node, ordered).filter((group) => group.pods.some(isServer));
  return Array.from(Map.groupBy(groups, keyOf), ([key, own]) => {
    const names = new Set(own.flatMap((group) => group.pods.filter(isServer)).map((pod) => programName(state, pod)));
    return { key, name: [...names].join(", "), node, groups: own };
  });
}
