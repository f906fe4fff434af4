/** Which nodes hold a volume, and whether it can be taken from one that does not answer. */
import { shortId } from "@revoada/fabric/internal";
import {
  fencingAnnotation,
  grantedAnnotation,
  isVolumeGranted,
  isVolumeInUse,
} from "../../contract/external-volume.ts";
import { machineIdsOf } from "../../contract/registered-node.ts";
import { ifGone } from "../../contract/remedies.ts";
import { standbyIdOf } from "../../contract/standby-volume.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolume, StorageClass, VolumeAttachment } from "../../types/storage.ts";
import { type ClusterView, taintOf } from "../engine/cluster-view.ts";
import { attachmentsByVolume, nodesByVolume } from "../engine/lookups.ts";
import {
  driverNamed,
  type ExternalUse,
  externalUsesOf,
  isSingleWriter,
  needsAttach,
  storageGroup,
  type StorageView,
} from "./external-uses.ts";

const outOfServiceTaint = "node.kubernetes.io/out-of-service";

/** True if an operator has stated that the node's machine is off. */
export function isOutOfService(view: ClusterView, node: string): boolean {
  return taintOf(view, node, outOfServiceTaint) !== undefined;
}

export function attachmentOn({ index }: StorageView, name: string, node: string): VolumeAttachment | undefined {
  return index.find(attachmentsByVolume, name).find(({ object }) => object.spec.nodeName === node)?.object;
}

/** True if the attachment was granted to another machine than the one that now has its node's name. */
export function isInherited({ index }: StorageView, { metadata, spec }: VolumeAttachment): boolean {
  const node = index.usable<Node>({ kind: "Node", name: spec.nodeName });
  const ids = metadata.annotations?.[grantedAnnotation]?.split(" ");
  return node?.spec?.providerID !== undefined && ids?.some((id) => machineIdsOf(node).includes(id)) === false;
}

/** True if the node got the volume and has not reported its unmount. The attachment remembers the grant of a Node that was deleted. */
export function mayBeMounted(view: StorageView, name: string, nodeName: string): boolean {
  const node = view.index.usable<Node>({ kind: "Node", name: nodeName });
  if (isVolumeGranted(node, name)) return isVolumeInUse(node, name);
  const { annotations, deletionTimestamp } = attachmentOn(view, name, nodeName)?.metadata ?? {};
  return annotations?.[grantedAnnotation] !== undefined && deletionTimestamp === undefined;
}

/** Why the settings do not promise that a detach revokes access; undefined if they do. */
function whyDetachIsNoFence(view: StorageView, volume: PersistentVolume): string | undefined {
  if (standbyIdOf(volume) !== undefined) return undefined;
  const { csi, storageClassName = "" } = volume.spec ?? {};
  if (csi === undefined) return "an NFS mount cannot be revoked";
  if (!needsAttach(view, volume)) return `the driver ${csi.driver} has no detach that could revoke its access`;
  // An invalid class counts too: a misspelt "none" must not give way to the driver's "detach".
  const ref = { group: storageGroup, kind: "StorageClass", name: storageClassName };
  const storageClass: StorageClass | undefined = view.index.get(ref)?.object;
  const ofClass = storageClass?.metadata.annotations?.[fencingAnnotation];
  const isForOtherDriver = ofClass === "detach" && storageClass?.provisioner !== csi.driver;
  const ofDriver = driverNamed(view, csi.driver)?.metadata.annotations?.[fencingAnnotation];
  const value = (isForOtherDriver ? undefined : ofClass) ?? ofDriver;
  if (value === "detach") return undefined;
  return value === undefined
    ? `no ${fencingAnnotation}=detach on its StorageClass or CSIDriver says that a detach revokes access`
    : `${fencingAnnotation} is ${JSON.stringify(value)}, not "detach"`;
}

