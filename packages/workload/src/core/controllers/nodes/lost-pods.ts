import { isSingletonPod } from "../../../contract/pod-marks.ts";
import { isMemberNode } from "../../../contract/registered-node.ts";
import { sessionTtlMs } from "../../../contract/session.ts";
import { hasSessionEnded, standingOf, type ClusterView } from "../../engine/cluster-view.ts";
import { conditionOf, withCondition } from "../../../helpers/conditions.ts";
import { controllerOf } from "../../../helpers/objects.ts";
import { timeOf, timestamp } from "../../../helpers/time.ts";
import { isPodFinished } from "../../../helpers/pods.ts";
import type { Condition } from "../../../types/meta.ts";
import type { Pod } from "../../../types/pod.ts";
import { Plan, type Moment } from "../plan.ts";

const component = "node-controller";
/** How long a pod that was created for an absent node waits for it, as in Kubernetes. */
const unknownNodeWaitMs = 40_000;

/** Describes when an unreachable node's session expires. This is an estimate: a new leader restarts every lease. */
export function untilSessionEnds(view: ClusterView, node: string, plan: Plan): string {
  if (!view.areSessionsComplete) return "the wait after the restore ends, which takes up to two minutes";
  const { wallMs } = plan.moment;
  const backByMs = view.sessions.get(node)?.value.backByMs ?? 0;
  const endMs = Math.max(backByMs, (view.silentSinceMs.get(node) ?? wallMs) + sessionTtlMs);
  plan.again(endMs + 1);
  return endMs < wallMs ? "its session ends, which is due" : `its session ends at ${timestamp(endMs)}`;
}

function notReady(pod: Pod, reason: string, message: string, plan: Plan): void {
  const now = timestamp(plan.moment.wallMs);
  const condition: Condition = { type: "Ready", status: "False", reason, message };
  const conditions = withCondition(pod.status?.conditions, condition, now);
  if (conditions === pod.status?.conditions) return;
  plan.put({ ...pod, status: { ...pod.status, conditions } } as Pod);
  plan.event({ about: pod, type: "Warning", reason, message, component });
}

/** Deletes a pod of a lost node, so that its controller replaces it. */
function replace(pod: Pod, node: string, plan: Plan): void {
  plan.drop(pod);
  const message = `node ${node} was lost, so the pod was deleted`;
  plan.event({ about: pod, type: "Warning", reason: "NodeLost", message, component });
}

/** True for a pod that got its node from a template and has not started. Its controller would create the same pod again at once. */
function isPinnedReplacement(pod: Pod): boolean {
  const { phase, conditions } = pod.status ?? {};
  return (
    ["v1", "apps/v1", "batch/v1"].includes(controllerOf(pod)?.apiVersion ?? "") &&
    pod.metadata.deletionTimestamp === undefined &&
    phase === "Pending" &&
    conditionOf(conditions, "PodScheduled") === undefined
  );
}

/** Releases the claims of force-deleted pods once the node's session has ended. */
function releaseOrphans(view: ClusterView, node: string, plan: Plan): void {
  if (!hasSessionEnded(view, node)) return;
  for (const [uid, { value }] of view.claims) {
    if (value.node !== node || view.index.withUid(uid) !== undefined) continue;
    plan.expectSession(node, undefined);
    plan.release(uid);
  }
}

/**
 * Handles the pods of an unreachable node.
 *
 * Pods with a controller are deleted at once, singletons after the node's session has ended. Bare pods and DaemonSet
 * pods wait for the node unless it was removed.
 */
export function reconcileLostPods(view: ClusterView, node: string, moment: Moment): Plan {
  const plan = new Plan(moment);
  releaseOrphans(view, node, plan);
  const standing = standingOf(view, node, moment.wallMs);
  if (standing === "restarting") plan.again(view.sessions.get(node)?.value.backByMs ?? 0);
  if (standing === "alive" || standing === "restarting") return plan;
  const nodeObject = view.index.get({ kind: "Node", name: node })?.object;
  // A Node that was created through the API is managed by its creator.
  if (standing === "removed" && nodeObject !== undefined && !isMemberNode(nodeObject)) return plan;
  const isUnknown = standing === "removed" && !view.silentSinceMs.has(node);
  for (const { object } of view.index.podsOnNode(node)) {
    if (plan.isFull) break;
    const pod = object as Pod;
    const waitUntilMs =
      isUnknown || isPinnedReplacement(pod) ? (timeOf(pod.metadata.creationTimestamp) ?? 0) + unknownNodeWaitMs : 0;
    plan.again(waitUntilMs);
    if (waitUntilMs > moment.wallMs) continue;
    const controller = controllerOf(pod);
    const waits = standing === "lost" && pod.metadata.deletionTimestamp === undefined;
    if (isPodFinished(pod)) {
      if (standing === "removed" || pod.metadata.deletionTimestamp !== undefined) plan.drop(pod);
    } else if (waits && (controller === undefined || controller.kind === "DaemonSet")) {
      notReady(pod, "NodeLost", `node ${node} does not answer`, plan);
    } else if (!isSingletonPod(pod)) {
      // The node may just have announced a planned restart.
      plan.expectSession(node, view.sessions.get(node));
      replace(pod, node, plan);
    } else if (hasSessionEnded(view, node)) {
      plan.expectSession(node, undefined);
      plan.release(pod.metadata.uid ?? "");
      replace(pod, node, plan);
    } else {
      const until = untilSessionEnds(view, node, plan);
      const message = `node ${node} does not answer and may still run the pod, which is replaced unless the node answers before ${until}`;
      notReady(pod, "WaitingForSessionEnd", message, plan);
    }
  }
  return plan;
}
