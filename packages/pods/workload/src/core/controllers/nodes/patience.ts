import { withPatience } from "../../../contract/patience.ts";
import { withPause } from "../../../contract/pause.ts";
import { isSingletonPod, singletonGroupAnnotation } from "../../../contract/pod-marks.ts";
import { controllerOf } from "../../../helpers/objects.ts";
import { isPodActive } from "../../../helpers/pods.ts";
import type { Pod } from "../../../types/pod.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import type { Task } from "../../engine/tasks.ts";
import { type Moment, Plan } from "../plan.ts";
import { jobOf, toleratedMs, whyImmovable } from "./mobility.ts";
import { mayPause } from "./pause.ts";
import { needsConsentToMove } from "./standby-pods.ts";

function patienceMsOf(view: ClusterView, pod: Pod): number {
  const isNeverReplaced =
    controllerOf(pod) === undefined && pod.metadata.annotations?.[singletonGroupAnnotation] === undefined;
  if (isNeverReplaced || needsConsentToMove(view, pod) || whyImmovable(view, pod) !== undefined) return Infinity;
  // A Job loses its work, and perhaps its only attempt, when it is stopped.
  return toleratedMs(pod) ?? (jobOf(view, pod) === undefined ? 0 : view.sessionTimings.restartMs);
}

/** Offers a singleton the time for which no replacement would start anyway, and a pause after that if its volumes allow one. */
export function reconcilePatience(pod: Pod, view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  if (!isSingletonPod(pod) || !isPodActive(pod) || pod.spec.nodeName === undefined) return plan;
  const next = withPause(withPatience(pod, patienceMsOf(view, pod)), mayPause(view, pod));
  if (next !== pod) plan.put(next);
  return plan;
}

/** The tasks after a change of where pods can run: of members, their labels or their runtimes. */
export function mobilityTasks({ claims, silentSinceMs }: ClusterView): readonly Task[] {
  const tasks: Task[] = [];
  for (const { value } of claims.values())
    tasks.push({ controller: "patience", ref: { kind: "Pod", namespace: value.namespace, name: value.name } });
  for (const name of silentSinceMs.keys()) tasks.push({ controller: "lost-pods", ref: { kind: "Node", name } });
  return tasks;
}
