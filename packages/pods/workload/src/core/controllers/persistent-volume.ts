import type { ResourceRef } from "@revoada/fabric";
import { uniqueVolumeName } from "../../contract/external-volume.ts";
import {
  isPlaceholder,
  isReclaimable,
  localClass,
  localStorageClass,
  nodeOfClaim,
  nodeOfVolume,
  type PersistentVolume,
  placeholderVolume,
  statedClassOf,
  storageClassRef,
} from "../../contract/local-volume.ts";
import { isStandbyReclaimable } from "../../contract/standby-volume.ts";
import { eventName, eventNamespace, type EventRecord } from "../../events/event-record.ts";
import { isSame } from "../../helpers/canonical.ts";
import { createdMs, refOf } from "../../helpers/objects.ts";
import { timestamp } from "../../helpers/time.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { attachmentsByVolume, claimsByVolume, nameKey, podsByClaim, volumesByClaim } from "../engine/lookups.ts";
import { type IndexChange, type Indexed, usable } from "../engine/object-index.ts";
import type { Controller, Task } from "../engine/tasks.ts";
import { schedulerName } from "../scheduler/preemption.ts";
import { bindVolume, whyNotIntended, whyNotProvisioned } from "../scheduler/volumes.ts";
import { isReservedFor, volumeFor, waitsForPod, whyMismatched } from "../storage/matching.ts";
import {
  awaitedProvisioner,
  defaultClassOf,
  externalClassOf,
  forProvisioner,
  missingDefaultClass,
  selectedNodeOf,
} from "../storage/provisioning.ts";
import { withoutFinalizer } from "./lifecycle.ts";
import { newIdentity, Plan } from "./plan.ts";

const component = "persistentvolume-controller";
/** Keeps a volume while it is bound or attached. */
const protection = "kubernetes.io/pv-protection";

/** Publishes the built-in class on first use, where no API server has done so. */
function publishLocalClass(claim: PersistentVolumeClaim, view: ClusterView, plan: Plan): void {
  const ref = storageClassRef(claim);
  if (statedClassOf(claim) !== localClass || view.index.get(ref) !== undefined) return;
  const storageClass = localStorageClass(defaultClassOf(view) === localClass);
  plan.put({ ...storageClass, metadata: { ...storageClass.metadata, ...newIdentity(plan.moment) } });
}

/** Creates the volume for which another scheduler waits, on the node that it has selected. */
function serveOtherScheduler(claim: PersistentVolumeClaim, view: ClusterView, plan: Plan): void {
  const node = nodeOfClaim(claim);
  const isAwaited = view.index
    .find(podsByClaim, nameKey(claim.metadata.namespace, claim.metadata.name))
    .some(({ object: { spec } }) => !spec.nodeName && (spec.schedulerName ?? schedulerName) !== schedulerName);
  if (node === undefined || !isAwaited) return;
  const volume = placeholderVolume(claim, view.index.usable(storageClassRef(claim)), node);
  if (view.index.get(refOf(volume)) === undefined)
    plan.put({ ...volume, metadata: { ...volume.metadata, ...newIdentity(plan.moment) } });
}

/** Says on the claim what it waits for. Once it has a pod, the scheduler says so there. */
function explainWait(claim: PersistentVolumeClaim, view: ClusterView, plan: Plan): void {
  const { namespace, name } = claim.metadata;
  const ref = storageClassRef(claim);
  // Once only: the claim is looked at whenever a volume or a class changes.
  const report = (type: EventRecord["type"], reason: string, message: string): void => {
    const record = { about: claim, type, reason, message, component };
    const stored = view.index.get({ kind: "Event", namespace: eventNamespace(claim), name: eventName(record) });
    if (stored === undefined) plan.event(record);
  };
  if (ref.name !== "" && ref.name !== localClass && view.index.get(ref) === undefined) {
    const message = `storageclass.storage.k8s.io "${ref.name}" not found`;
    report("Warning", "ProvisioningFailed", message);
  } else if (waitsForPod(view, claim) && view.index.find(podsByClaim, nameKey(namespace, name)).length === 0) {
    const message = "the claim is bound when a pod that uses it is scheduled";
    report("Normal", "WaitForFirstConsumer", message);
  }
}

