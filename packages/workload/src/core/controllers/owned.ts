import type { KubernetesObject, LabelSelector } from "../../types/meta.ts";
import { controllerOf, controllerReference } from "../../helpers/objects.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { Plan } from "./plan.ts";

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
    const isMatching = matchesLabels(selector, metadata.labels);
    if (controller !== undefined) {
      if (controller.uid !== owner.metadata.uid) return [];
      if (isMatching || metadata.deletionTimestamp !== undefined) return [candidate];
      const { ownerReferences = [], ...rest } = metadata;
      const others = ownerReferences.filter((one) => one !== controller);
      if (!plan.isFull)
        plan.put({ ...candidate, metadata: { ...rest, ...(others.length === 0 ? {} : { ownerReferences: others }) } });
      return [];
    }
    const isFree = metadata.deletionTimestamp === undefined && owner.metadata.deletionTimestamp === undefined;
    if (!isMatching || !isFree) return [];
    const ownerReferences = [...(metadata.ownerReferences ?? []), controllerReference(owner)];
    const taken = { ...candidate, metadata: { ...metadata, ownerReferences } };
    // Counted even if a later pass stores it, or the owner would create a replacement.
    if (!plan.isFull) plan.put(taken);
    return [taken];
  });
}
