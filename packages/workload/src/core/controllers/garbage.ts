import { groupOf } from "../../helpers/objects.ts";
import type { KubernetesObject, OwnerReference } from "../../types/meta.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { withoutFinalizer } from "./lifecycle.ts";
import { Plan, type Moment } from "./plan.ts";

/** Holds an object until its dependents have gone. */
export const foregroundFinalizer = "foregroundDeletion";
/** Holds an object until its dependents have no owner reference to it any more. */
const orphanFinalizer = "orphan";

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
  return uid === undefined || uid === reference.uid ? found?.object : undefined;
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
  const hasDependents = [...index.ownedBy(object.metadata.uid ?? "")].length > 0;
  const { finalizers = [] } = object.metadata;
  if (!hasDependents || finalizers.includes(foregroundFinalizer)) return plan.remove(object);
  plan.remove({ ...object, metadata: { ...object.metadata, finalizers: [...finalizers, foregroundFinalizer] } });
}

/** Handles the orphan and foreground finalizers. */
function finalize(object: KubernetesObject, index: ObjectIndex, plan: Plan): void {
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
  const isBlocking = ({ metadata }: KubernetesObject): boolean =>
    (metadata.ownerReferences ?? []).some((one) => one.uid === uid && one.blockOwnerDeletion === true);
  if (!dependents.some(isBlocking)) return release(object, foregroundFinalizer, plan);
  for (const dependent of dependents) {
    if (plan.isFull) return;
    const { ownerReferences = [], namespace, deletionTimestamp } = dependent.metadata;
    if (deletionTimestamp !== undefined) continue;
    const live = ownerReferences.filter((reference) => {
      const owner = ownerOf(reference, namespace, index);
      return owner !== undefined && !isWaiting(owner);
    });
    if (live.length > 0) plan.put(withOwners(dependent, live));
    else removeInForeground(dependent, index, plan);
  }
}

/** Deletes an object whose owners are all gone, or advances the deletion of an object with finalizers. */
export function reconcileGarbage(object: KubernetesObject, index: ObjectIndex, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { metadata } = object;
  if (metadata.deletionTimestamp !== undefined) {
    finalize(object, index, plan);
    return plan;
  }
  const { ownerReferences = [], namespace } = metadata;
  const owners = ownerReferences.map((reference) => ({ reference, owner: ownerOf(reference, namespace, index) }));
  const there = owners.filter(({ owner }) => owner !== undefined);
  if (owners.length === 0 || there.length === owners.length) return plan;
  // Drops references to owners in foreground deletion, which would otherwise wait forever.
  const staying = there.filter(({ owner }) => !isWaiting(owner as KubernetesObject));
  if (there.length === 0) plan.remove(object);
  else if (staying.length > 0)
    plan.put(
      withOwners(
        object,
        staying.map(({ reference }) => reference),
      ),
    );
  return plan;
}
