import type { ResourceRef } from "@revoada/fabric";
import { controllerOf } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { Volume } from "../../types/volume.ts";

/** The claim behind a volume: the one that it names, or the pod's own for an `ephemeral` volume. */
export function claimNameOf({ metadata }: Pod, { name, persistentVolumeClaim, ephemeral }: Volume): string | undefined {
  return persistentVolumeClaim?.claimName ?? (ephemeral && `${metadata.name}-${name}`);
}

/** True if a claim has the name that one of the pod's `ephemeral` volumes needs, but was not created for it. */
export function isForeignClaim(pod: Pod, claim: KubernetesObject): boolean {
  const isWanted = pod.spec.volumes?.some(
    (volume) => volume.ephemeral && claimNameOf(pod, volume) === claim.metadata.name,
  );
  return isWanted === true && controllerOf(claim)?.uid !== pod.metadata.uid;
}

/** The PersistentVolumeClaims that a pod refers to. */
export function claimRefsOf(pod: Pod): readonly ResourceRef[] {
  const { namespace } = pod.metadata;
  return (pod.spec.volumes ?? []).flatMap((volume): readonly ResourceRef[] => {
    const name = claimNameOf(pod, volume);
    return name === undefined
      ? []
      : [{ kind: "PersistentVolumeClaim", name, ...(namespace === undefined ? {} : { namespace }) }];
  });
}
