import type { ResourceRef } from "@revoada/fabric";
import {
  isPlaceholder,
  isReclaimable,
  localVolume,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  type StorageClass,
  storageClassRef,
} from "../contract/local-volume.ts";
import { isSame } from "../helpers/canonical.ts";
import { objectOf } from "../helpers/objects.ts";
import type { Event } from "../types/core.ts";
import type { PersistentVolumeClaim } from "../types/volume.ts";
import { floatingAddressRule } from "./address-rule.ts";
import { gatewayRule, nodeRule } from "./node-rules.ts";
import { podRule } from "./pod-rules.ts";
import type { ObjectChange, RuleContext, Verdict } from "./scope.ts";
import { claimRule, csiNodeRule } from "./storage-rules.ts";

type Rule<Change = ObjectChange<never>> = (change: Change, context: RuleContext) => Verdict | Promise<Verdict>;

const rules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ["/Pod", podRule],
  ["/Event", eventRule],
  ["/Node", nodeRule],
  ["/PersistentVolume", volumeRule],
  ["/PersistentVolumeClaim", claimRule],
  ["storage.k8s.io/CSINode", csiNodeRule],
  ["addresses.revoada.dev/FloatingAddress", floatingAddressRule],
  ["networking.k8s.io/IPAddress", gatewayRule],
]);

/** The rule for the kind of an object; undefined if nodes write no such objects. */
export function ruleFor({ group = "", kind, namespace }: ResourceRef): Rule<ObjectChange> | undefined {
  if (namespace !== undefined && !["Pod", "Event", "PersistentVolumeClaim"].includes(kind)) return undefined;
  return rules.get(`${group}/${kind}`) as ReturnType<typeof ruleFor>;
}

function eventRule({ before, after }: ObjectChange<Event>, { node }: RuleContext): Verdict {
  if (after === undefined) return "events expire by themselves";
  if ([before ?? after, after].some(({ source }) => source?.host !== node.name)) return "it is another node's event";
  const { name, namespace, creationTimestamp } = after.metadata;
  if (!isSame(after.metadata, before?.metadata ?? { name, namespace, creationTimestamp }))
    return "a node sets no metadata of an event";
  return undefined;
}

/** A node publishes the directory of a claim that the scheduler placed on it, and deletes the volume once it is released. */
async function volumeRule(
  { before, after }: ObjectChange<PersistentVolume>,
  { node, objects }: RuleContext,
): Promise<Verdict> {
  if (after === undefined)
    return before !== undefined && isReclaimable(before) && nodeOfVolume(before) === node.name
      ? undefined
      : "it is not a released volume of this node";
  const { name, namespace } = after.spec?.claimRef ?? {};
  const isNew = before === undefined || (isPlaceholder(before) && nodeOfVolume(before) === node.name);
  if (!isNew || name === undefined || namespace === undefined) return "a node changes no volume";
  const stored = await objects.get({ kind: "PersistentVolumeClaim", namespace, name });
  const claim = stored && objectOf<PersistentVolumeClaim>(stored);
  if (claim === undefined || nodeOfClaim(claim) !== node.name) return "its claim was not placed on this node";
  const storageClass = await objects.get(storageClassRef(claim));
  const path = pathOfVolume(after) ?? "";
  const wanted = localVolume(claim, storageClass && objectOf<StorageClass>(storageClass), { node: node.name, path });
  const { uid, creationTimestamp } = after.metadata;
  // The path outlives the node: a machine that takes its name over mounts it.
  const isOwnPath = path.endsWith(`_${claim.metadata.uid}`);
  return isOwnPath && isSame(after, { ...wanted, metadata: { ...wanted.metadata, uid, creationTimestamp } })
    ? undefined
    : "it is not the local volume of its claim";
}
