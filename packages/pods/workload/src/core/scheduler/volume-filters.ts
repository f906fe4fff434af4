/** Whether a node can have the volumes of a pod. */
import { uniqueVolumeName } from "../../contract/external-volume.ts";
import { askedPointOf } from "../../contract/history-viewer.ts";
import { nodeOfClaim, nodeOfVolume, storageClassRef } from "../../contract/local-volume.ts";
import { nodesOfStandby, primaryOf, standbyProvisioner } from "../../contract/standby-volume.ts";
import { refOf } from "../../helpers/objects.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { CsiNode, CsiStorageCapacity, PersistentVolume, StorageClass } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { attachmentsByNode, csiNodesByDriver } from "../engine/lookups.ts";
import { claimRefsOf } from "../engine/pod-claims.ts";
import { driverNamed, externalUsesOf, storageGroup, type StorageView } from "../storage/external-uses.ts";
import { hasStaleMount } from "../storage/fencing.ts";
import { volumeFor } from "../storage/matching.ts";
import { attemptsOf, externalClassOf, selectedNodeOf } from "../storage/provisioning.ts";
import { matchesNode } from "./affinity.ts";
import { candidatesFor, whyNotProvisioned } from "./volumes.ts";

export const wrongAffinity = "node(s) didn't match PersistentVolume's node affinity";
const wrongTopology = "node(s) didn't match the StorageClass's allowedTopologies";
const noVolumes = "node(s) didn't find available persistent volumes to bind";

/** What the claims that wait for their pod get on one node. */
export interface VolumeChoice {
  readonly existing: ReadonlyMap<PersistentVolumeClaim, PersistentVolume>;
  readonly provisioned: ReadonlyMap<PersistentVolumeClaim, StorageClass>;
}

export function isReachableFrom(volume: PersistentVolume, node: Node): boolean {
  const home = uniqueVolumeName(volume) === undefined ? nodeOfVolume(volume) : undefined;
  if (home !== undefined) return home === node.metadata.name;
  return volume.spec?.nodeAffinity?.required?.nodeSelectorTerms?.some((term) => matchesNode(node, term)) ?? true;
}

function hasCapacity(view: StorageView, claim: PersistentVolumeClaim, storageClass: StorageClass, node: Node): boolean {
  if (driverNamed(view, storageClass.provisioner ?? "")?.spec?.storageCapacity !== true) return true;
  const bytes = parseQuantity(claim.spec?.resources?.requests?.["storage"]) ?? 0;
  return view.index
    .ofKind<CsiStorageCapacity>("CSIStorageCapacity", storageGroup)
    .some(
      ({ object }) =>
        object.storageClassName === storageClass.metadata.name &&
        (parseQuantity(object.maximumVolumeSize ?? object.capacity) ?? -1) >= bytes &&
        matchesLabels(object.nodeTopology, node.metadata.labels),
    );
}

/** True if a node meets the `allowedTopologies` of a class. */
export function isInTopology(storageClass: StorageClass | undefined, { metadata: { labels = {} } }: Node): boolean {
  const terms = storageClass?.allowedTopologies ?? [];
  if (terms.length === 0) return true;
  return terms.some(
    ({ matchLabelExpressions: all = [] }) =>
      all.length > 0 && all.every(({ key, values }) => values.some((value) => value === labels[key])),
  );
}

/** Why a claim gets no new directory on a node. */
function whyNotLocal(view: StorageView, claim: PersistentVolumeClaim, node: Node): string | undefined {
  // It has its node, whose agent has not published the volume yet.
  if (claim.status?.phase === "Bound" && nodeOfClaim(claim) !== undefined) return undefined;
  if (whyNotProvisioned(view, claim) !== undefined) return noVolumes;
  return isInTopology(view.index.usable(storageClassRef(claim)), node) ? undefined : wrongTopology;
}

function whyNotProvisionable(
  view: StorageView,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  node: Node,
): string | undefined {
  const { name } = node.metadata;
  const selected = selectedNodeOf(claim);
  if (selected !== undefined) return selected === name ? undefined : "node(s) were not selected for the new volume";
  if (attemptsOf(claim).nodes.includes(name)) return "node(s) were refused by the provisioner";
  if (!isInTopology(storageClass, node)) return wrongTopology;
  return hasCapacity(view, claim, storageClass, node) ? undefined : "node(s) did not have enough free storage";
}

/** Chooses an existing volume, or else a provisioner, for each unbound claim. Returns a reason if the node has neither, or cannot reach a bound volume. */
export function chooseVolumes(
  view: StorageView,
  claims: readonly PersistentVolumeClaim[],
  node: Node,
): VolumeChoice | string {
  const existing = new Map<PersistentVolumeClaim, PersistentVolume>();
  const provisioned = new Map<PersistentVolumeClaim, StorageClass>();
  for (const claim of new Set(claims)) {
    const bound = volumeFor(view, claim);
    if (bound !== undefined) {
      if (!isReachableFrom(bound, node)) return wrongAffinity;
      continue;
    }
    const taken = new Set(existing.values());
    const volume = candidatesFor(view, claim).find((one) => isReachableFrom(one, node) && !taken.has(one));
    if (volume !== undefined) {
      existing.set(claim, volume);
      continue;
    }
    const external = externalClassOf(view, claim);
    const refusal = external ? whyNotProvisionable(view, claim, external, node) : whyNotLocal(view, claim, node);
    if (refusal !== undefined) return refusal;
    if (external !== undefined) provisioned.set(claim, external);
  }
  return { existing, provisioned };
}

