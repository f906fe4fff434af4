/**
 * Carries the pins of a lost or moved pod to its replacement, whichever controller creates that.
 *
 * The two need not exist at the same time, so the pins wait in an `ImageHandover`. Where one transaction deletes a pod and creates the next, it is
 * never stored.
 */
import type { ResourceRef } from "@revoada/fabric";
import { restartAnnotation } from "../../contract/endings.ts";
import {
  cannotPull,
  handoverKind,
  type ImageHandover,
  type ImagePins,
  imageContainers,
  inheritedPins,
  parsePins,
  pinsOf,
  withPins,
} from "../../contract/image-pins.ts";
import { workerAnnotation } from "../../contract/pod-marks.ts";
import { conditionOf, isConditionTrue } from "../../helpers/conditions.ts";
import { controllerOf, createdMs } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import { timeOf } from "../../helpers/time.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { type Moment, newIdentity, Plan } from "../controllers/plan.ts";
import { revisionLabel } from "../controllers/revisions.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { handoversByOwner } from "../engine/lookups.ts";
import { architectureOf } from "./availability.ts";

/** A pod that its owner creates later than this is taken for a new one. */
const lifetimeMs = 3_600_000;
/** An ordered StatefulSet creates a pod only when those before it are ready, which can take an operator. So can the controller of a restored pod. */
const statefulLifetimeMs = 30 * 86_400_000;

/** True for a pod that was ended by an eviction, a preemption, a move of its volume or the loss of its node. A user's deletion sets no such condition. */
function isDisrupted(pod: Pod): boolean {
  return (
    !isPodActive(pod) &&
    pod.status?.phase !== "Succeeded" &&
    isConditionTrue(pod.status?.conditions, "DisruptionTarget")
  );
}

/** Under Docker, a service that is stopped and started has the same container. So a ReplicaSet with Docker's restart policy keeps its images. */
function keepsImages(owner: KubernetesObject | undefined): boolean {
  return owner?.kind === "ReplicaSet" && owner.metadata.annotations?.[restartAnnotation] !== undefined;
}

/** True for a pod that is over, and whose replacement must run the same bytes. Deleting one that cannot get them gives them up. */
export function passesOnPins({ index }: ClusterView, pod: Pod): boolean {
  if (isDisrupted(pod)) return true;
  return !isPodActive(pod) && !cannotPull(pod) && keepsImages(index.withUid(controllerOf(pod)?.uid ?? "")?.object);
}

/** The pins for a pod's replacement. */
export function pinsAfter(pod: Pod, { dependents }: Moment): ImagePins | undefined {
  const node: Node | undefined = dependents?.get({ kind: "Node", name: pod.spec.nodeName ?? "" })?.object;
  return pinsOf(pod, architectureOf(node));
}

/** The handover that waits for the replacement of this pod, which must have a controller. */
export function handoverOf(pod: Pod, pins: ImagePins, identity: Omit<ObjectMeta, "name">): ImageHandover {
  return {
    apiVersion: `${handoverKind.group}/v1`,
    kind: handoverKind.kind,
    metadata: { name: handoverRef(pod).name, ...identity },
    spec: { owner: controllerOf(pod)?.uid ?? "", slot: slotOf(pod), pins },
  };
}

export function handoverRef({ metadata: { namespace = "default", uid = "" } }: Pod): ResourceRef {
  return { ...handoverKind, namespace, name: uid };
}

/** Equal for a pod and those of its owner that can replace it. A pod of another revision is part of a rollout. */
function slotOf(pod: Pod): string {
  const { name, labels } = pod.metadata;
  const images = imageContainers(pod.spec).map(({ image }) => image);
  return (controllerOf(pod)?.kind === "StatefulSet" ? [name, labels?.[revisionLabel]] : images).join(" ");
}

/** Leaves a pod's pins for its replacement. Faces replace their own pods, and a DaemonSet's do not move. */
export function handOver(pod: Pod, plan: Plan, wasAsked = false): void {
  const owner = controllerOf(pod);
  if (owner === undefined || owner.kind === "DaemonSet" || pod.metadata.annotations?.[workerAnnotation]) return;
  const pins = pinsAfter(pod, plan.moment);
  if (pins === undefined) return;
  plan.put(
    handoverOf(pod, wasAsked ? { ...pins, wasAsked } : pins, newIdentity(plan.moment, handoverRef(pod).namespace)),
  );
}

