/** Questions about the record of a project, which is the ConfigMap that each `up` leaves for the next. */
import { copyLabel } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { recordName } from "../../names.ts";
import type { ProjectRecord } from "../../record.ts";
import { isClaimedData, ofImage } from "../../storage/history.ts";
import { refusal } from "../api/errors.ts";
import { keyOf } from "../api/project-api.ts";

/** Tells whether an object belongs to a project that was restored under another name, and so is cut off from the network. */
export function isRestoredCopy(object: KubernetesObject | undefined): boolean {
  return object?.metadata.labels?.[copyLabel] !== undefined;
}

/** Refuses to deploy over a restored copy. The files would give it back its hosts, its ports and the live project's network shares. */
export function refuseRestoredCopy(object: KubernetesObject | undefined): void {
  if (object === undefined || !isRestoredCopy(object)) return;
  const { name, namespace = name, labels } = object.metadata;
  throw refusal(
    `${namespace} is a copy of ${labels?.[copyLabel]}, and the files would open it to the network. To remove it, run: revoada compose -p ${namespace} down --volumes`,
  );
}

export function isRecordObject(object: KubernetesObject): boolean {
  return keyOf(object) === `ConfigMap ${recordName}`;
}

/** The volumes whose files exist only in the project's claims. */
export function dataVolumesOf({ places, imageVolumes }: ProjectRecord): readonly string[] {
  const isEmptyHome = (volume: string): boolean =>
    volume.endsWith(ofImage) && imageVolumes.has(volume.slice(0, -ofImage.length));
  return [...places].flatMap(([volume, place]) => (isClaimedData(place) && !isEmptyHome(volume) ? volume : []));
}

/** Whether a project under another name would lack something. */
export function hasState({ flags, places }: ProjectRecord): boolean {
  return flags.size > 0 || [...places.values()].some((place) => place.startsWith("claim "));
}

export type VolumeKind = "volumes" | "anonymous" | "binds";

export function volumeKindOf(volume: string): VolumeKind {
  if (/^[./]/.test(volume)) return "binds";
  return volume.includes("/") ? "anonymous" : "volumes";
}
