import { machinePathsOf } from "../../../contract/host-paths.ts";
import { unreachableTaint } from "../../../contract/node-problems.ts";
import { isRebooting } from "../../../contract/planned-reboot.ts";
import { isSingletonPod } from "../../../contract/pod-marks.ts";
import { isMemberNode } from "../../../contract/registered-node.ts";
import { ifGone, splitRemedy } from "../../../contract/remedies.ts";
import { conditionOf, withCondition } from "../../../helpers/conditions.ts";
import { controllerOf } from "../../../helpers/objects.ts";
import { isPodFinished } from "../../../helpers/pods.ts";
import { timeOf, timestamp } from "../../../helpers/time.ts";
import type { Condition } from "../../../types/meta.ts";
import type { Pod } from "../../../types/pod.ts";
import { type ClusterView, type NodeStanding, standingOf, taintOf } from "../../engine/cluster-view.ts";
import { claimRefsOf } from "../../engine/pod-claims.ts";
import { handOver } from "../../images/handover.ts";
import { externalUsesOf } from "../../storage/external-uses.ts";
import { whyVolumeStays } from "../../storage/fencing.ts";
import { dropOrRecreate } from "../displaced-pods.ts";
import { type Moment, Plan } from "../plan.ts";
import { describeWait, releaseIfStopped } from "./claim-release.ts";
import type { LossReason } from "./loss-reasons.ts";
import { forbidsOverlap, isSwitchedOff, jobOf, toleratedMs, whyImmovable } from "./mobility.ts";
import { awaitsDaemon } from "./pause.ts";
import { keptVolumeOf } from "./standby-pods.ts";

const component = "node-controller";
/** How long a pod that was created for an absent node waits for it, as in Kubernetes. */
const unknownNodeWaitMs = 40_000;

function notReady(pod: Pod, reason: LossReason, message: string, plan: Plan): void {
  const now = timestamp(plan.moment.wallMs);
  const condition: Condition = { type: "Ready", status: "False", reason, message };
  const conditions = withCondition(pod.status?.conditions, condition, now);
  if (conditions === pod.status?.conditions) return;
  if (plan.attemptFor(pod, () => plan.put({ ...pod, status: { ...pod.status, conditions } } as Pod)))
    plan.event({ about: pod, type: "Warning", reason, message, component });
}

