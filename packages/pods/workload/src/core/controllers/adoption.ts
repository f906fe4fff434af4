import { nodeOfClaim, selectedNodeAnnotation } from "../../contract/local-volume.ts";
import { withDefaults } from "../../defaults/with-defaults.ts";
import { isSame } from "../../helpers/canonical.ts";
import { counterOf } from "../../helpers/int64.ts";
import { timestamp } from "../../helpers/time.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { withAnnotations } from "../storage/provisioning.ts";
import { withContentFinalizer } from "./namespace.ts";
import { pendingPod } from "./new-pod.ts";
import type { Moment } from "./plan.ts";

interface WithSpecAndStatus extends KubernetesObject {
  readonly spec?: object;
  readonly status?: object;
}

/** A pod that is applied again stays on its node. */
function stillBound(pod: Pod, before: Pod | undefined): Pod {
  const nodeName = pod.spec.nodeName ?? before?.spec.nodeName;
  return nodeName === undefined ? pod : { ...pod, spec: { ...pod.spec, nodeName } };
}

/** A bound or released volume that is applied again keeps its claim. Another one could otherwise get its data. */
function stillClaimed(volume: PersistentVolume, before: PersistentVolume | undefined): PersistentVolume {
  const claimRef = before?.spec?.claimRef?.uid ? before.spec.claimRef : undefined;
  return claimRef === undefined ? volume : { ...volume, spec: { claimRef, ...volume.spec } };
}

/** A claim that is applied again keeps its volume and its node. On another node, the same path has other data. */
function stillPlaced(claim: PersistentVolumeClaim, before: PersistentVolumeClaim | undefined): PersistentVolumeClaim {
  const node = before && nodeOfClaim(before);
  const placed = node === undefined ? claim : withAnnotations(claim, { [selectedNodeAnnotation]: node });
  const volumeName = before?.status?.phase === "Pending" ? undefined : before?.spec?.volumeName;
  return volumeName && !claim.spec?.volumeName ? { ...placed, spec: { ...claim.spec, volumeName } } : placed;
}

/** Adds what a pod, volume, claim or namespace has whatever its manifest says. `before`: the overwritten version. */
export function withServerFields(object: KubernetesObject, before: KubernetesObject | undefined): KubernetesObject {
  if (object.apiVersion !== "v1") return object;
  if (object.kind === "Pod") return stillBound(pendingPod(object as Pod), before as Pod | undefined);
  if (object.kind === "PersistentVolume") return stillClaimed(object, before);
  if (object.kind === "PersistentVolumeClaim") return stillPlaced(object, before);
  return object.kind === "Namespace" ? withContentFinalizer(object) : object;
}

/**
 * Completes an object stored without an API server: defaults, uid, creation time and generation.
 *
 * `before`: the overwritten version, whose uid and status are kept. `knownUid`: the uid in its dependents' owner
 * references.
 */
export function adopted(
  object: KubernetesObject,
  before: KubernetesObject | undefined,
  knownUid: string | undefined,
  moment: Moment,
): KubernetesObject {
  const former: WithSpecAndStatus | undefined = before;
  const completed: WithSpecAndStatus = withServerFields(withDefaults(object), before);
  const isChanged = former !== undefined && !isSame(former.spec, completed.spec);
  const status = former?.status ?? completed.status;
  return {
    ...completed,
    metadata: {
      ...completed.metadata,
      uid: former?.metadata.uid ?? knownUid ?? moment.uid(),
      creationTimestamp: former?.metadata.creationTimestamp ?? timestamp(moment.wallMs),
      generation:
        counterOf(former?.metadata.generation ?? (former === undefined ? 0 : 1)) +
        (former === undefined || isChanged ? 1 : 0),
    },
    ...(status === undefined ? {} : { status }),
  };
}
