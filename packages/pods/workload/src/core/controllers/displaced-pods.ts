/** Pods that are stopped so that they start again where their volume or their image is. */
import { pinsOf, withPins } from "../../contract/image-pins.ts";
import { fencingTokenAnnotation, portsAnnotation } from "../../contract/pod-marks.ts";
import { withCondition } from "../../helpers/conditions.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { timestamp } from "../../helpers/time.ts";
import type { Pod } from "../../types/pod.ts";
import { pinsAfter } from "../images/handover.ts";
import { asCounted } from "./job/outcome.ts";
import { afterDeletion } from "./lifecycle.ts";
import { pendingPod } from "./new-pod.ts";
import { type Moment, newIdentity, Plan } from "./plan.ts";

/** Keeps a pod that no controller would replace, until it has stopped and is created anew. */
const finalizer = "revoada.dev/recreate";

/** Deletes a pod so that another takes its place. A Job counts no failure. Undefined if the pod goes at once. */
export function displacedPod(pod: Pod, message: string, wallMs: number, reason = "VolumeReplaced"): Pod | undefined {
  const owner = controllerOf(pod);
  const { metadata } = owner?.kind === "Job" ? asCounted(pod) : pod;
  const kept = owner === undefined ? { finalizers: [...new Set(metadata.finalizers).add(finalizer)] } : {};
  const condition = { type: "DisruptionTarget", status: "True", reason, message } as const;
  const conditions = withCondition(pod.status?.conditions, condition, timestamp(wallMs));
  // The controllers must see the condition, to pass the pod's images on.
  const graceSeconds = pod.spec.terminationGracePeriodSeconds === 0 && pinsOf(pod) !== undefined ? 1 : undefined;
  return afterDeletion(
    { ...pod, metadata: { ...metadata, ...kept }, status: { ...pod.status, conditions } },
    wallMs,
    graceSeconds,
  );
}

export function awaitsRecreation({ metadata }: Pod): boolean {
  return metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(finalizer) === true;
}

/** Removes a pod that has stopped. One that awaits its recreation becomes a new pod without a node. */
export function dropOrRecreate(pod: Pod, plan: Plan): void {
  if (!awaitsRecreation(pod)) return plan.drop(pod);
  const { deletionTimestamp: _at, deletionGracePeriodSeconds: _grace, finalizers = [], ...kept } = pod.metadata;
  const { [portsAnnotation]: _ports, [fencingTokenAnnotation]: _token, ...annotations } = kept.annotations ?? {};
  const { nodeName: _node, ephemeralContainers: _debuggers, ...spec } = pod.spec;
  const others = finalizers.filter((one) => one !== finalizer);
  const metadata = { ...kept, ...newIdentity(plan.moment), annotations, finalizers: others };
  plan.put(withPins(pendingPod({ ...pod, metadata, spec }), pinsAfter(pod, plan.moment)));
}

/** An agent sets the grace period to 0 once it has stopped a pod with finalizers. */
export function reconcileDisplacedPod(pod: Pod, moment: Moment): Plan {
  const plan = new Plan(moment);
  if (awaitsRecreation(pod) && pod.metadata.deletionGracePeriodSeconds === 0) dropOrRecreate(pod, plan);
  return plan;
}