/** Counts the claims that would start empty on a node, although a volume elsewhere fits them. */
export function missedVolumes(view: StorageView, claims: readonly PersistentVolumeClaim[]): (node: Node) => number {
  const offers = claims.map((claim) => candidatesFor(view, claim)).filter((volumes) => volumes.length > 0);
  return (node) => offers.filter((volumes) => !volumes.some((volume) => isReachableFrom(volume, node))).length;
}

/** Is 0 for the node that the standby volumes of a pod prefer, so that a restart does not move them. */
export function standbyRank(view: StorageView, pod: Pod): (node: string) => number {
  const orders = externalUsesOf(view, pod).map(({ volume }) => nodesOfStandby(volume));
  return (node) => orders.reduce((sum, nodes) => sum + Math.max(0, nodes.indexOf(node)), 0);
}

/** For a pod that gets a new standby volume: counts the primaries on a node, with those that are being made. They would all fail over at once. */
export function standbyCrowding(view: StorageView, claims: readonly PersistentVolumeClaim[]): (node: string) => number {
  const isNew = (claim: PersistentVolumeClaim): boolean =>
    externalClassOf(view, claim)?.provisioner === standbyProvisioner;
  if (!claims.some(isNew)) return () => 0;
  const homeOf = (claim: PersistentVolumeClaim): string | undefined => {
    if (isNew(claim)) return selectedNodeOf(claim);
    const volume = view.index.usable<PersistentVolume>({
      kind: "PersistentVolume",
      name: claim.spec?.volumeName ?? "",
    });
    return volume && primaryOf(volume);
  };
  const all = view.index.ofKind<PersistentVolumeClaim>("PersistentVolumeClaim");
  const byNode = Map.groupBy(all, ({ object }) => homeOf(object));
  return (node) => byNode.get(node)?.length ?? 0;
}

/** A node and the pods that were placed on it. */
interface Host {
  readonly node: Node;
  readonly pods: readonly Pod[];
}

/** A volume that counts against a driver's limit: the name of a PersistentVolume, or the claim of a future one. */
interface Slot {
  readonly driver: string;
  readonly id: unknown;
}

function slotsOf(volumes: readonly PersistentVolume[]): readonly Slot[] {
  return volumes.flatMap(({ spec, metadata }) => (spec?.csi ? [{ driver: spec.csi.driver, id: metadata.name }] : []));
}

/** Includes volumes that are still being created or detached. */
function takenSlots(view: StorageView, { node, pods }: Host): readonly Slot[] {
  const attached = view.index
    .find(attachmentsByNode, node.metadata.name)
    .map(({ object: { spec } }) => ({ driver: spec.attacher, id: spec.source.persistentVolumeName }));
  const future = pods.flatMap(claimRefsOf).flatMap((ref) => {
    const claim = view.index.usable<PersistentVolumeClaim>(ref);
    const driver = claim && externalClassOf(view, claim)?.provisioner;
    return driver === undefined ? [] : [{ driver, id: claim }];
  });
  return [
    ...attached,
    ...future,
    ...slotsOf(pods.flatMap((pod) => externalUsesOf(view, pod)).map(({ volume }) => volume)),
  ];
}

function driverRefusal(view: StorageView, pod: Pod, wanted: readonly Slot[], host: Host): string | undefined {
  const inline = (pod.spec.volumes ?? []).flatMap(({ csi }) => csi?.driver ?? []);
  for (const name of new Set([...inline, ...wanted.map(({ driver }) => driver)])) {
    const csiNode = view.index.usable<CsiNode>({ ...refOf(host.node), group: storageGroup, kind: "CSINode" });
    const driver = csiNode?.spec?.drivers?.find((one) => one.name === name);
    if (driver === undefined) return `node(s) didn't have the CSI driver "${name}"`;
    const limit = driver.allocatable?.count;
    if (limit === undefined) continue;
    const count = (slots: readonly Slot[]): number =>
      new Set(slots.filter((slot) => slot.driver === name).map(({ id }) => id)).size;
    const taken = takenSlots(view, host);
    if (count([...taken, ...wanted]) > Math.max(limit, count(taken))) return "node(s) exceed max volume count";
  }
  return undefined;
}

/** Why a node cannot have the external or unbound volumes of a pod with these claims; undefined if it can. */
export function volumeRefusal(
  view: StorageView,
  pod: Pod,
  claims: readonly PersistentVolumeClaim[],
  host: Host,
): string | undefined {
  const { node } = host;
  const uses = externalUsesOf(view, pod);
  if (uses.some((use) => hasStaleMount(view, use, node)))
    return "node(s) had not cleaned up a former mount of the volume";
  const isElsewhere = uses.some(({ volume }) => (primaryOf(volume) ?? node.metadata.name) !== node.metadata.name);
  if (askedPointOf(pod) !== undefined && isElsewhere) return "node(s) were not the primary, which shows the history";
  const choice = chooseVolumes(view, claims, node);
  if (typeof choice === "string") return choice;
  // Not every external provisioner is a CSI driver.
  const future = [...choice.provisioned]
    .map(([claim, { provisioner = "" }]) => ({ driver: provisioner, id: claim }))
    .filter(({ driver }) => driverNamed(view, driver) ?? view.index.find(csiNodesByDriver, driver).length > 0);
  const present = slotsOf([...uses.map(({ volume }) => volume), ...choice.existing.values()]);
  return driverRefusal(view, pod, [...present, ...future], host);
}
