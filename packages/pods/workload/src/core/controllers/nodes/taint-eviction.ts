import { isConditionTrue, withCondition } from "../../../helpers/conditions.ts";
import { durationMs } from "../../../helpers/int64.ts";
import { controllerOf } from "../../../helpers/objects.ts";
import { isPodActive } from "../../../helpers/pods.ts";
import { pastTimeOf, timeOf, timestamp } from "../../../helpers/time.ts";
import type { Node, Taint } from "../../../types/core.ts";
import type { Pod } from "../../../types/pod.ts";
import { notReadyTaint, startBlockedCondition } from "../../../contract/node-problems.ts";
import { mirrorAnnotation } from "../../../contract/pod-marks.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import { handOver } from "../../images/handover.ts";
import { concernsOtherRuntime } from "../../scheduler/runtimes.ts";
import { tolerates } from "../../scheduler/filters.ts";
import { type Moment, Plan } from "../plan.ts";
import { cutOffPods } from "./cut-off-pods.ts";
import { movableNow, toleratedMs } from "./mobility.ts";
import { shutdownPods } from "./shutdown-pods.ts";

/** The wait of a pod that is newer than the `not-ready` taint. Its owner may have named the node, and would do so again. */
const latePodWaitMs = 60_000;
/** How often a stranded pod looks for another node. */
const recheckMs = 5_000;

/** The wall time until which a pod tolerates a taint. */
function toleratedUntilMs({ spec, metadata }: Pod, taint: Taint, nowMs: number): number {
  const toleration = spec.tolerations?.find((candidate) => tolerates([candidate], taint));
  if (toleration === undefined) return nowMs;
  const sinceMs = Math.max(timeOf(taint.timeAdded) ?? nowMs, pastTimeOf(metadata.creationTimestamp, nowMs) ?? 0);
  const seconds = toleration.tolerationSeconds;
  return seconds === undefined ? Number.POSITIVE_INFINITY : sinceMs + durationMs(seconds);
}

function hasRunningContainer({ status }: Pod): boolean {
  return [status?.initContainerStatuses, status?.containerStatuses]
    .flat()
    .some((one) => one?.state?.running !== undefined);
}

/** True for a pod that has yet to start, or that is out of service because its node cannot restart it. */
export function awaitsStart(pod: Pod): boolean {
  const { phase, conditions } = pod.status ?? {};
  if (isConditionTrue(conditions, startBlockedCondition)) return !isConditionTrue(conditions, "Ready");
  // A pod is also pending while an init container restores or migrates its data.
  return phase === "Pending" && !hasRunningContainer(pod);
}

/** When a pod that waits on a node that cannot start it is due to be replaced. Infinity if it stays. */
function strandedUntilMs(pod: Pod, node: Node, notReady: Taint, nowMs: number): number {
  if (!awaitsStart(pod) || [undefined, "DaemonSet"].includes(controllerOf(pod)?.kind)) return Infinity;
  if (tolerates(pod.spec.tolerations, notReady) || concernsOtherRuntime(notReady, pod, node)) return Infinity;
  const sinceMs = timeOf(notReady.timeAdded) ?? 0;
  // A pod that has run may ask to stay with its files.
  const staysMs = pod.status?.phase === "Pending" ? 0 : (toleratedMs(pod) ?? 0);
  const createdMs = pastTimeOf(pod.metadata.creationTimestamp, nowMs) ?? 0;
  if (createdMs > sinceMs) return createdMs + Math.max(staysMs, latePodWaitMs);
  // Timestamps have whole seconds, and the replacement must be newer than the taint.
  return sinceMs + Math.max(staysMs, 1_000);
}

/** A Job's failure policy can tell an eviction from a failure by this condition. */
function disrupted(pod: Pod, { wallMs }: Moment): Pod {
  const condition = { type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager" } as const;
  const conditions = withCondition(pod.status?.conditions, condition, timestamp(wallMs));
  return { ...pod, status: { ...pod.status, conditions } };
}

/** Evicts the pods of a node that do not tolerate its `NoExecute` taints, those that it cannot start or stops for a shutdown, and those that nobody reaches there. */
export function reconcileTaints(node: Node, view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect === "NoExecute");
  const notReady = node.spec?.taints?.find(({ key }) => key === notReadyTaint);
  // Without the taint, a replacement could get the same node.
  const stopping = notReady === undefined ? [] : shutdownPods(node.metadata.name, view, moment.wallMs);
  const leaving = new Set([...cutOffPods(node, view, plan), ...stopping]);
  if (taints.length === 0 && notReady === undefined && leaving.size === 0) return plan;
  const pods = Array.from(view.index.podsOnNode(node.metadata.name), ({ object }) => object as Pod).filter(
    (pod) => isPodActive(pod) && pod.metadata.annotations?.[mirrorAnnotation] === undefined,
  );
  const moveTimeOf = (pod: Pod): number =>
    notReady === undefined ? Infinity : strandedUntilMs(pod, node, notReady, moment.wallMs);
  const due = pods.filter((pod) => moveTimeOf(pod) <= moment.wallMs);
  const movable = movableNow(view, due, moment.wallMs);
  for (const pod of pods) {
    if (plan.isFull) break;
    const moveAtMs = moveTimeOf(pod);
    const strands = movable.has(pod);
    if (!strands) plan.again(moveAtMs > moment.wallMs ? moveAtMs : moment.wallMs + recheckMs);
    const limitsMs = taints.map((taint) => toleratedUntilMs(pod, taint, moment.wallMs));
    const untilMs = Math.min(strands ? moveAtMs : Infinity, leaving.has(pod) ? moment.wallMs : Infinity, ...limitsMs);
    // A template with `nodeName` would otherwise be created and evicted in a tight loop.
    const evictAtMs = Math.max(untilMs, (pastTimeOf(pod.metadata.creationTimestamp, moment.wallMs) ?? 0) + 2_000);
    plan.again(evictAtMs);
    if (evictAtMs > moment.wallMs) continue;
    // The agent may be unable to confirm the deletion. A singleton's claim keeps it from running twice.
    const isForced = strands && !hasRunningContainer(pod);
    if (!plan.attemptFor(pod, () => (isForced ? plan.drop(pod) : plan.remove(disrupted(pod, moment))))) continue;
    if (plan.drops(pod)) handOver(pod, plan);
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
