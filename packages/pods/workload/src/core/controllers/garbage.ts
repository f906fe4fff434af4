import { groupOf, refOf } from "../../helpers/objects.ts";
import { isDerivedUid } from "../../helpers/uuid.ts";
import type { KubernetesObject, OwnerReference } from "../../types/meta.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { isNamespace, withoutFinalizer } from "./lifecycle.ts";
import { Plan, type Moment } from "./plan.ts";

/** Holds an object until its dependents have gone. */
export const foregroundFinalizer = "foregroundDeletion";
/** Holds an object until its dependents have no owner reference to it any more. */
const orphanFinalizer = "orphan";
const component = "garbage-collector-controller";

/** Resolves an owner reference in the dependent's namespace or at cluster scope. */
function ownerOf(
  reference: OwnerReference,
  namespace: string | undefined,
  index: ObjectIndex,
): KubernetesObject | undefined {
  const group = groupOf(reference.apiVersion);
  const ref = { ...(group === undefined ? {} : { group }), kind: reference.kind, name: reference.name };
  const found = (namespace === undefined ? undefined : index.get({ ...ref, namespace })) ?? index.get(ref);
  const uid = found?.object.metadata.uid;
  // An owner without a uid was just applied again and will get its uid back.
  if (uid === undefined || uid === reference.uid) return found?.object;
  // A raw apply has replaced the uid with none, and the API has since stored the derived one. The owner was never deleted.
  return isDerivedUid(uid) && !isDerivedUid(reference.uid) ? found?.object : undefined;
}

function isWaiting({ metadata }: KubernetesObject): boolean {
  return metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(foregroundFinalizer);
}

function withOwners<Type extends KubernetesObject>(object: Type, ownerReferences: readonly OwnerReference[]): Type {
  const { ownerReferences: _, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, ...(ownerReferences.length === 0 ? {} : { ownerReferences }) } };
}

function release(object: KubernetesObject, finalizer: string, plan: Plan): void {
  const next = withoutFinalizer(object, finalizer);
  if (next === undefined) plan.drop(object);
  else plan.put(next);
}

/** Deletes a dependent after its own dependents. */
function removeInForeground(object: KubernetesObject, index: ObjectIndex, plan: Plan): void {
  const { uid = "", finalizers = [], ownerReferences = [] } = object.metadata;
  const dependents = [...index.ownedBy(uid)];
  if (dependents.length === 0 || finalizers.includes(foregroundFinalizer)) return plan.remove(object);
  // A dependent that is already waiting may be an owner too. Both would then wait forever.
  const mayBeCycle = dependents.some((one) => isWaiting(one.object));
  const owners = ownerReferences.map((one) => (mayBeCycle ? { ...one, blockOwnerDeletion: false } : one));
  const metadata = { ...object.metadata, ownerReferences: owners, finalizers: [...finalizers, foregroundFinalizer] };
  plan.remove({ ...object, metadata });
}

/** Drops the references to owners that are gone or in foreground deletion, and deletes the object if those are all. */
function collect(object: KubernetesObject, { index, kinds }: ClusterView, plan: Plan): void {
  const { ownerReferences = [], namespace } = object.metadata;
  const live: OwnerReference[] = [];
  let isAwaited = false;
  for (const reference of ownerReferences) {
    const owner = ownerOf(reference, namespace, index);
    if (owner === undefined) {
      if (kinds.canResolve(reference, refOf(object))) continue;
      const message = `cannot look up the owner ${reference.apiVersion} ${reference.kind} ${reference.name} from this object, so it will not be garbage collected`;
      plan.event({ about: object, type: "Warning", reason: "UnresolvableOwner", message, component });
      live.push(reference);
    } else if (isWaiting(owner)) isAwaited = true;
    else live.push(reference);
  }
  if (live.length === ownerReferences.length) return;
  if (live.length > 0 || isSystemNamespace(object)) plan.put(withOwners(object, live));
  else if (isAwaited) removeInForeground(object, index, plan);
  else plan.remove(object);
}

function isSystemNamespace(object: KubernetesObject): boolean {
  return isNamespace(object) && ["default", "kube-system", "kube-public"].includes(object.metadata.name);
}

/** Handles the orphan and foreground finalizers. */
function finalize(object: KubernetesObject, view: ClusterView, plan: Plan): void {
  const { index } = view;
  const { uid = "", finalizers = [] } = object.metadata;
  const dependents = [...index.ownedBy(uid)].map((one) => one.object);
  if (finalizers.includes(orphanFinalizer)) {
    for (const dependent of dependents) {
      if (plan.isFull) return;
      const others = (dependent.metadata.ownerReferences ?? []).filter((one) => one.uid !== uid);
      plan.put(withOwners(dependent, others));
    }
    return release(object, orphanFinalizer, plan);
  }
  if (!finalizers.includes(foregroundFinalizer)) return;
  for (const dependent of dependents) {
    if (plan.isFull) return;
    if (dependent.metadata.deletionTimestamp === undefined)
      plan.attemptFor(dependent, () => collect(dependent, view, plan));
  }
  const isBlocking = ({ metadata }: KubernetesObject): boolean =>
    (metadata.ownerReferences ?? []).some(
      (one) => one.uid === uid && one.blockOwnerDeletion === true && ownerOf(one, metadata.namespace, index) === object,
    );
  if (!dependents.some(isBlocking)) release(object, foregroundFinalizer, plan);
}

/** Deletes an object whose owners are all gone, or advances the deletion of an object with finalizers. */
export function reconcileGarbage(object: KubernetesObject, view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  if (object.metadata.deletionTimestamp === undefined) collect(object, view, plan);
  else finalize(object, view, plan);
  return plan;
}
