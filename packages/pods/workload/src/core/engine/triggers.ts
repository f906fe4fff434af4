import type { ResourceRef } from "@revoada/fabric";
import { refusedRequests } from "../images/platforms.ts";
import { imageTasks } from "../images/tasks.ts";
import { volumeHoldKind } from "../../contract/volume-hold.ts";
import { awaitsRecreation } from "../controllers/displaced-pods.ts";
import { selectsPods } from "../controllers/endpoints/endpoints.ts";
import { rootCertificates } from "../controllers/namespace.ts";
import { mobilityTasks } from "../controllers/nodes/patience.ts";
import { awaitsStart } from "../controllers/nodes/taint-eviction.ts";
import { claimReleaseTasks, volumeTasks } from "../controllers/persistent-volume.ts";
import { serviceTasks } from "../controllers/service-addresses.ts";
import { isSameDemand } from "../scheduler/demand.ts";
import { needsClaims } from "../scheduler/schedule.ts";
import { replicaLimit } from "../scheduler/singletons.ts";
import { attachmentTasks } from "../storage/attachment-tasks.ts";
import { standingOf, type ClusterView } from "./cluster-view.ts";
import type { KnownKinds } from "./known-kinds.ts";
import { isUntried, nameKey, podsByClaim } from "./lookups.ts";
import { type IndexChange, type Indexed, kindKey, type SelectingKind, usable } from "./object-index.ts";
import { claimRefsOf } from "./pod-claims.ts";
import type { Task } from "./tasks.ts";
import { isSame } from "../../helpers/canonical.ts";
import { controllerOf, refText } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import { isSingletonPod } from "../../contract/pod-marks.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { Service } from "../../types/service.ts";

/** A change is staged by a controller, or written by someone else. In both, the parts that have not changed may keep their identity. */
export type ChangeOrigin = "plan" | "catalog";

/** Tries all pending pods. */
export const scheduling: Task = { controller: "scheduler", ref: { kind: "Pod", name: "all" } };

/** Tries only new pods. Their arrival cannot make room for those that were refused. */
const schedulingNew: Task = { controller: "scheduler-new", ref: scheduling.ref };

/** The task that deletes expired events. It requeues itself. */
export const expiry: Task = { controller: "events", ref: { kind: "Event", name: "all" } };

/** Controller names by group and kind. */
const controllers: Readonly<Record<string, string>> = {
  "apps/Deployment": "deployment",
  "apps/ReplicaSet": "replica-set",
  "apps/StatefulSet": "stateful-set",
  "apps/DaemonSet": "daemon-set",
  "batch/Job": "job",
  "batch/CronJob": "cron-job",
  "/ReplicationController": "replica-set",
  "/Service": "endpoints",
  "/Namespace": "namespace",
  "/PersistentVolumeClaim": "volume-claim",
  "policy/PodDisruptionBudget": "disruption-budget",
};

/** Pods and the kinds that create them. */
const runningKinds: ReadonlySet<string> = new Set([
  "/Pod",
  "/ReplicationController",
  ...Object.keys(controllers).filter((kind) => kind.startsWith("apps/") || kind.startsWith("batch/")),
]);

/** The kinds that may adopt an unowned object, by its kind. */
const adopters: Readonly<Record<string, readonly SelectingKind[]>> = {
  "/Pod": ["apps/ReplicaSet", "apps/StatefulSet", "apps/DaemonSet"],
  "apps/ReplicaSet": ["apps/Deployment"],
};

/** True for pods and the kinds that create them. */
export function isRunningKind(ref: ResourceRef): boolean {
  return runningKinds.has(kindKey(ref));
}

/** The task of an object's own controller. */
function taskOf(item: Indexed): readonly Task[] {
  const controller = controllers[kindKey(item.ref)];
  return controller === undefined ? [] : [{ controller, ref: item.ref }];
}

function ownerTasks(item: Indexed, { index }: ClusterView): readonly Task[] {
  const controller = controllerOf(item.object);
  if (controller !== undefined) {
    const owner = index.withUid(controller.uid);
    return owner === undefined ? [] : taskOf(owner);
  }
  const kinds = adopters[kindKey(item.ref)] ?? [];
  return kinds.flatMap((kind) => index.selecting(kind, item)).flatMap(taskOf);
}

/** True if a pod was bound, or a bound pod relabelled. Either may satisfy the affinity or spread constraint of a pending pod. */
function changesTopology(former: Pod | undefined, next: Pod | undefined): boolean {
  if (next?.spec.nodeName === undefined) return false;
  return former?.spec.nodeName !== next.spec.nodeName || !isSame(former.metadata.labels, next.metadata.labels);
}

