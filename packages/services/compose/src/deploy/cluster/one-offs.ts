/**
 * The objects of `run`. They lack the project's label, so no Service selects the pod, and no `up` deletes them.
 *
 * A ConfigMap controls the pod. So the cluster deletes the pod with its machine, and at a move or a restore of its volume, and nothing creates it again.
 * A Job would, and a pod without a controller would hold up the failover of the whole app.
 */
import { isPodFinished } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import type { ProjectApi } from "../api/project-api.ts";
import { awaitStopped } from "./stop.ts";

/** On the objects of one run. The value is the name of its pod. */
export const runLabel = "compose.revoada.dev/run";
/** On a pod of `run --rm`: `attached` or `detached`. */
export const removalLabel = "compose.revoada.dev/remove";

/** The client of a pod that has ended reads its output and its exit code within this time, unless it has gone. */
const abandonedMs = 3_600_000;

export function isOneOff({ metadata }: KubernetesObject): boolean {
  return metadata.labels?.[runLabel] !== undefined;
}

export function listOneOffs(api: ProjectApi): Promise<readonly Pod[]> {
  return api.list<Pod>("Pod", { labelSelector: runLabel });
}

/** Stops and removes the run of this name, or all. */
export async function removeOneOffs(api: ProjectApi, name?: string): Promise<void> {
  const labelSelector = name === undefined ? runLabel : `${runLabel}=${name}`;
  const pods = await api.list<Pod>("Pod", { labelSelector });
  for (const pod of pods) await api.delete(pod);
  await awaitStopped(api, pods);
  for (const kind of ["Secret", "NetworkPolicy", "ConfigMap"])
    for (const object of await api.list(kind, { labelSelector })) await api.delete(object);
}

function isDue(pod: Pod): boolean {
  const removal = pod.metadata.labels?.[removalLabel];
  if (removal === undefined || !isPodFinished(pod)) return false;
  const finishedMs = Date.parse(pod.status?.containerStatuses?.[0]?.state?.terminated?.finishedAt ?? "");
  return removal === "detached" || Date.now() - finishedMs > abandonedMs;
}

/** Removes the runs with `--rm` that have ended without a client. Their names are then free. */
export async function removeEndedOneOffs(api: ProjectApi): Promise<void> {
  for (const { metadata } of (await listOneOffs(api)).filter(isDue)) await removeOneOffs(api, metadata.name);
}
