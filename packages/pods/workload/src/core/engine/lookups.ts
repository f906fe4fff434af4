/** The secondary indexes of single kinds. They let a controller find related objects without reading the whole kind. */
import { attachedVolumeAnnotation, uniqueVolumeName, volumesOfNode } from "../../contract/external-volume.ts";
import { handoverKind, type ImageHandover } from "../../contract/image-pins.ts";
import { imagesPulledCondition, takesImageRequests } from "../../contract/image-requests.ts";
import { isSingletonPod } from "../../contract/pod-marks.ts";
import type { Deployment } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { EndpointSlice, Service } from "../../types/service.ts";
import type { CsiNode, PersistentVolume, VolumeAttachment } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { hasIngress, ingressOf, isLoadBalancer, isWaiting, portsOf } from "../controllers/load-balancer.ts";
import { isExposed } from "../controllers/used-ports.ts";
import { claimRefsOf } from "./pod-claims.ts";

/** The label by which slices are found. */
export const serviceLabel = "kubernetes.io/service-name";

/** Reserves a cluster IP. The Kubernetes API writes the same objects, so the two never assign one address twice. */
export interface IpAddress extends KubernetesObject {
  readonly spec?: { readonly parentRef?: Readonly<Record<string, string>> };
}

export interface Lookup<Type extends KubernetesObject> {
  readonly id: number;
  /** A lookup for a subset, such as all load balancers, gives its members the empty key. */
  keysOf(object: Type): readonly string[];
}

const byKind = new Map<string, readonly Lookup<KubernetesObject>[]>();
let count = 0;

function lookup<Type extends KubernetesObject>(kind: string, keysOf: Lookup<Type>["keysOf"]): Lookup<Type> {
  const defined = { id: count++, keysOf };
  byKind.set(kind, [...(byKind.get(kind) ?? []), defined]);
  return defined;
}

function subset<Type extends KubernetesObject>(kind: string, includes: (object: Type) => boolean): Lookup<Type> {
  return lookup<Type>(kind, (object) => (includes(object) ? [""] : []));
}

/** The key of a namespaced object in a lookup. */
export function nameKey(namespace: string | undefined, name: string | undefined): string {
  return `${namespace ?? ""}/${name ?? ""}`;
}

/** The keys of an object in all lookups of its kind, each after the lookup's id. */
export function lookupKeys(kind: string, object: KubernetesObject): readonly string[] {
  const keys: string[] = [];
  for (const one of byKind.get(kind) ?? []) {
    try {
      for (const key of one.keysOf(object)) keys.push(`${one.id} ${key}`);
    } catch {
      // `revoada apply` stores any value in these fields. One of the wrong type refers to nothing.
    }
  }
  return keys;
}

export const podsByNode: Lookup<Pod> = lookup("/Pod", ({ spec }) => [spec.nodeName ?? ""]);

export const podsByClaim: Lookup<Pod> = lookup("/Pod", (pod) =>
  claimRefsOf(pod).map(({ namespace, name }) => nameKey(namespace, name)),
);

/** True for an unbound pod for which the scheduler has not recorded a refusal. */
export function isUntried({ spec, status }: Pod): boolean {
  if ((spec.nodeName ?? "") !== "") return false;
  const conditions: readonly ({ readonly type?: unknown } | null)[] = Array.isArray(status?.conditions)
    ? status.conditions
    : [];
  return !conditions.some((one) => one?.type === "PodScheduled");
}

export const untriedPods: Lookup<Pod> = subset("/Pod", isUntried);

export const slicesByService: Lookup<EndpointSlice> = lookup("discovery.k8s.io/EndpointSlice", ({ metadata }) => [
  nameKey(metadata.namespace, metadata.labels?.[serviceLabel]),
]);

export const addressesByService: Lookup<IpAddress> = lookup("networking.k8s.io/IPAddress", ({ spec }) => {
  const { resource, namespace, name } = spec?.parentRef ?? {};
  return resource === "services" ? [nameKey(namespace, name)] : [];
});