/** Gives a claim without a volume its default class, and hands it to an external provisioner unless it waits for a pod. */
function request(claim: PersistentVolumeClaim, view: ClusterView, plan: Plan): void {
  const storageClassName = missingDefaultClass(view, claim);
  if (storageClassName !== undefined)
    return plan.put({ ...claim, spec: { ...claim.spec, storageClassName } } as PersistentVolumeClaim);
  if (whyNotIntended(view, claim) !== undefined) return;
  explainWait(claim, view, plan);
  if (whyNotProvisioned(view, claim) === undefined) return serveOtherScheduler(claim, view, plan);
  const storageClass = externalClassOf(view, claim);
  if (storageClass === undefined || (waitsForPod(view, claim) && selectedNodeOf(claim) === undefined)) return;
  const next = forProvisioner(claim, storageClass);
  if (isSame(next, claim)) return;
  plan.put(next);
  const message = `the claim ${awaitedProvisioner(storageClass)}`;
  plan.event({ about: claim, type: "Normal", reason: "ExternalProvisioning", message, component });
}

function bind(claim: PersistentVolumeClaim, view: ClusterView, plan: Plan): void {
  const { metadata, spec, status } = claim;
  if (metadata.uid === undefined) return;
  const volume = volumeFor(view, claim);
  publishLocalClass(claim, view, plan);
  if (volume !== undefined) bindVolume(claim, volume, plan);
  else if (status?.phase === "Bound" && spec?.volumeName) {
    plan.put({ ...claim, status: { ...status, phase: "Lost" } } as PersistentVolumeClaim);
    const message = `persistentvolume "${spec.volumeName}" is gone, invalid or bound to another claim`;
    plan.event({ about: claim, type: "Warning", reason: "ClaimLost", message, component });
  } else if (metadata.deletionTimestamp === undefined) request(claim, view, plan);
}

/** True for a CSI volume that was created while its claim was bound to another one. No pod has seen it. */
function isSurplus({ metadata, spec, status }: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const isProvisioned =
    spec?.csi !== undefined && metadata.annotations?.["pv.kubernetes.io/provisioned-by"] !== undefined;
  const isUnused = isProvisioned && status?.phase !== "Bound";
  return isUnused && claim.status?.phase === "Bound" && (claim.spec?.volumeName ?? metadata.name) !== metadata.name;
}

function phaseOf(volume: PersistentVolume, { index }: ClusterView): string {
  const { uid, name = "", namespace = "default" } = volume.spec?.claimRef ?? {};
  if (!uid) return "Available";
  const claim = index.get({ kind: "PersistentVolumeClaim", namespace, name });
  // A claim that cannot be read may still be this volume's, and releasing it deletes the data.
  if (claim?.ignored === "invalid") return "Bound";
  if (claim !== undefined && isReservedFor(volume, claim.object))
    return isSurplus(volume, claim.object) ? "Released" : "Bound";
  // `revoada delete` removes a claim despite its finalizers, and the data must not be deleted under a program.
  const replacedMs = (claim && createdMs(claim.object)) || Number.POSITIVE_INFINITY;
  const isUsed = index
    .find(podsByClaim, nameKey(namespace, name))
    .some(({ object }) => object.status?.phase === "Running" && createdMs(object) < replacedMs);
  return isUsed && volume.status?.phase === "Bound" ? "Bound" : "Released";
}

/** A new phase has its time, and the `message` if one is given. */
function inPhase(volume: PersistentVolume, phase: string, { moment }: Plan, message?: string): PersistentVolume {
  const { message: _, ...rest } = volume.status ?? {};
  const status = volume.status?.phase === "Failed" ? rest : volume.status;
  const transition = phase !== volume.status?.phase && { lastPhaseTransitionTime: timestamp(moment.wallMs) };
  return { ...volume, status: { ...status, phase, ...transition, ...(message !== undefined && { message }) } };
}

/** A node deletes the files of a volume as soon as it is released, so the deletion of the object is reviewed before that. */
function isKeptByAdmission(volume: PersistentVolume, plan: Plan): boolean {
  if (volume.status?.phase === "Released" || volume.metadata.deletionTimestamp !== undefined) return false;
  const obstacle = plan.obstacleTo({ object: volume, isGone: true });
  if (obstacle?.refusal === undefined) return obstacle !== undefined;
  const { refusal: message, isNew } = obstacle;
  const failed = inPhase(volume, "Failed", plan, message);
  if (!isSame(failed, volume)) plan.put(failed);
  if (isNew) plan.event({ about: volume, type: "Warning", reason: "VolumeFailedDelete", message, component });
  return true;
}

