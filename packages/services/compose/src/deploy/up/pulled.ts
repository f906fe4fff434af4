/** Gives the services the bytes that the project's record has for their tags. */
import { type Container, pinsOf, restoredDigestsOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { containersIn, type Running, type Workload } from "../workloads.ts";
import { pinned, recreated, tagOf } from "./additions.ts";
import type { PulledImage, PullRecord } from "./pull-record.ts";

/** Of a step of a plan, which imports this. */
interface Step {
  readonly workload: Workload;
  readonly live: Running | undefined;
  readonly isChanged: boolean;
  readonly isStart?: boolean;
  readonly restored?: readonly string[];
}

export function digestOf(pod: Pod, container: string): string | undefined {
  return pinsOf(pod)?.containers[container]?.digest;
}

/** True if the service runs these bytes, or will when it starts. */
function runs({ workload, pods }: Running, container: string, tag: string, image: string): boolean {
  if (tag + restoredDigestsOf(workload).get(container) === image) return true;
  return pods.length > 0 && pods.every((pod) => tag + digestOf(pod, container) === image);
}

function withImage(given: Step, container: Container, pulled: PulledImage | undefined): Step {
  const tag = tagOf(given.workload, container);
  if (!pulled?.image.startsWith(`${tag}@`)) return given;
  const { image, isRestored } = pulled;
  const step = isRestored ? { ...given, restored: [...(given.restored ?? []), container.name] } : given;
  if (image === container.image || (!isRestored && container.imagePullPolicy !== "IfNotPresent")) return step;
  const { live, isChanged } = step;
  const workload = pinned(step.workload, container, image);
  if (live === undefined || runs(live, container.name, tag, image)) return isChanged ? { ...step, workload } : step;
  return { ...step, workload: recreated(workload), isChanged: true, isStart: false };
}

/** Recreates the services whose tags a pull has moved, and gives the recorded bytes to all that get new containers. */
export function withPulled(record: PullRecord, steps: readonly Step[]): readonly Step[] {
  return steps.map((step) =>
    containersIn(step.workload).reduce(
      (next, container) => withImage(next, container, record.get(container.name)),
      step,
    ),
  );
}
