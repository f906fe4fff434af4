/** No program may have a directory mounted while it is moved. */
import { posix } from "node:path";
import { isPodFinished, stateIfLost } from "@revoada/workload/internal/objects";
import type { Pod, PodSpec } from "@revoada/workload/objects";
import { overlaps } from "../../../storage/history.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { isHelper } from "../../cluster/helper-pods.ts";
import type { DeletedVolume } from "./volume-choice.ts";

/** The first of the volumes that the containers mount, wholly or in part. */
export function mountedBy(spec: PodSpec, volumes: readonly DeletedVolume[]): DeletedVolume | undefined {
  const mounts = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ volumeMounts = [] }) => volumeMounts);
  const places = mounts.flatMap(({ name, subPath = "" }) => {
    const claim = spec.volumes?.find((one) => one.name === name)?.persistentVolumeClaim?.claimName;
    return claim === undefined ? [] : `claim ${posix.join(claim, subPath)}`;
  });
  return volumes.find(({ place }) => places.some((other) => overlaps(place, other)));
}

/** Rejects with `COMPOSE_REFUSED` if a pod mounts one of the volumes, unless the command can end it. */
export async function requireUnused(
  api: ProjectApi,
  volumes: readonly DeletedVolume[],
  isEnded: (pod: Pod) => boolean,
): Promise<void> {
  for (const pod of await api.list<Pod>("Pod")) {
    const used = isPodFinished(pod) || isHelper(pod) ? undefined : mountedBy(pod.spec, volumes);
    if (used === undefined) continue;
    const lost = stateIfLost(pod);
    if (lost?.phase === "blocked") throw refusal(`the volume ${used.volume} is out of reach: ${lost.text}`);
    if (!isEnded(pod)) throw refusal(`the pod ${pod.metadata.name} uses the volume ${used.volume}. End it first`);
  }
}
