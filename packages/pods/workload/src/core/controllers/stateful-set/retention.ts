import { withClaimDefaults } from "../../../defaults/volume.ts";
import { isSame } from "../../../helpers/canonical.ts";
import { controllerReference } from "../../../helpers/objects.ts";
import type { StatefulSet } from "../../../types/apps.ts";
import type { OwnerReference } from "../../../types/meta.ts";
import type { Pod } from "../../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../../types/volume.ts";
import { type Moment, newIdentity } from "../plan.ts";

/** The name of the claim that a pod has for one of the set's templates. */
export function claimName(template: string, podName: string): string {
  return `${template}-${podName}`;
}

/** The claims for one pod of a set. */
export function newClaims(set: StatefulSet, podName: string, moment: Moment): readonly PersistentVolumeClaim[] {
  const { namespace } = set.metadata;
  return (set.spec.volumeClaimTemplates ?? []).map((template) => {
    const claim = withClaimDefaults<PersistentVolumeClaim>({
      ...template,
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: {
        ...template.metadata,
        name: claimName(template.metadata.name, podName),
        ...newIdentity(moment, namespace),
        labels: { ...template.metadata.labels, ...set.spec.selector.matchLabels },
      },
      // A template may be a copy of a bound claim.
      status: {},
    });
    return retained(claim, set, undefined);
  });
}

/**
 * Sets a claim's owners according to the retention policy, so that it is deleted with the set, with a scaled-down pod,
 * or not at all.
 *
 * `surplus`: the pod, if it is being scaled down.
 */
export function retained(
  claim: PersistentVolumeClaim,
  set: StatefulSet,
  surplus: Pod | undefined,
): PersistentVolumeClaim {
  const { whenDeleted, whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy ?? {};
  const { ownerReferences = [], ...metadata } = claim.metadata;
  const isOurs = ({ kind, uid }: OwnerReference): boolean => kind === "Pod" || uid === set.metadata.uid;
  const owners = ownerReferences.filter((owner) => !isOurs(owner));
  if (surplus !== undefined && whenScaled === "Delete") {
    const { name, uid = "" } = surplus.metadata;
    owners.push({ apiVersion: "v1", kind: "Pod", name, uid });
  } else if (whenDeleted === "Delete") owners.push(controllerReference(set));
  if (isSame(owners, ownerReferences)) return claim;
  return { ...claim, metadata: { ...metadata, ...(owners.length === 0 ? {} : { ownerReferences: owners }) } };
}

/** True for a claim that is being deleted with the previous pod of the same name. */
export function isBeingDeleted({ metadata }: PersistentVolumeClaim): boolean {
  return (
    metadata.deletionTimestamp !== undefined || (metadata.ownerReferences ?? []).some(({ kind }) => kind === "Pod")
  );
}
