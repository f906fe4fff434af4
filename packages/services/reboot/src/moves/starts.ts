/** Waits for moved pods, so that a machine that cannot run them stops the run. */
import { FabricError } from "@revoada/fabric";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { appsOn } from "./groups.ts";
import type { Whole } from "./layout.ts";
import { describeUnready, unreadyPods } from "./missing.ts";
import { patienceMs } from "./move-group.ts";
import type { Step } from "./step.ts";

const startMs = 2 * patienceMs;

/** Rejects unless the chosen pods get ready, of the workloads that were. */
export async function awaitStarts(step: Step, before: Whole, isChosen: (pod: Pod) => boolean): Promise<void> {
  const starting = (): Pod | undefined => unreadyPods(step, before).find((pod) => pod.spec.nodeName && isChosen(pod));
  const first = starting();
  if (first === undefined) return;
  step.report(`waiting for ${describeUnready(step, first)}`);
  if (await step.state.until(() => starting() === undefined, startMs)) return;
  const what = describeUnready(step, starting() ?? first);
  throw new FabricError("REBOOT_MOVE_FAILED", `waited ${startMs / 60_000} minutes for ${what}`);
}

/** True if no app is ready on the pod's node. That may have a new kernel that runs none, and must not get one app after the other. */
export function isOnUntriedNode({ state }: Step, { spec }: Pod): boolean {
  return !appsOn(state, spec.nodeName ?? "").some(({ groups }) => groups.every(({ pods }) => pods.every(isPodReady)));
}
