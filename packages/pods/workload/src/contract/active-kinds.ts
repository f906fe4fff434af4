import type { ResourceRef, ResourceSelector } from "@revoada/fabric";
import { volumeHoldKind } from "./volume-hold.ts";

const activeGroups: ReadonlySet<string> = new Set([
  "addresses.revoada.dev",
  "admissionregistration.k8s.io",
  "apps",
  "batch",
  "discovery.k8s.io",
  "images.revoada.dev",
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
