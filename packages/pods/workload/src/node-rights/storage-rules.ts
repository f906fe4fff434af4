/** What a node writes for its CSI drivers. */
import { isSame } from "../helpers/canonical.ts";
import { objectOf } from "../helpers/objects.ts";
import type { CsiNode } from "../types/storage.ts";
import type { PersistentVolumeClaim } from "../types/volume.ts";
import type { ObjectChange, RuleContext, Verdict } from "./scope.ts";

const group = "storage.k8s.io";

export function csiNodeRule({ ref, before, after }: ObjectChange<CsiNode>, { node }: RuleContext): Verdict {
  if (ref.name !== node.name) return "it is another node's";
  if (after === undefined) return undefined;
  const { name, uid, creationTimestamp, ownerReferences = [] } = after.metadata;
  const isOwn = ownerReferences.every((owner) =>
    isSame(owner, { apiVersion: "v1", kind: "Node", name, uid: owner.uid }),
  );
  const wanted = { ...(before?.metadata ?? { name, uid, creationTimestamp }), ownerReferences };
  return isOwn && isSame(after.metadata, wanted)
    ? undefined
    : "a node sets no metadata of its CSINode but its Node as the owner";
}

function apartFromResize(claim: PersistentVolumeClaim): object {
  return { ...claim, status: { ...claim.status, capacity: null, conditions: null, allocatedResourceStatuses: null } };
}

/** A node reports that it has grown the file system of a claim. */
export async function claimRule(
  { ref, before, after }: ObjectChange<PersistentVolumeClaim>,
  { node, uses }: RuleContext,
): Promise<Verdict> {
  // First, so that the answer tells nothing about the content of another claim.
  if (!(await uses.isUsedOn(node.name, ref))) return "no pod that was bound to this node uses it";
  const isResize =
    before !== undefined && after !== undefined && isSame(apartFromResize(before), apartFromResize(after));
  return isResize ? undefined : "a node changes only the status of a resize";
}

/**
 * True for a label that one of the node's drivers reports. The node writes that list itself, so the key must also be one that no operator would
 * use to keep pods away: its prefix is the name of an installed CSIDriver, or has `csi` or `topology` as a part.
 */
export async function isTopologyLabel(key: string, { node, objects }: RuleContext): Promise<boolean> {
  const prefix = key.slice(0, Math.max(0, key.indexOf("/")));
  const stored = await objects.get({ group, kind: "CSINode", name: node.name });
  const drivers = (stored && objectOf<CsiNode>(stored).spec?.drivers) ?? [];
  const driver = drivers.find(({ topologyKeys }) => topologyKeys?.includes(key));
  if (driver === undefined || /^$|(^|\.)(kubernetes|k8s)\.io$/.test(prefix)) return false;
  if (/(^|\.)(csi|topology)(\.|$)/.test(prefix)) return true;
  return prefix === driver.name && (await objects.get({ group, kind: "CSIDriver", name: prefix })) !== undefined;
}