/** True if a pod that was found disrupted, as after a change of the leader, has been replaced already. */
export function wasReplaced({ index }: ClusterView, pod: Pod): boolean {
  const owner = index.withUid(controllerOf(pod)?.uid ?? "")?.object;
  const sinceMs = timeOf(conditionOf(pod.status?.conditions, "DisruptionTarget")?.lastTransitionTime) ?? 0;
  const isSuccessor = (other: Pod): boolean =>
    other.metadata.uid !== pod.metadata.uid && createdMs(other) >= sinceMs && slotOf(other) === slotOf(pod);
  return owner !== undefined && index.controlledBy<Pod>(owner, "/Pod").some(isSuccessor);
}

/** Creates the handover of a pod that passes on its pins, and may be gone by now. */
export function reconcileDisrupted({ index }: ClusterView, pod: Pod, moment: Moment): Plan {
  const plan = new Plan(moment);
  const current = index.withUid(pod.metadata.uid ?? "")?.object as Pod | undefined;
  // The transaction that disrupted it may have been rolled back.
  if ((current === undefined || !isPodActive(current)) && index.get(handoverRef(pod)) === undefined)
    handOver(pod, plan, !isDisrupted(pod));
  return plan;
}

/** True for a pod that has neither started nor got the pins of another. */
export function mayInherit(pod: Pod): boolean {
  const isOpen = inheritedPins(pod)?.isOpen ?? pinsOf(pod) === undefined;
  return isPodActive(pod) && (pod.status?.phase ?? "Pending") === "Pending" && isOpen;
}

/** The pins that the pod has from a restore have precedence: the replaced pod may have run the version that the restore takes back. */
function inheriting(pod: Pod, pins: ImagePins | undefined): Pod {
  const restored = inheritedPins(pod);
  if (restored === undefined || pins === undefined) return withPins(pod, pins);
  const { containers, architecture } = restored;
  return withPins(pod, {
    ...pins,
    ...(architecture !== undefined && { architecture }),
    containers: { ...pins.containers, ...containers },
    isRestored: true,
  });
}

/** True for a handover of a pod that a restore has replaced, if the restore has brought its own for that place. */
function isOverruled({ index }: ClusterView, { metadata, spec = {} }: ImageHandover): boolean {
  const overrules = ({ object: other }: { readonly object: ImageHandover }): boolean =>
    other.metadata.namespace === metadata.namespace &&
    other.spec?.slot === spec.slot &&
    other.spec?.isFromBackup === true;
  return spec.isFromBackup !== true && index.find(handoversByOwner, spec.owner).some(overrules);
}

/** Gives a handover's pins to a new pod of its owner, or deletes it once none will come. */
export function reconcileHandover(handover: ImageHandover, view: ClusterView, moment: Moment): Plan {
  const { index, kinds } = view;
  const plan = new Plan(moment);
  if (isOverruled(view, handover)) {
    plan.drop(handover);
    return plan;
  }
  const { owner: uid = "", slot, pins, isFromBackup } = handover.spec ?? {};
  const owner = index.withUid(uid)?.object;
  const successor = index
    .ownedBy(uid)
    .filter(({ ref, ignored }) => ref.kind === "Pod" && ref.group === undefined && ignored === undefined)
    .map(({ object }) => object as Pod)
    .filter((pod) => pod.metadata.namespace === handover.metadata.namespace && mayInherit(pod) && slotOf(pod) === slot)
    // An older pod that has a node is still pulling for its own first start.
    .find((pod) => !pod.spec.nodeName || createdMs(pod) >= createdMs(handover));
  if (successor !== undefined) plan.put(inheriting(successor, parsePins(pins)));
  else if (keepsImages(owner)) return plan;
  const lengthMs = owner?.kind === "StatefulSet" || isFromBackup ? statefulLifetimeMs : lifetimeMs;
  const isUnwanted = owner !== undefined && kinds.replicasOf(owner) === 0;
  if (successor !== undefined || isUnwanted || plan.hasWaited(createdMs(handover) + lengthMs, lengthMs))
    plan.drop(handover);
  return plan;
}
