import { waitAtMost } from "@revoada/utils";
import { isStaticUid } from "../../contract/pod-marks.ts";
import { isCritical } from "../../core/agent/eviction.ts";
import type { Verdict } from "../../core/agent/pod-status.ts";
import type { TaskContext } from "../../helpers/retry.ts";
import type { PodWorker } from "../pods/pod-worker.ts";

/** Deleting a large volume can take this long. */
const evictionWaitMs = 60_000;

export function evictablePods(workers: readonly PodWorker[]): readonly PodWorker[] {
  return workers.filter(({ uid, pod, isEvictable }) => isEvictable && !isStaticUid(uid) && !isCritical(pod));
}

/** Evicts a pod, and logs that and any failure. */
export async function evictPod(worker: PodWorker, cause: Omit<Verdict, "reason">, context: TaskContext): Promise<void> {
  const { namespace, name: pod } = worker.pod.metadata;
  const logger = context.logger.child({ namespace, pod });
  logger.warn(worker.isFinished ? "deleting the files of a finished pod" : "evicting a pod", { reason: cause.message });
  const evicted = worker
    .evict({ reason: "Evicted", ...cause })
    .catch((error: unknown) => logger.warn("failed to evict a pod", { error }));
  await waitAtMost(evictionWaitMs, evicted, context);
}