function updateVolume(volume: PersistentVolume, view: ClusterView, plan: Plan): void {
  const phase = phaseOf(volume, view);
  const { deletionTimestamp, finalizers = [] } = volume.metadata;
  let next: PersistentVolume | undefined = inPhase(volume, phase, plan);
  const deletesData = (isReclaimable(next) && !isPlaceholder(volume)) || isStandbyReclaimable(next);
  if (deletesData && isKeptByAdmission(volume, plan)) return;
  if (phase === "Released" && isPlaceholder(volume)) next = undefined;
  else if (isReclaimable(next)) {
    // Its node deletes the directory and then the object, unless it has left the cluster.
    if (!view.members.has(nodeOfVolume(volume) ?? "")) next = undefined;
  } else if (deletionTimestamp !== undefined) {
    const isAttached = view.index
      .find(attachmentsByVolume, uniqueVolumeName(volume))
      .some(({ object }) => object.spec.source.persistentVolumeName === volume.metadata.name);
    if (phase !== "Bound" && !isAttached) next = withoutFinalizer(next, protection);
  } else if (phase === "Bound" && !finalizers.includes(protection)) {
    next = { ...next, metadata: { ...next.metadata, finalizers: [...finalizers, protection] } };
  }
  if (next === undefined) plan.drop(volume);
  else if (!isSame(next, volume)) plan.put(next);
}

/** Binds the first waiting claim that an available volume satisfies. That claim may choose a smaller volume instead. */
function offer(volume: PersistentVolume, view: ClusterView, plan: Plan): void {
  if (volume.spec?.claimRef !== undefined) return;
  for (const { object } of view.index.find(claimsByVolume)) {
    if (plan.writes.length > 0) return;
    if (whyMismatched(view, volume, object) === undefined) bind(object, view, plan);
  }
}

/** Binds claims to PersistentVolumes and keeps the phase of volumes. */
export const volumeBinder: Controller = {
  name: "volume-binder",
  rank: 2,
  reconcile(view, ref, moment) {
    const item = view.index.get(ref);
    if (item === undefined || item.ignored !== undefined) return undefined;
    const plan = new Plan(moment);
    if (ref.kind === "PersistentVolume") {
      updateVolume(item.object, view, plan);
      offer(item.object, view, plan);
    } else bind(item.object, view, plan);
    return { plan, isDone: plan.writes.length === 0 };
  },
};

/** What may have waited for a pod to let go of a claim. */
export function claimReleaseTasks(claim: ResourceRef, { index }: ClusterView): readonly Task[] {
  const volumes = index.find(volumesByClaim, nameKey(claim.namespace, claim.name));
  return [
    { controller: "volume-claim", ref: claim },
    ...volumes.map(({ ref }) => ({ controller: volumeBinder.name, ref })),
  ];
}

/** What the binder must look at after an object changed. */
export function volumeTasks({ before, after }: IndexChange, { index }: ClusterView): readonly Task[] {
  const { ref } = after ?? before;
  const withOwn = (others: readonly Indexed[]): readonly Task[] =>
    [{ ref }, ...others].map((one) => ({ controller: volumeBinder.name, ref: one.ref }));
  if (ref.kind === "StorageClass")
    return index.find(claimsByVolume).map((one) => ({ controller: volumeBinder.name, ref: one.ref }));
  if (ref.group !== undefined) return [];
  if (ref.kind === "PersistentVolumeClaim")
    return withOwn(index.find(volumesByClaim, nameKey(ref.namespace ?? "default", ref.name)));
  if (ref.kind !== "PersistentVolume") return [];
  const reservedFor = usable<PersistentVolume>([before, after]).flatMap(({ object }) => {
    const { name = "", namespace = "" } = object.spec?.claimRef ?? {};
    return typeof namespace === "string" ? (index.get({ kind: "PersistentVolumeClaim", namespace, name }) ?? []) : [];
  });
  return withOwn([...index.find(claimsByVolume, ref.name), ...reservedFor]);
}
