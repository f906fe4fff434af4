import { isPodActive } from "../../../helpers/pods.ts";
import { timeOf } from "../../../helpers/time.ts";
import type { Node, Taint } from "../../../types/core.ts";
import type { Pod } from "../../../types/pod.ts";
import { mirrorAnnotation } from "../../../contract/pod-marks.ts";
import { tolerates } from "../../scheduler/filters.ts";
import { type Moment, Plan } from "../plan.ts";

/** The wall time until which a pod tolerates a taint. */
function toleratedUntilMs({ spec, metadata }: Pod, taint: Taint, nowMs: number): number {
  const toleration = spec.tolerations?.find((candidate) => tolerates([candidate], taint));
  if (toleration === undefined) return nowMs;
  const sinceMs = Math.max(timeOf(taint.timeAdded) ?? nowMs, timeOf(metadata.creationTimestamp) ?? 0);
  return sinceMs + (toleration.tolerationSeconds ?? Number.POSITIVE_INFINITY) * 1000;
}

/** Evicts the pods of a node that do not tolerate its `NoExecute` taints. */
export function reconcileTaints(node: Node, pods: Iterable<{ readonly object: unknown }>, moment: Moment): Plan {
  const plan = new Plan(moment);
  const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect === "NoExecute");
  if (taints.length === 0) return plan;
  for (const { object } of pods) {
    if (plan.isFull) break;
    const pod = object as Pod;
    if (!isPodActive(pod) || pod.metadata.annotations?.[mirrorAnnotation] !== undefined) continue;
    const untilMs = Math.min(...taints.map((taint) => toleratedUntilMs(pod, taint, moment.wallMs)));
    // A template with `nodeName` would otherwise be created and evicted in a tight loop.
    const evictAtMs = Math.max(untilMs, (timeOf(pod.metadata.creationTimestamp) ?? 0) + 2_000);
    plan.again(evictAtMs);
    if (evictAtMs > moment.wallMs) continue;
    plan.remove(pod);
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
