import { withClaimDefaults } from "../../defaults/volume.ts";
import { controllerReference, refOf } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { claimNameOf } from "../engine/pod-claims.ts";
import { type Moment, newIdentity, Plan } from "./plan.ts";

/** Creates a claim for each `ephemeral` volume of a pod. The pod owns it, so the garbage collector deletes it afterwards. */
export function reconcileEphemeralClaims(pod: Pod, { index }: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { namespace } = pod.metadata;
  for (const volume of isPodActive(pod) ? (pod.spec.volumes ?? []) : []) {
    const template = volume.ephemeral?.volumeClaimTemplate;
    if (template === undefined || plan.isFull) continue;
    const { labels, annotations } = template.metadata ?? {};
    const claim = withClaimDefaults<PersistentVolumeClaim>({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: {
        name: claimNameOf(pod, volume) ?? "",
        ...newIdentity(moment, namespace),
        ...(labels && { labels }),
        ...(annotations && { annotations }),
        ownerReferences: [controllerReference(pod)],
      },
      spec: template.spec ?? {},
    });
    if (index.get(refOf(claim)) === undefined) plan.createVolumeClaim(claim, pod, "ephemeral-volume-controller");
  }
  return plan;
}
