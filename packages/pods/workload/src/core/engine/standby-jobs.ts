/** Whether the Jobs of a namespace wait for the controller of standby volumes, which runs on the leader. */
import { historyPointHandler } from "../../contract/history-viewer.ts";
import { wantsStandbys } from "../../contract/job-copies.ts";
import type { Node } from "../../types/core.ts";
import type { PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterMember, ClusterView } from "./cluster-view.ts";
import { usable } from "./object-index.ts";

const earlierVersion = /^0\.[0-5]\./;

/** The handler came with the same release as the wait. A node that runs no pods has none, and is known by its version. */
function runsEarlierRelease({ index, members }: ClusterView, { name, version }: ClusterMember): boolean {
  const [node] = usable<Node>([index.get({ kind: "Node", name })]);
  const handlers = node?.object.status?.runtimeHandlers ?? [];
  if (handlers.length > 0) return handlers.every((one) => one?.name !== historyPointHandler);
  return earlierVersion.test(version) && [...members.values()].some((one) => one.version !== version);
}

/** False also while a node of an earlier release may lead, since that would never let a Job go on. */
export function jobsAwaitCopies(view: ClusterView, namespace: string | undefined): boolean {
  const { index, members } = view;
  const hasStandbys = usable<PersistentVolumeClaim>([...index.ofKind("PersistentVolumeClaim", "", namespace)])
    .flatMap(({ object }) =>
      usable<PersistentVolume>([index.get({ kind: "PersistentVolume", name: object.spec?.volumeName ?? "" })]),
    )
    .some(({ object }) => wantsStandbys(object));
  const mayLead = ({ isAlive, record }: ClusterMember): boolean => isAlive && record?.replica === "voter";
  return hasStandbys && ![...members.values()].some((one) => mayLead(one) && runsEarlierRelease(view, one));
}
