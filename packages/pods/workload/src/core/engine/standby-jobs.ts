/** Whether the Jobs of a namespace wait for the controller of standby volumes, which runs on the leader. */
import { wantsStandbys } from "../../contract/job-copies.ts";
import type { PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterView } from "./cluster-view.ts";
import { usable } from "./object-index.ts";

/** True if a claim of the namespace has a standby volume. */
export function jobsAwaitCopies({ index }: ClusterView, namespace: string | undefined): boolean {
  return usable<PersistentVolumeClaim>([...index.ofKind("PersistentVolumeClaim", "", namespace)])
    .flatMap(({ object }) =>
      usable<PersistentVolume>([index.get({ kind: "PersistentVolume", name: object.spec?.volumeName ?? "" })]),
    )
    .some(({ object }) => wantsStandbys(object));
}
