/** Gives the services the bytes that the project's record has for their tags. */
import { type Container, restoredDigestsOf } from "@revoada/workload/internal/objects";
import type { PulledImage, PullRecord } from "../cluster/pull-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { pinned, recreated, tagOf } from "../cluster/template-additions.ts";
import { containersIn, digestOf, type LiveWorkload } from "../cluster/workloads.ts";

/** Tells whether the service runs this image, or will when it starts. */
function runs({ workload, pods }: LiveWorkload, container: string, tag: string, image: string): boolean {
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
export function withRecordedImages(record: PullRecord, steps: readonly Step[]): readonly Step[] {
  return steps.map((step) =>
    containersIn(step.workload).reduce(
      (next, container) => withImage(next, container, record.get(container.name)),
      step,
    ),
  );
}
