/** Whether services run on one machine, as all do under Docker. */
import type { PodTemplateSpec } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import { membersOf, podOwnerOf, replicasOf, type Service } from "../project.ts";
import { needsHardware } from "../storage/nodes.ts";
import { claimOf } from "../storage/place.ts";
import type { Storage } from "../storage/storage.ts";

/** On the pods that only their affinity keeps on one machine. */
export const togetherLabel: string = "compose.revoada.dev/together";

export function ownersOf(context: Context, services: readonly Service[]): readonly Service[] {
  return [...new Set(services.map((service) => podOwnerOf(context, service)))];
}

/** Whether a claim or a setting decides where the pod runs. Any other pod can be on another machine after each update. */
export function isTied(context: Context, { besideData, nodes, mounts }: Storage, owner: Service): boolean {
  const hasClaim = mounts.some((mount) => podOwnerOf(context, mount.service) === owner && claimOf(mount) !== undefined);
  return hasClaim || besideData.has(owner) || nodes.has(owner);
}

/** Whether {@link gathered} can put the pod beside others. */
export function canGather(context: Context, storage: Storage, owner: Service): boolean {
  return !isTied(context, storage, owner) && replicasOf(owner) <= 1 && !membersOf(context, owner).some(needsHardware);
}

/** Whether the pods run on one machine, also after a failover, once those that {@link canGather} are {@link gathered}. */
export function areTogether(context: Context, storage: Storage, owners: readonly Service[]): boolean {
  const nodes = new Set(owners.map((owner) => storage.nodes.get(owner)));
  return (
    owners.length <= 1 ||
    (nodes.size === 1 && !nodes.has(undefined)) ||
    owners.every((owner) => storage.besideData.has(owner)) ||
    owners.every((owner) => canGather(context, storage, owner))
  );
}

/** The affinity is not required, or a pod that is left on a lost machine would keep all others from starting. */
export function gathered({ metadata, spec }: PodTemplateSpec): PodTemplateSpec {
  const matchLabels = { [togetherLabel]: "true" };
  const podAffinityTerm = { labelSelector: { matchLabels }, topologyKey: "kubernetes.io/hostname" };
  const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] };
  return {
    metadata: { ...metadata, labels: { ...metadata?.labels, ...matchLabels } },
    spec: { ...spec, affinity: { podAffinity } },
  };
}