/** True if a pod gave up room that was reserved for it, or was resized. */
function mayFreeRoom(former: Pod | undefined, next: Pod | undefined): boolean {
  if (former === undefined) return false;
  const nominated = former.status?.nominatedNodeName;
  if (nominated !== undefined && nominated !== next?.status?.nominatedNodeName) return true;
  return next?.spec.nodeName !== undefined && !isSameDemand(former, next);
}

function podTasks({ before, after }: IndexChange, view: ClusterView, origin: ChangeOrigin): readonly Task[] {
  const former = before?.object as Pod | undefined;
  const next = after?.object as Pod | undefined;
  const { metadata, spec } = (next ?? former) as Pod;
  const tasks: Task[] = [];
  // Others can make a pod fit without touching its spec, for example by removing a label that an anti-affinity matches.
  const isWaiting =
    next !== undefined &&
    (next.spec.nodeName === undefined || needsClaims(view, next)) &&
    (origin === "catalog" || next.spec !== former?.spec || isSingletonPod(next) !== isSingletonPod(former));
  const hasEnded = former !== undefined && !isPodFinished(former) && (next === undefined || isPodFinished(next));
  // A new singleton raises the number of claims that its group may hold.
  if (isWaiting) tasks.push(isUntried(next) && !isSingletonPod(next) ? schedulingNew : scheduling);
  if (
    (hasEnded && (former.spec.nodeName !== undefined || isSingletonPod(former))) ||
    changesTopology(former, next) ||
    mayFreeRoom(former, next) ||
    next?.metadata.deletionTimestamp !== former?.metadata.deletionTimestamp
  )
    tasks.push(scheduling);
  if (former !== undefined && (hasEnded || former.status?.phase !== next?.status?.phase))
    for (const ref of claimRefsOf(former)) tasks.push(...claimReleaseTasks(ref, view));
  if (after !== undefined && spec.volumes?.some(({ ephemeral }) => ephemeral) === true)
    tasks.push({ controller: "ephemeral-claims", ref: after.ref });
  if (after !== undefined && awaitsRecreation(after.object as Pod))
    tasks.push({ controller: "displaced-pod", ref: after.ref });
  const node = spec.nodeName;
  const isOrphaned = next === undefined && view.claims.has(metadata.uid ?? "");
  // Status updates do not trigger the lost-pods controller: it would fight an agent that only this master considers
  // dead.
  const isNews =
    former?.metadata.uid !== metadata.uid ||
    former?.spec.nodeName !== node ||
    !isSame(former?.spec.tolerations, next?.spec.tolerations) ||
    next?.metadata.deletionTimestamp !== former?.metadata.deletionTimestamp;
  if (node !== undefined && (isOrphaned || (isNews && standingOf(view, node, 0) !== "alive")))
    tasks.push({ controller: "lost-pods", ref: { kind: "Node", name: node } });
  // The volumes of a new pod tell whether a predecessor that was deleted by force has been given up.
  if (former === undefined && next !== undefined && claimRefsOf(next).length > 0)
    for (const name of view.silentSinceMs.keys()) tasks.push({ controller: "lost-pods", ref: { kind: "Node", name } });
  const beginsToWait = former !== undefined && next !== undefined && !awaitsStart(former) && awaitsStart(next);
  if (node !== undefined && (isNews || beginsToWait))
    tasks.push({ controller: "taint-eviction", ref: { kind: "Node", name: node } });
  if (node !== undefined && after !== undefined && isSingletonPod(after.object as Pod))
    tasks.push({ controller: "patience", ref: after.ref });
  return tasks.concat(usable([before, after]).flatMap((pod) => view.index.selecting("/Service", pod).flatMap(taskOf)));
}

/** The owners and dependents that the garbage collector must revisit. */
function garbageTasks({ before, after }: IndexChange, { index }: ClusterView): readonly Task[] {
  const toTask = ({ ref }: Indexed): Task => ({ controller: "garbage", ref });
  const { metadata } = (after ?? before).object;
  const { uid, ownerReferences = [], finalizers = [], deletionTimestamp } = metadata;
  const owners = (before?.object.metadata.ownerReferences ?? []).flatMap((owner) => index.withUid(owner.uid) ?? []);
  const waiting = owners.filter(({ object }) => object.metadata.deletionTimestamp !== undefined);
  if (after === undefined) return [...(uid === undefined ? [] : index.ownedBy(uid)), ...waiting].map(toTask);
  const checked = usable([before])[0]?.object.metadata;
  const isOwnershipNew =
    ownerReferences.length > 0 && (checked?.ownerReferences !== ownerReferences || checked.uid !== uid);
  const isDeleted = deletionTimestamp !== undefined && finalizers.length > 0;
  return [...(isOwnershipNew || isDeleted ? [after] : []), ...waiting].map(toTask);
}

