// An allocation that replaces a lost, drained or failed one runs the same bytes.
import {
  architectureOf,
  hasPinnedImages,
  type ImagePins,
  pinsOf,
  refusedRequests,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { driverConfig } from "../job/driver-config.ts";
import type { TaskGroup } from "../job/types.ts";
import type { Allocation, ClientNode, Job } from "../state/records.ts";
import type { State } from "../state/state.ts";
import type { Transaction } from "../state/transaction.ts";

/** Records what an allocation runs, because its pod may be gone before it is replaced. */
export function recordImages(tx: Transaction, allocation: Allocation, pod: Pod): void {
  const pins = pinsOf(pod, architectureOf(tx.get("kubeNodes", allocation.NodeName)));
  if (pins === undefined || allocation.images === null) return;
  const isDeletedByUser =
    pod.metadata.deletionTimestamp !== undefined &&
    allocation.DesiredStatus === "run" &&
    pod.status?.conditions?.some(({ type }) => type === "DisruptionTarget") !== true;
  tx.patch("allocations", allocation, { images: isDeletedByUser ? null : pins });
}

/** A new version of the job resolves tags anew, and so does a replacement that a user has asked for. */
export function inheritedImages(job: Job, previous: Allocation | undefined): ImagePins | undefined {
  if (previous?.versionId !== job.versionId || previous.DesiredTransition.ForceReschedule === true) return undefined;
  return previous.images ?? undefined;
}

/** A job that names the architecture or the node gets it, because an image can state a wrong architecture. */
function choosesArchitecture(job: Job, group: TaskGroup): boolean {
  const constraints = [job, group, ...group.Tasks].flatMap((block) => block.Constraints);
  return constraints.some(
    ({ LTarget, Operand }) => Operand === "=" && /\.arch\b|unique\.(host)?(name|id)/.test(LTarget),
  );
}

/** Why a node is known to be unable to run the group's images. It has said so about an earlier allocation, or a spare copy. */
export function wrongArchitecture(
  state: State,
  {
    job,
    group,
    previous,
  }: { readonly job: Job; readonly group: TaskGroup; readonly previous?: Allocation | undefined },
  { Name }: ClientNode,
): string | undefined {
  const node = state.get("kubeNodes", Name);
  const refused = node === undefined ? [] : refusedRequests(node);
  if (refused.length === 0 || choosesArchitecture(job, group)) return undefined;
  const images = group.Tasks.filter(({ Driver }) => Driver === "docker").map((task) => driverConfig(task).image);
  const pins = Object.values(inheritedImages(job, previous)?.containers ?? {});
  const found = refused.find(({ namespace, image, digest }) => {
    if (namespace !== job.Namespace) return false;
    const pin = pins.find((one) => one.image === image);
    return pin === undefined ? images.includes(image) : pin.digest === digest;
  });
  return found && `architecture of image "${found.image}"`;
}

/** Prefers a node that needs no pull. After a task has failed to start, this outweighs the other scores. */
export function imageScore(
  state: State,
  job: Job,
  previous: Allocation | undefined,
  { Name }: ClientNode,
): number | undefined {
  const pins = inheritedImages(job, previous);
  if (pins === undefined) return undefined;
  const node = state.get("kubeNodes", Name);
  if (node !== undefined && hasPinnedImages(node, job.Namespace, pins)) return 0;
  const hasStarted = Object.values(previous?.TaskStates ?? {}).every(({ StartedAt }) => StartedAt !== null);
  return previous?.ClientStatus === "failed" && !hasStarted ? -5 : -0.25;
}