export const servicesByNodePort: Lookup<Service> = lookup("/Service", ({ spec }) =>
  (spec?.ports ?? []).flatMap(({ nodePort }) => (nodePort === undefined ? [] : String(nodePort))),
);

export const loadBalancers: Lookup<Service> = subset("/Service", isLoadBalancer);

export const exposedServices: Lookup<Service> = subset("/Service", isExposed);

export const conflictingLoadBalancers: Lookup<Service> = subset("/Service", isWaiting);

/** The load balancers that have addresses, by each of their ports. */
export const loadBalancersByPort: Lookup<Service> = lookup("/Service", (service) =>
  isLoadBalancer(service) && hasIngress(service) ? portsOf(service) : [],
);

export const loadBalancersByAddress: Lookup<Service> = lookup("/Service", (service) =>
  isLoadBalancer(service) ? ingressOf(service).slice(0, 1) : [],
);

/** Volumes without a claim have the empty key. */
export const volumesByClaim: Lookup<PersistentVolume> = lookup("/PersistentVolume", ({ spec }) => [
  spec?.claimRef === undefined ? "" : nameKey(spec.claimRef.namespace ?? "default", spec.claimRef.name),
]);

/** Claims without a volume have the empty key. */
export const claimsByVolume: Lookup<PersistentVolumeClaim> = lookup("/PersistentVolumeClaim", ({ spec }) => [
  spec?.volumeName ?? "",
]);

export const podsWithClaimsByNode: Lookup<Pod> = lookup("/Pod", (pod) =>
  pod.spec.nodeName && claimRefsOf(pod).length > 0 ? [pod.spec.nodeName] : [],
);

export const volumesByUniqueName: Lookup<PersistentVolume> = lookup("/PersistentVolume", (volume) =>
  [uniqueVolumeName(volume) ?? []].flat(),
);

/** By the unique names of the volumes that they were granted or have in use. */
export const nodesByVolume: Lookup<Node> = lookup("/Node", volumesOfNode);

/** By the volume's unique name. */
export const attachmentsByVolume: Lookup<VolumeAttachment> = lookup("storage.k8s.io/VolumeAttachment", ({ metadata }) =>
  [metadata.annotations?.[attachedVolumeAnnotation] ?? []].flat(),
);

export const attachmentsByNode: Lookup<VolumeAttachment> = lookup("storage.k8s.io/VolumeAttachment", ({ spec }) => [
  spec.nodeName,
]);

export const csiNodesByDriver: Lookup<CsiNode> = lookup("storage.k8s.io/CSINode", ({ spec }) =>
  (spec?.drivers ?? []).map(({ name }) => name),
);

export const handoversByOwner: Lookup<ImageHandover> = lookup(
  `${handoverKind.group}/${handoverKind.kind}`,
  ({ spec }) => [spec?.owner ?? ""],
);

/** The Deployments whose update has asked nodes for images. */
export const pullingDeployments: Lookup<Deployment> = subset(
  "apps/Deployment",
  ({ status }) => status?.conditions?.some(({ type }) => type === imagesPulledCondition) === true,
);

/** The nodes that pull images when they are asked. */
export const containerNodes: Lookup<Node> = subset("/Node", takesImageRequests);

/** Unbound pods for which room is being made on a node. */
export const nominatedPods: Lookup<Pod> = subset(
  "/Pod",
  ({ spec, status }) => !spec.nodeName && Boolean(status?.nominatedNodeName),
);

/** The pods that may need something of the scheduler: a node, a singleton's claim or a volume. */
export const schedulablePods: Lookup<Pod> = subset(
  "/Pod",
  (pod) =>
    !pod.spec.nodeName || isSingletonPod(pod) || (pod.status?.phase === "Pending" && claimRefsOf(pod).length > 0),
);