function namespaceTasks({ before, after }: IndexChange, { index }: ClusterView): readonly Task[] {
  const { ref } = after ?? before;
  if (ref.namespace === undefined) return [];
  const namespace = index.get({ kind: "Namespace", name: ref.namespace });
  const isCreatedOrDeleted = before === undefined || after === undefined;
  const isConcerned =
    (isCreatedOrDeleted && namespace?.object.metadata.deletionTimestamp !== undefined) ||
    ref.name === rootCertificates ||
    (after === undefined && ref.kind === "ServiceAccount");
  return namespace !== undefined && isConcerned ? taskOf(namespace) : [];
}

/** StatefulSets that may be waiting for a claim or pod to be deleted. */
function setsWaitingFor({ before, after }: IndexChange, { index }: ClusterView): readonly Task[] {
  if (after !== undefined) return [];
  // A pod is named `<set>-<ordinal>` and a claim `<template>-<set>-<ordinal>`. Both names may contain dashes.
  const parts = before.ref.name.split("-").slice(0, -1);
  return parts
    .flatMap(
      (_, at) =>
        index.get({ ...before.ref, group: "apps", kind: "StatefulSet", name: parts.slice(at).join("-") }) ?? [],
    )
    .flatMap(taskOf);
}

/**
 * True for an object that lacks a uid and needs one: a workload, volume, claim or budget, or an object that had one before it
 * was overwritten.
 */
function isIncomplete(item: Indexed, { overwritten }: ClusterView): boolean {
  if (item.object.metadata.uid !== undefined) return false;
  const isCounted = ["/PersistentVolume", "/PersistentVolumeClaim", "policy/PodDisruptionBudget"].includes(
    kindKey(item.ref),
  );
  return isCounted || isRunningKind(item.ref) || overwritten.has(refText(item.ref));
}

/** What a disruption budget reads from the owners of its pods. */
function scaleOf({ object }: Indexed, kinds: KnownKinds): object {
  return { uid: object.metadata.uid, controller: controllerOf(object)?.uid, replicas: kinds.replicasOf(object) };
}

/** The disruption budgets affected by a change of a pod or of a replica count. */
function budgetTasks({ before, after }: IndexChange, { index, kinds }: ClusterView): readonly Task[] {
  const { ref } = after ?? before;
  if (index.ofKind("PodDisruptionBudget", "policy", ref.namespace ?? "").next().done === true) return [];
  let items = usable([before, after]);
  if (ref.kind !== "Pod") {
    const [first, second] = items.map((item) => scaleOf(item, kinds));
    if (isSame(first, second)) return [];
    const dependents = (owners: readonly Indexed[]): readonly Indexed[] =>
      owners.flatMap(({ object }) => [...index.ownedBy(object.metadata.uid ?? "")]);
    items = dependents(items).flatMap((item) => (item.ref.kind === "ReplicaSet" ? dependents([item]) : item));
  }
  return [...new Set(items.flatMap((pod) => index.selecting("policy/PodDisruptionBudget", pod)))].flatMap(taskOf);
}

/** True if a ReplicaSet wants a singleton again that it has not yet deleted as surplus. No pod changes then. */
function regainsSingleton({ before, after }: IndexChange, { index }: ClusterView): boolean {
  if (after === undefined || replicaLimit(after) <= replicaLimit(before)) return false;
  return index.controlledBy<Pod>(after.object, "/Pod").some(isSingletonPod);
}

/** The Service that must restore these Endpoints, or mirror them to EndpointSlices. */
function endpointsTasks({ before, after }: IndexChange, { index }: ClusterView): readonly Task[] {
  const { ref } = after ?? before;
  const services = usable<Service>([index.get({ ...ref, kind: "Service" })]);
  return services.filter(({ object }) => after === undefined || !selectsPods(object)).flatMap(taskOf);
}

