/** Fits the objects of a backup to the machines that it is restored on. */
import { dayMs, isRecord } from "@revoada/utils";
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  isPodFinished,
  mirrorAnnotation,
  pinsOf,
  resumeAfterAnnotation,
  selectedNodeAnnotation,
  standbyIdAt,
  timeOf,
  withPins,
} from "@revoada/workload/internal/objects";
import { type KubernetesObject, pendingPod, type Pod } from "@revoada/workload/objects";
import { isProjectRecord, withRenamedNodes } from "./compose-project.ts";
import { kindOf, nameOf } from "./kinds.ts";
import type { VolumeEntry } from "./manifest.ts";
import { programKinds } from "./omitted.ts";
import { untilExpiry } from "./replaced.ts";
import { claimOfRestoredVolume, type Place, restoredVolume } from "./restored-volume.ts";

const hostnameLabel = "kubernetes.io/hostname";
const nameFields: readonly unknown[] = ["nodeName", hostnameLabel, selectedNodeAnnotation];

/** The kinds that can name a node. */
export const relocatedKinds: readonly string[] = [
  ...programKinds,
  "PersistentVolume",
  "PersistentVolumeClaim",
  "PodTemplate",
  "apps/ControllerRevision",
  "apps/ReplicaSet",
];

export type { Place };

export interface Relocation {
  readonly nodes: ReadonlyMap<string, string>;
  /** By the name of the volume, and by `namespace/claim`. */
  readonly places: ReadonlyMap<string, Place>;
  readonly newUid: () => string;
  /** The time of the restore. */
  readonly wallMs?: number;
}

/** Renames nodes in `nodeName`, selectors and affinities at any depth, so that templates and their revisions stay equal. */
function renamed<T>(value: T, nodes: Relocation["nodes"], isName = false): T {
  if (typeof value === "string") return isName ? ((nodes.get(value) ?? value) as T) : value;
  if (Array.isArray(value)) return value.map((one: unknown) => renamed(one, nodes, isName)) as T;
  if (!isRecord(value) || value instanceof Uint8Array) return value;
  const listsNames = value["key"] === hostnameLabel || value["key"] === "metadata.name";
  const fields = Object.entries(value).map(([key, inner]) => [
    key,
    renamed(inner, nodes, nameFields.includes(key) || (listsNames && key === "values")),
  ]);
  return Object.fromEntries(fields) as T;
}

/** A pod that kept its uid could keep running on its old directory. The new one runs the same bytes. Controllers replace theirs. */
function restarted(pod: Pod, { newUid, places }: Relocation): Pod | undefined {
  const { metadata } = pod;
  if (metadata.annotations?.[mirrorAnnotation] !== undefined) return undefined;
  if (isPodFinished(pod) || metadata.uid === undefined) return pod;
  if (controllerOf(pod) !== undefined || metadata.deletionTimestamp !== undefined) return undefined;
  const { nodeName, ...unbound } = pod.spec;
  const homes = claimRefsOf(pod).flatMap(({ namespace, name }) => places.get(`${namespace}/${name}`)?.node ?? []);
  const spec = homes.every((home) => home === nodeName) ? pod.spec : unbound;
  const pins = pinsOf(pod);
  const next = pendingPod({ ...pod, spec, metadata: { ...metadata, uid: newUid() } });
  return withPins(next, pins && { containers: pins.containers, isRestored: true });
}

/** The Job that removes deleted volumes would otherwise take their files from an older backup as soon as they are back. */
function delayedAnew(job: KubernetesObject, wallMs: number | undefined): KubernetesObject {
  const { annotations = {}, creationTimestamp } = job.metadata;
  const seconds = Number(annotations[resumeAfterAnnotation]);
  const createdMs = timeOf(creationTimestamp);
  if (wallMs === undefined || createdMs === undefined || !Number.isInteger(seconds)) return job;
  const delayMs = Math.max(0, wallMs - createdMs) + Math.min(1000 * seconds, 7 * dayMs);
  const delayed = { ...annotations, [resumeAfterAnnotation]: String(Math.ceil(delayMs / 1000)) };
  return { ...job, metadata: { ...job.metadata, annotations: delayed } };
}

/** A pod, a workload, a volume or a claim as it is restored; undefined if it is not. */
export function relocated(stored: KubernetesObject, relocation: Relocation): KubernetesObject | undefined {
  if (isProjectRecord(stored)) return withRenamedNodes(stored, relocation.nodes);
  if (!relocatedKinds.includes(kindOf(stored))) return stored;
  const object = renamed(stored, relocation.nodes);
  const { kind } = object;
  if (kind === "Pod") return restarted(object as Pod, relocation);
  if (kind === "Job") return delayedAnew(object, relocation.wallMs);
  const place = relocation.places.get(nameOf(object));
  if (place === undefined) return object;
  if (kind === "PersistentVolume") return restoredVolume(object, place);
  return kind === "PersistentVolumeClaim" ? claimOfRestoredVolume(object, place) : object;
}

export function isSameVolume(one: VolumeEntry, other: VolumeEntry): boolean {
  return one.volume === other.volume && one.uid === other.uid;
}

/** For a volume that no claim has after the restore. `isReplaced` is true if its claim gets data from the backup. */
export function formerDataNote({ name, volume, node, path, isProvisioned }: VolumeEntry, isReplaced = true): string {
  const id = standbyIdAt(path);
  const expires = isReplaced && isProvisioned === true;
  if (id !== undefined) {
    const stay = expires ? `${untilExpiry}. To delete it now,` : "until you";
    return `no rollback reaches the former data of ${name} or its history. It stays ${stay} run: revoada volume discard --pool ${id}`;
  }
  const place = path === undefined ? `its storage system, as ${volume}` : `${path} on ${node ?? "its node"}`;
  return `the former data of ${name} stays in ${place}${expires ? ` ${untilExpiry}` : ""}`;
}