/** Why a node could still write to a volume after a forced detach, and the remedy. Undefined if it could not. */
export function whyUnfenced(view: ClusterView, { metadata, spec }: VolumeAttachment): string | undefined {
  const { nodeName: node, source } = spec;
  if (isOutOfService(view, node) || metadata.deletionTimestamp !== undefined) return undefined;
  const name = source.persistentVolumeName ?? "";
  const volume = view.index.usable<PersistentVolume>({ kind: "PersistentVolume", name });
  if (volume !== undefined && standbyIdOf(volume) !== undefined) return undefined;
  // external-attacher sets no finalizer if the driver has no ControllerUnpublishVolume.
  const unconfirmed = metadata.finalizers?.length ? undefined : "no attacher would confirm a detach";
  const cause = volume === undefined ? "its object is missing" : (whyDetachIsNoFence(view, volume) ?? unconfirmed);
  if (cause === undefined) return undefined;
  return `it may still write to persistentvolume "${name}", and ${cause}. ${ifGone(node)}`;
}

/** Why a volume of this pod could not be taken from its node. */
export function whyVolumeStays(view: ClusterView, pod: Pod): string | undefined {
  const { nodeName = "" } = pod.spec;
  for (const { name, claim, isEphemeral } of externalUsesOf(view, pod)) {
    if (isEphemeral || !isSingleWriter(claim) || !mayBeMounted(view, name, nodeName)) continue;
    const attachment = attachmentOn(view, name, nodeName);
    const why = attachment && whyUnfenced(view, attachment);
    if (why !== undefined) return why;
  }
  return undefined;
}

/** The nodes that keep others from a single-writer volume. A mount without a grant counts if its node runs and was not fenced. */
export function holdersOf(view: ClusterView, { name, claim, volume }: ExternalUse): readonly string[] {
  if (!isSingleWriter(claim)) return [];
  // A node with a worker token could otherwise keep any volume from the others.
  const isHeard = (node: string): boolean =>
    view.sessions.has(node) && view.members.get(node)?.record?.limitedTo === undefined;
  const mayWrite = (node: Node): boolean =>
    isVolumeGranted(node, name) || (isHeard(node.metadata.name) && whyDetachIsNoFence(view, volume) !== undefined);
  const nodes = view.index.find(nodesByVolume, name).filter(({ object }) => mayWrite(object));
  const attached = view.index.find(attachmentsByVolume, name).map(({ object }) => object.spec.nodeName);
  return [...new Set([...attached, ...nodes.map(({ ref }) => ref.name)])];
}

/** True if a node still has a mount from before it lost the volume. A new attachment would let its dirty pages through. */
export function hasStaleMount(view: StorageView, { name, claim, volume }: ExternalUse, node: Node): boolean {
  const isStale = isVolumeInUse(node, name) && !isVolumeGranted(node, name);
  return isStale && (isSingleWriter(claim) || needsAttach(view, volume));
}

/** Describes what a pod waits for while another node holds its volume. */
export function describeHold(view: ClusterView, { name, volume }: ExternalUse, node: string): string {
  const attachment = attachmentOn(view, name, node);
  const subject = `persistentvolume "${volume.metadata.name}"`;
  if (attachment?.metadata.deletionTimestamp !== undefined) {
    const error = attachment.status?.detachError?.message;
    return `waiting for the attacher of ${attachment.spec.attacher} to detach ${subject} from node ${node}${error ? `: ${error}` : ""}`;
  }
  if (attachment !== undefined && isInherited(view, attachment)) {
    const former = attachment.metadata.annotations?.[grantedAnnotation]?.split(" ").at(-1) ?? "";
    return `the former node ${node} may still write to ${subject}. ${ifGone(shortId(former))}`;
  }
  const member = view.members.get(node);
  if (member?.isAlive === true) return `node ${node} uses ${subject}, which only one node may mount`;
  const why =
    (attachment && whyUnfenced(view, attachment)) ?? `it keeps ${subject} until its session and its pods have ended`;
  return `node ${node} ${member === undefined ? "is not a member" : "does not answer"}; ${why}`;
}
