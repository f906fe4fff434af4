import type { NodeId } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { nameKey } from "@revoada/formation/internal";
import { type CoreContext, requireUnlimited, resolveNode } from "@revoada/host/internal/service";
import { isMirrorPod } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  isPodActive,
  patienceKey,
  type VolumeAttachment,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { RemovalQuestion } from "../methods.ts";
import { quorumRemedy } from "../overview/quorum-remedy.ts";
import { requireSilence } from "./gone.ts";
import { copiedClaims, lostVolumes } from "./lost-volumes.ts";
import type { RemovalPlan, RemovalTarget } from "./reports.ts";
import { attachmentKind, attachmentsOf, grantedIdsOf, listAll, type Stored, storedOn } from "./stored.ts";

/** Also finds a former member, because what it held can outlast its removal. */
async function resolveTarget({ nodes }: CoreContext, stored: Stored, given: string): Promise<RemovalTarget> {
  const members = nodes.list();
  const formation = nodes.formation();
  const ids = [...formation.nodes.keys(), ...formation.tombstones];
  const attachments = await listAll<VolumeAttachment>(stored, attachmentKind);
  const gossipedName = (id: NodeId): string | undefined => nodes.membership().members.get(id)?.keys.get(nameKey);
  const isFree = (name: string | undefined): boolean => members.every((one) => one.name !== name);
  if (isFree(given)) {
    const id = ids.find((one) => gossipedName(one) === given && members.every((member) => member.id !== one));
    const isKnown =
      id !== undefined ||
      attachments.some(({ spec }) => spec.nodeName === given) ||
      (await stored.catalog.get(privateKey(workloadKeys, patienceKey(given)))) !== undefined ||
      (await lostVolumes(stored, given)).length > 0;
    if (isKnown) return { id, name: given };
  }
  const id = resolveNode(given, new Set([...ids, ...attachments.flatMap(grantedIdsOf)]), members);
  const former = gossipedName(id);
  return { id, name: members.find((one) => one.id === id)?.name ?? (isFree(former) ? former : undefined) };
}

/** Changes nothing, and needs no quorum. */
export async function planRemoval(context: CoreContext, { node, gone }: RemovalQuestion): Promise<RemovalPlan> {
  requireUnlimited(context.cluster, "remove nodes");
  const stored = storedOn(context, { consistency: "stale" });
  const target = await resolveTarget(context, stored, node);
  if (gone === true) await requireSilence(context, target);
  const { id, name } = target;
  const pods = name === undefined ? [] : await listAll<Pod>(stored, { group: "", kind: "Pod" });
  return {
    ...target,
    isAlive: context.nodes.list().some((one) => one.id === id && one.isAlive),
    volumes: name === undefined ? [] : await lostVolumes(stored, name),
    copied: name === undefined ? undefined : await copiedClaims(stored, name),
    attached: (await attachmentsOf(stored, target)).flatMap(({ spec }) => spec.source.persistentVolumeName ?? []),
    barePods: pods
      .filter((pod) => pod.spec.nodeName === name && isPodActive(pod) && !controllerOf(pod) && !isMirrorPod(pod))
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
    noQuorum: quorumRemedy(context),
  };
}