/** Deletes a pod of a lost node, so that its controller replaces it. A pod of a Job that may have started fails instead, so that the Job counts it. */
function replace(view: ClusterView, pod: Pod, node: string, plan: Plan): void {
  const mayHaveRun = pod.status?.phase === "Running" || forbidsOverlap(view, pod);
  const fails = mayHaveRun && jobOf(view, pod) !== undefined && pod.metadata.deletionTimestamp === undefined;
  const reason = "NodeLost";
  const message = `node ${node} was lost, so the pod ${fails ? "failed" : "was deleted"}`;
  plan.event({ about: pod, type: "Warning", reason, message, component });
  // Any other pod was deleted by a user, or is marked as disrupted, which leads to its handover.
  if (!fails && pod.metadata.deletionTimestamp === undefined) handOver(pod, plan);
  if (!fails) return dropOrRecreate(pod, plan);
  const now = timestamp(plan.moment.wallMs);
  const ready = withCondition(pod.status?.conditions, { type: "Ready", status: "False", reason, message }, now);
  const conditions = withCondition(ready, { type: "DisruptionTarget", status: "True", reason, message }, now);
  plan.put({ ...pod, status: { ...pod.status, phase: "Failed", reason, message, conditions } } as Pod);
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

/** Adds the way out to a wait that has no end. A node that is lost only for its runtime or its session is not gone. */
function endless(view: ClusterView, node: string, message: string): string {
  const member = view.members.get(node);
  if (member?.hasLostSession === true) return splitRemedy(message).cause;
  return member?.isAlive === true ? message : `${splitRemedy(message).cause}. ${ifGone(node)}`;
}

/** Why a pod is not replaced although its node does not answer. Undefined if it is to be replaced. */
function whyStays(view: ClusterView, pod: Pod, node: string, plan: Plan): string | undefined {
  const isSingleton = isSingletonPod(pod);
  const isDeleted = pod.metadata.deletionTimestamp !== undefined;
  const silent = `node ${node} ${view.members.get(node)?.hasLostSession ? "has lost its session" : "does not answer"}`;
  if (!isDeleted && controllerOf(pod)?.kind === "DaemonSet") return silent;
  const kept = isDeleted ? undefined : keptVolumeOf(view, pod);
  if (!isDeleted && controllerOf(pod) === undefined && kept === undefined) return endless(view, node, silent);
  const immovable = isDeleted ? whyVolumeStays(view, pod) : whyImmovable(view, pod);
  if (immovable !== undefined) return endless(view, node, `${silent}; ${immovable}`);
  if (kept !== undefined)
    return kept.wait ?? `${silent}; it has the newest data of persistentvolumeclaim "${kept.claim}"`;
  if (isDeleted && isSwitchedOff(view, node, pod)) return undefined;
  const hasLocalClaim = claimRefsOf(pod).length > externalUsesOf(view, pod).length;
  if (!isSingleton && (forbidsOverlap(view, pod) || (isDeleted && hasLocalClaim)))
    return endless(view, node, `${silent}; the pod must not run twice`);
  if (isDeleted) return undefined;
  if (isRebooting(view.index.usable({ kind: "Node", name: node })) && machinePathsOf(pod.spec).length > 0)
    return `node ${node} reboots, and has the pod's hostPath`;
  const { wallMs } = plan.moment;
  const tolerated = toleratedMs(pod);
  if (tolerated === undefined) {
    // Also while it is pending: it may have started without being able to say so.
    const isWorking = !isSingleton && jobOf(view, pod) !== undefined;
    const mayReturn = view.sessions.has(node) && view.members.get(node)?.isAlive === false;
    return isWorking && mayReturn ? `${silent}; the Job waits until the node's session ends` : undefined;
  }
  const untilMs = (timeOf(taintOf(view, node, unreachableTaint)?.timeAdded) ?? wallMs) + tolerated;
  plan.again(untilMs);
  if (untilMs <= wallMs) return undefined;
  const tolerates = `${silent}; the pod tolerates that`;
  return tolerated === Infinity ? endless(view, node, tolerates) : `${tolerates} for ${tolerated / 1000} s`;
}

/** True for a pod that needs no session, on a node that lacks only that. It must stay in its Services, because nothing replaces it. */
function stillServes(view: ClusterView, pod: Pod, node: string): boolean {
  if (view.members.get(node)?.hasLostSession !== true) return false;
  return !isSingletonPod(pod) || view.patience.get(node)?.value.get(pod.metadata.uid ?? "") === Infinity;
}

function replaceIfSafe(view: ClusterView, pod: Pod, node: string, standing: NodeStanding, plan: Plan): void {
  const { uid = "" } = pod.metadata;
  if (!isSingletonPod(pod)) {
    // The node may just have announced a planned restart.
    plan.expectSession(node, view.sessions.get(node));
    replace(view, pod, node, plan);
  } else if (releaseIfStopped(view, node, uid, plan)) replace(view, pod, node, plan);
  else if (standing !== "restarting") notReady(pod, "WaitingForSessionEnd", describeWait(view, node, uid, plan), plan);
}

/** Releases the claims of pods that were force-deleted, or that finished without their agent's knowledge. */
function releaseOrphans(view: ClusterView, node: string, plan: Plan): void {
  for (const [uid, { value }] of view.claims) {
    if (value.node !== node) continue;
    const pod = view.index.withUid(uid)?.object as Pod | undefined;
    if (pod === undefined || isPodFinished(pod)) releaseIfStopped(view, node, uid, plan);
  }
}

/**
 * Handles the pods of a node that does not answer.
 *
 * A pod is replaced if another node can run it and its manifest does not ask to wait; a singleton only once it must have stopped. While the
 * daemon restarts, that applies only to singletons that are not paused. No pod waits for a removed node, except a singleton that may still run.
 */
export function reconcileLostPods(view: ClusterView, node: string, moment: Moment): Plan {
  const plan = new Plan(moment);
  if (!view.sessions.has(node)) releaseOrphans(view, node, plan);
  const standing = standingOf(view, node, moment.wallMs);
  if (standing === "alive") return plan;
  if (standing === "restarting") plan.again(view.sessions.get(node)?.value.backByMs ?? 0);
  const nodeObject = view.index.get({ kind: "Node", name: node })?.object;
  // A Node that was created through the API is managed by its creator.
  if (standing === "removed" && nodeObject !== undefined && !isMemberNode(nodeObject)) return plan;
  const isUnknown = standing === "removed" && !view.silentSinceMs.has(node);
  for (const { object } of view.index.podsOnNode(node)) {
    if (plan.isFull) break;
    const pod = object as Pod;
    const { creationTimestamp, deletionTimestamp } = pod.metadata;
    if (standing === "restarting" && (!isSingletonPod(pod) || view.sessions.has(node))) continue;
    if (standing === "restarting" && !isPodFinished(pod) && awaitsDaemon(view, pod, plan)) {
      notReady(pod, "WaitingForSessionEnd", `waiting for the daemon of node ${node} to return`, plan);
      continue;
    }
    const waitUntilMs =
      isUnknown || isPinnedReplacement(pod) ? (timeOf(creationTimestamp) ?? 0) + unknownNodeWaitMs : 0;
    if (!plan.hasWaited(waitUntilMs, unknownNodeWaitMs)) continue;
    if (isPodFinished(pod)) {
      if (standing === "removed" || deletionTimestamp !== undefined)
        plan.attemptFor(pod, () => dropOrRecreate(pod, plan));
      continue;
    }
    const stays = standing === "removed" ? undefined : whyStays(view, pod, node, plan);
    if (stays !== undefined) {
      if (standing === "lost" && !stillServes(view, pod, node)) notReady(pod, "NodeLost", stays, plan);
      continue;
    }
    const refusal = plan.attempt(() => replaceIfSafe(view, pod, node, standing, plan))?.refusal;
    // Services must stop sending to it all the same.
    if (refusal !== undefined) notReady(pod, "NodeLost", `node ${node} was lost, and the pod stays: ${refusal}`, plan);
  }
  return plan;
}
