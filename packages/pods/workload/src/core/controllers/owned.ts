import type { KubernetesObject, LabelSelector } from "../../types/meta.ts";
import { controllerOf, controllerReference } from "../../helpers/objects.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { Plan } from "./plan.ts";

/** True for a controlled object that its owner must release. */
export function isStray({ metadata }: KubernetesObject, selector: LabelSelector | undefined): boolean {
  return metadata.deletionTimestamp === undefined && !matchesLabels(selector, metadata.labels);
}

/** Adopts matching orphans, releases objects that no longer match, and returns those the owner now controls. */
export function claimOwned<Type extends KubernetesObject>(
  owner: KubernetesObject,
  selector: LabelSelector | undefined,
  candidates: readonly Type[],
  plan: Plan,
): readonly Type[] {
  return candidates.flatMap((candidate): readonly Type[] => {
    const { metadata } = candidate;
    const controller = controllerOf(candidate);
    if (controller !== undefined) {
      if (controller.uid !== owner.metadata.uid) return [];
      if (!isStray(candidate, selector)) return [candidate];
      const { ownerReferences = [], ...rest } = metadata;
      const others = ownerReferences.filter((one) => one !== controller);
      if (!plan.isFull)
        plan.put({ ...candidate, metadata: { ...rest, ...(others.length === 0 ? {} : { ownerReferences: others }) } });
      return [];
    }
    const isFree = metadata.deletionTimestamp === undefined && owner.metadata.deletionTimestamp === undefined;
    if (!matchesLabels(selector, metadata.labels) || !isFree) return [];
    const ownerReferences = [...(metadata.ownerReferences ?? []), controllerReference(owner)];
    const taken = { ...candidate, metadata: { ...metadata, ownerReferences } };
    // Counted even if a later pass stores it, or the owner would create a replacement.
    if (!plan.isFull) plan.put(taken);
    return [taken];
  });
}