/** The pods that a change may have tied to their node, or set free. */
function mobilityTasksAfter({ before, after }: IndexChange, view: ClusterView): readonly Task[] {
  const { ref, object } = after ?? before;
  const tasksOf = (pod: Indexed): readonly Task[] => {
    const name = (pod.object as Pod).spec.nodeName ?? "";
    const isSilent = view.silentSinceMs.has(name);
    return [
      ...(isSingletonPod(pod.object as Pod) ? [{ controller: "patience", ref: pod.ref }] : []),
      ...(isSilent ? [{ controller: "lost-pods", ref: { kind: "Node", name } }] : []),
    ];
  };
  const kind = kindKey(ref);
  if (kind === "/PersistentVolumeClaim")
    return view.index.find(podsByClaim, nameKey(ref.namespace, ref.name)).flatMap(tasksOf);
  const [former, next] = [before, after].map((item) => {
    const { metadata, spec, status } = (item?.object ?? {}) as Partial<Node> & { spec?: { template?: Pod } };
    if (kind !== "/Node") return [spec?.template?.spec?.nodeName];
    return [metadata?.labels, status?.runtimeHandlers, usable<Node>([item]).map((one) => refusedRequests(one.object))];
  });
  if (isSame(former, next)) return [];
  if (kind === "/Node") return mobilityTasks(view);
  return usable([...view.index.ownedBy(object.metadata.uid ?? "")])
    .filter((item) => kindKey(item.ref) === "/Pod")
    .flatMap(tasksOf);
}

function daemonSetTasks({ index }: ClusterView): readonly Task[] {
  return [...index.ofKind("DaemonSet", "apps")].flatMap(taskOf);
}

/** The tasks triggered by one change. */
export function tasksAfter(change: IndexChange, view: ClusterView, origin: ChangeOrigin): readonly Task[] {
  const { before, after } = change;
  const item = after ?? before;
  const tasks = [...namespaceTasks(change, view)];
  if (item.ignored !== undefined) return tasks;
  if (after !== undefined && isIncomplete(after, view)) {
    tasks.push({ controller: "adoption", ref: after.ref });
    // Adoption runs first, and its write triggers the rest. But only this change shows what the overwritten version was related to.
    if (before === undefined || before.ignored !== undefined) return tasks;
  }
  // After a deletion, the run drops what the engine keeps for the task, such as an alarm that is months away.
  tasks.push(...taskOf(item));
  for (const one of usable([before, after])) tasks.push(...ownerTasks(one, view));
  // One by one: an owner can have more dependents than a call can have arguments.
  for (const related of [
    garbageTasks,
    budgetTasks,
    serviceTasks,
    volumeTasks,
    attachmentTasks,
    mobilityTasksAfter,
    imageTasks,
  ])
    for (const task of related(change, view)) tasks.push(task);
  const kind = kindKey(item.ref);
  if (kind === "/PersistentVolume" || item.ref.group === "storage.k8s.io") tasks.push(scheduling);
  if (kind === "apps/ReplicaSet" && regainsSingleton(change, view)) tasks.push(scheduling);
  if (item.ref.group === volumeHoldKind.group) tasks.push(scheduling);
  if (kind === "/Endpoints") tasks.push(...endpointsTasks(change, view));
  if (kind === "/Pod") tasks.push(...podTasks(change, view, origin), ...setsWaitingFor(change, view));
  if (kind === "/PersistentVolumeClaim") tasks.push(scheduling, ...setsWaitingFor(change, view));
  // A volume can make the pods of a Deployment singletons.
  if (kind === "/PersistentVolumeClaim")
    for (const pod of view.index.find(podsByClaim, nameKey(item.ref.namespace, item.ref.name)))
      for (const owner of usable([view.index.withUid(controllerOf(pod.object)?.uid ?? "")]))
        tasks.push(...ownerTasks(owner, view));
  if (kind === "/PersistentVolumeClaim" && after === undefined)
    for (const { ref } of view.index.find(podsByClaim, nameKey(item.ref.namespace, item.ref.name)))
      tasks.push({ controller: "ephemeral-claims", ref });
  if (kind === "/Namespace" && !isSame(before?.object.metadata.labels, after?.object.metadata.labels))
    tasks.push(scheduling);
  if (kind === "node.k8s.io/RuntimeClass") return tasks.concat(scheduling, mobilityTasks(view), daemonSetTasks(view));
  if (kind === "/Node") {
    const { ref } = item;
    tasks.push(scheduling);
    if (view.members.has(ref.name)) tasks.push({ controller: "node", ref });
    if (standingOf(view, ref.name, 0) !== "alive") tasks.push({ controller: "lost-pods", ref });
    tasks.push({ controller: "taint-eviction", ref });
    return tasks.concat(daemonSetTasks(view));
  }
  return tasks;
}
