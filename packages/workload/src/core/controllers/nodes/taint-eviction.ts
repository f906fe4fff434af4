import { withCondition } from "../../../helpers/conditions.ts";
import { durationMs } from "../../../helpers/int64.ts";
import { controllerOf, createdMs } from "../../../helpers/objects.ts";
import { isPodActive } from "../../../helpers/pods.ts";
import { timeOf, timestamp } from "../../../helpers/time.ts";
import type { Node, Taint } from "../../../types/core.ts";
import type { Pod } from "../../../types/pod.ts";
import { notReadyTaint } from "../../../contract/node-problems.ts";
import { isSingletonPod, mirrorAnnotation } from "../../../contract/pod-marks.ts";
import { tolerates } from "../../scheduler/filters.ts";
import { type Moment, Plan } from "../plan.ts";

/** The wall time until which a pod tolerates a taint. */
function toleratedUntilMs({ spec, metadata }: Pod, taint: Taint, nowMs: number): number {
  const toleration = spec.tolerations?.find((candidate) => tolerates([candidate], taint));
  if (toleration === undefined) return nowMs;
  const sinceMs = Math.max(timeOf(taint.timeAdded) ?? nowMs, timeOf(metadata.creationTimestamp) ?? 0);
  const seconds = toleration.tolerationSeconds;
  return seconds === undefined ? Number.POSITIVE_INFINITY : sinceMs + durationMs(seconds);
}

/** True for a replaceable pod that was placed before its node reported that it cannot start pods. Later pods are there by `nodeName`, and would return. */
function isStranded(pod: Pod, notReady: Taint): boolean {
  return (
    pod.status?.phase === "Pending" &&
    ![undefined, "DaemonSet"].includes(controllerOf(pod)?.kind) &&
    !isSingletonPod(pod) &&
    !tolerates(pod.spec.tolerations, notReady) &&
    createdMs(pod) <= (timeOf(notReady.timeAdded) ?? 0)
  );
}

/** A Job's failure policy can tell an eviction from a failure by this condition. */
function disrupted(pod: Pod, { wallMs }: Moment): Pod {
  const condition = { type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager" } as const;
  const conditions = withCondition(pod.status?.conditions, condition, timestamp(wallMs));
  return { ...pod, status: { ...pod.status, conditions } };
}

/** Evicts the pods of a node that do not tolerate its `NoExecute` taints, and pending pods if it is not ready. */
export function reconcileTaints(node: Node, pods: Iterable<{ readonly object: unknown }>, moment: Moment): Plan {
  const plan = new Plan(moment);
  const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect === "NoExecute");
  const notReady = node.spec?.taints?.find(({ key }) => key === notReadyTaint);
  if (taints.length === 0 && notReady === undefined) return plan;
  for (const { object } of pods) {
    if (plan.isFull) break;
    const pod = object as Pod;
    if (!isPodActive(pod) || pod.metadata.annotations?.[mirrorAnnotation] !== undefined) continue;
    const strands = notReady !== undefined && isStranded(pod, notReady);
    // Timestamps have whole seconds, and the replacement must be newer than the taint.
    const untilMs = strands
      ? (timeOf(notReady.timeAdded) ?? 0) + 1_000
      : Math.min(...taints.map((taint) => toleratedUntilMs(pod, taint, moment.wallMs)));
    // A template with `nodeName` would otherwise be created and evicted in a tight loop.
    const evictAtMs = Math.max(untilMs, createdMs(pod) + 2_000);
    plan.again(evictAtMs);
    if (evictAtMs > moment.wallMs) continue;
    // The agent may be unable to confirm the deletion.
    if (!plan.attemptFor(pod, () => (strands ? plan.drop(pod) : plan.remove(disrupted(pod, moment))))) continue;
    const message = `Marking for deletion Pod ${pod.metadata.namespace}/${pod.metadata.name}`;
    plan.event({
      about: pod,
      type: "Normal",
      reason: "TaintManagerEviction",
      message,
      component: "taint-eviction-controller",
    });
  }
  return plan;
}
