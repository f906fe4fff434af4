/** When a singleton on a silent node has provably stopped. */
import { ifGone } from "../../../contract/remedies.ts";
import { timestamp } from "../../../helpers/time.ts";
import type { Pod } from "../../../types/pod.ts";
import { type ClusterView, hasSessionEnded } from "../../engine/cluster-view.ts";
import type { Plan } from "../plan.ts";
import { isSwitchedOff, whyImmovable } from "./mobility.ts";
import { consentFor, isGivenUp } from "./standby-pods.ts";

/** The time by which the node may let a pod outlast its session. */
function patienceMsOf(view: ClusterView, node: string, uid: string): number {
  const patienceMs = view.patience.get(node)?.value.get(uid) ?? 0;
  const pod = view.index.withUid(uid)?.object as Pod | undefined;
  if (patienceMs === 0 || isSwitchedOff(view, node, pod) || isGivenUp(view, node, uid)) return 0;
  if (view.members.has(node)) return patienceMs;
  // A removed node can confirm nothing. Its removal alone starts no second copy: that takes the deletion of its record, the pod or what held it there.
  const isDeleted = pod === undefined || pod.metadata.deletionTimestamp !== undefined;
  return isDeleted || whyImmovable(view, pod) !== undefined ? 0 : patienceMs;
}

function patienceLeftMs(view: ClusterView, node: string, uid: string, { moment }: Plan): number {
  const { monotonicMs = moment.wallMs } = moment;
  return (view.sessionlessSinceMs.get(node) ?? monotonicMs) + patienceMsOf(view, node, uid) - monotonicMs;
}

/** Releases a pod's claim if the node's session has ended and the pod's patience is used up. Otherwise returns false. */
export function releaseIfStopped(view: ClusterView, node: string, uid: string, plan: Plan): boolean {
  if (!hasSessionEnded(view, node)) return false;
  const leftMs = patienceLeftMs(view, node, uid, plan);
  plan.again(plan.moment.wallMs + Math.ceil(leftMs));
  if (leftMs > 0) return false;
  plan.expectSession(node, undefined);
  plan.expectPatience(node, view.patience.get(node));
  plan.release(uid);
  return true;
}

/** Describes what the replacement of a pod waits for. A time is an estimate: a new leader restarts every lease. */
export function describeWait(view: ClusterView, node: string, uid: string, plan: Plan): string {
  const waiting = `waiting for node ${node}`;
  if (!view.areSessionsComplete) return `${waiting} for up to two minutes after the restore`;
  const patienceMs = patienceMsOf(view, node, uid);
  if (patienceMs === Infinity) return consentFor(view, node, uid) ?? `${waiting}. ${ifGone(node)}`;
  if (patienceMs > 0) return `${waiting} until its session has been over for ${patienceMs / 1000} s`;
  const { wallMs } = plan.moment;
  const backByMs = view.sessions.get(node)?.value.backByMs ?? 0;
  const endMs = Math.max(backByMs, (view.silentSinceMs.get(node) ?? wallMs) + view.sessionTimings.ttlMs);
  plan.again(endMs + 1);
  return `${waiting} until its session ends${endMs < wallMs ? ", which is due" : ` at ${timestamp(endMs)}`}`;
}
