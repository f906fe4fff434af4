import type { CatalogObject, ResourceRef, ResourceSelector } from "@revoada/fabric";
import { volumeHoldKind } from "../../contract/volume-hold.ts";
import type { ObjectMeta } from "../../types/meta.ts";
import { rootCertificates } from "../controllers/namespace.ts";

const activeGroups: ReadonlySet<string> = new Set([
  "addresses.revoada.dev",
  "admissionregistration.k8s.io",
  "apps",
  "batch",
  "discovery.k8s.io",
  "networking.k8s.io",
  "node.k8s.io",
  "policy",
  "scheduling.k8s.io",
  "storage.k8s.io",
  volumeHoldKind.group,
]);

const activeCoreKinds: ReadonlySet<string> = new Set([
  "Endpoints",
  "Event",
  "LimitRange",
  "Namespace",
  "Node",
  "PersistentVolume",
  "PersistentVolumeClaim",
  "Pod",
  "RangeAllocation",
  "ReplicationController",
  "ResourceQuota",
  "Service",
  "ServiceAccount",
]);

/** The kinds that controllers read. */
export const activeSelectors: readonly ResourceSelector[] = [
  ...[...activeCoreKinds].map((kind) => ({ group: "", kind })),
  ...[...activeGroups].map((group) => ({ group })),
];

/** True if one of {@link activeSelectors} matches. */
export function isActiveKind({ group, kind }: ResourceRef): boolean {
  return group === undefined ? activeCoreKinds.has(kind) : activeGroups.has(group);
}

/** True for kinds that no controller reads, such as ConfigMaps and custom resources. */
export function isPassiveKind(ref: ResourceRef): boolean {
  return !isActiveKind(ref) && !(ref.group === undefined && ref.kind === "ConfigMap" && ref.name === rootCertificates);
}

/** True if not even the garbage collector needs the object. Such objects stay out of the index, so that its memory does not grow with plain data. */
export function isPassive(object: CatalogObject): boolean {
  // A hold from a snapshot has no lease, and would never end.
  if (object.ref.group === volumeHoldKind.group && object.lease === undefined) return true;
  if (!isPassiveKind(object.ref)) return false;
  if (object.mayHaveField?.("ownerReferences") === false && !object.mayHaveField("deletionTimestamp")) return true;
  try {
    const metadata = object.value["metadata"] as Partial<ObjectMeta> | undefined;
    return metadata?.ownerReferences === undefined && metadata?.deletionTimestamp === undefined;
  } catch {
    return true;
  }
}
