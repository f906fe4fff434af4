import type { FaceControllerContext } from "@revoada/fabric";
import { faceOfPod } from "@revoada/workload/internal/controller";
import { dynamicAdmission } from "../admission/rules.ts";
import { type KubeObject, typed } from "../api/object.ts";
import { Cluster } from "../cluster.ts";
import { FacePodAdmission } from "./face-pod-admission.ts";
import { completePending } from "./pending-objects.ts";
import { podAdmission } from "./pod-admission.ts";

/** Admits the gated pods of other faces until the signal aborts, so that their failover needs no API server either. */
export async function standInForServers(context: FaceControllerContext): Promise<void> {
  const cluster = await Cluster.observe(context);
  const facePods = new FacePodAdmission(dynamicAdmission(cluster, context), cluster.store);
  const admission = podAdmission(cluster, { facePods }, context);
  const isPending = (pod: unknown): boolean =>
    admission.isPending(pod) && faceOfPod(typed(pod as KubeObject)) !== undefined;
  completePending(cluster.store, context, { ...admission, isPending }, () => true);
}
