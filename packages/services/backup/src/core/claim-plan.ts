/** What the restore of one claim writes. The other objects of its namespace stay as they are. */
import {
  localVolume,
  localVolumeName,
  type PersistentVolumeClaim,
  refOf,
  type StorageClass,
  storageClassRef,
  timestamp,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { BackupError } from "../errors.ts";
import { isProjectRecord, withClaimSettings } from "./compose-project.ts";
import { mustEnd, restartedPod } from "./ending-pods.ts";
import { ofKind } from "./kinds.ts";
import { bound, type NamespaceView, volumeOf } from "./namespace-claims.ts";
import type { NamespacePlan } from "./namespace-plan.ts";
import type { Place } from "./restored-volume.ts";

type View = Pick<NamespaceView, "present" | "newUid" | "wallMs">;

/** For a claim that no pod has used yet. */
function firstVolume(claim: PersistentVolumeClaim, place: Place, { present, newUid, wallMs }: View): KubernetesObject {
  const className = place.storage?.className ?? storageClassRef(claim).name;
  const made = localVolume(claim, ofKind<StorageClass>(present, "storage.k8s.io/StorageClass").get(className), place);
  if (claim.spec?.volumeName || ofKind(present, "PersistentVolume").has(localVolumeName(claim)))
    throw new BackupError("BACKUP_REFUSED", `claim ${claim.metadata.name} is not bound to the volume that it names`);
  return { ...made, metadata: { ...made.metadata, uid: newUid(), creationTimestamp: timestamp(wallMs) } };
}

/** `name` is `namespace/claim`. Throws `BACKUP_REFUSED`. */
export function planClaim(name: string, place: Place, view: View): NamespacePlan {
  const { present, wallMs } = view;
  const claim = ofKind<PersistentVolumeClaim>(present, "PersistentVolumeClaim").get(name);
  if (claim === undefined || claim.metadata.deletionTimestamp !== undefined)
    throw new BackupError("BACKUP_REFUSED", `claim ${name} is gone, or is being deleted`);
  const volume = volumeOf(claim, present) ?? firstVolume(claim, place, view);
  const pair = bound(claim, volume, { ...view, nodes: new Map(), places: new Map([[name, place]]) });
  const records = present.filter(isProjectRecord).map((record) => withClaimSettings(record, [claim], pair));
  const pods = [...ofKind<Pod>(present, "Pod").values()].filter((pod) => mustEnd(pod, [claim.metadata.name], false));
  const ends = pods.map((pod) => ({ pod, next: restartedPod(pod, wallMs) }));
  return {
    groups: [[...pair, ...records.filter((record) => !present.includes(record))]],
    stopped: ends.flatMap(({ next }) => next ?? []),
    deleted: ends.flatMap(({ pod, next }) => (next === undefined ? refOf(pod) : [])),
    replaces: false,
    notes: [],
  };
}
