import { controllerOf } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { isForeignClaim } from "../engine/pod-claims.ts";
import { withoutFinalizer } from "./lifecycle.ts";
import { Plan, type Moment } from "./plan.ts";

/** Keeps a claim, and so its data, for as long as a pod uses it. */
const protection = "kubernetes.io/pvc-protection";

/** As in Kubernetes, a pod that has run keeps a claim until it is deleted itself. That deletion may wait for a claim that the pod owns. */
export function keepsClaim(pod: Pod, claim: PersistentVolumeClaim): boolean {
  if (isForeignClaim(pod, claim)) return false;
  return !isPodFinished(pod) || (Boolean(pod.spec.nodeName) && controllerOf(claim)?.uid !== pod.metadata.uid);
}

/** Holds back the deletion of a claim until no pod uses it. */
export function reconcileVolumeClaim(claim: PersistentVolumeClaim, isUsed: boolean, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { metadata } = claim;
  const isProtected = (metadata.finalizers ?? []).includes(protection);
  if (metadata.deletionTimestamp === undefined) {
    const finalizers = [...(metadata.finalizers ?? []), protection];
    if (!isProtected) plan.put({ ...claim, metadata: { ...metadata, finalizers } });
  } else if (isProtected && !isUsed) {
    const next = withoutFinalizer(claim, protection);
    if (next === undefined) plan.drop(claim);
    else plan.put(next);
  }
  return plan;
}
