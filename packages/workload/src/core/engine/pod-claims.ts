import type { ResourceRef } from "@revoada/fabric";
import type { Pod } from "../../types/pod.ts";

/** The PersistentVolumeClaims that a pod refers to. */
export function claimRefsOf({ metadata, spec }: Pod): readonly ResourceRef[] {
  const { namespace } = metadata;
  return (spec.volumes ?? []).flatMap(({ persistentVolumeClaim }): readonly ResourceRef[] => {
    if (persistentVolumeClaim === undefined) return [];
    const ref = { kind: "PersistentVolumeClaim", name: persistentVolumeClaim.claimName };
    return [namespace === undefined ? ref : { ...ref, namespace }];
  });
}
