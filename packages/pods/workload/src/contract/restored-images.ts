/** A restore or a rollback pins a workload to the bytes that it ran on the restored data. Its spec keeps the names that the user wrote. */
import type { ResourceRef } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";
import { controllerOf, groupOf, refTo } from "../helpers/objects.ts";
import type { KubernetesObject, ObjectMeta } from "../types/meta.ts";
import type { Pod, PodSpec, PodTemplateSpec } from "../types/pod.ts";
import { annotatedJson, imageContainers, type ImagePin, type ImagePins, isPin, withPins } from "./image-pins.ts";

/** On a workload: a JSON list of {@link RestoredPin}. The first that matches counts. Users can only remove or empty it. */
export const restoredImagesAnnotation: string = "revoada.dev/restored-images";
/** `kubectl rollout restart` sets this in the template. */
const restartAnnotation = "kubectl.kubernetes.io/restartedAt";

const workloadKinds: ReadonlySet<string> = new Set([
  "/ReplicationController",
  "apps/DaemonSet",
  "apps/Deployment",
  "apps/ReplicaSet",
  "apps/StatefulSet",
  "batch/CronJob",
  "batch/Job",
]);

/** Holds for the pods that have this container with this image, and no other rollout restart. */
export interface RestoredPin extends ImagePin {
  readonly container: string;
  readonly restartedAt?: string;
  /** As in `ImagePins`. */
  readonly architecture?: string;
  /** Only for the pod of this name. The pods of a StatefulSet have their own data, and may have run different versions. */
  readonly pod?: string;
}

/** A pod or a template. */
interface PodLike {
  readonly metadata?: Partial<ObjectMeta> | undefined;
  readonly spec: PodSpec;
}

/** True for the kinds of Kubernetes that have a pod template, and for references to them. */
export function isWorkloadKind({ apiVersion, kind }: Pick<KubernetesObject, "apiVersion" | "kind">): boolean {
  return workloadKinds.has(`${groupOf(apiVersion) ?? ""}/${kind}`);
}

function templateIn(workload: KubernetesObject): PodTemplateSpec | undefined {
  type Spec = { readonly template?: PodTemplateSpec; readonly jobTemplate?: { readonly spec?: Spec } };
  const { spec } = workload as { readonly spec?: Spec };
  return (spec?.jobTemplate?.spec ?? spec)?.template;
}

export function podTemplateOf(object: KubernetesObject): PodTemplateSpec | undefined {
  return isWorkloadKind(object) ? templateIn(object) : undefined;
}

export function restartOf(pod: PodLike | undefined): string | undefined {
  return pod?.metadata?.annotations?.[restartAnnotation];
}

/** The Deployment of a ReplicaSet, the CronJob of a Job, or else the object itself. */
export function topOwnerOf(
  object: KubernetesObject,
  index: { get(ref: ResourceRef): { readonly object: KubernetesObject } | undefined } | undefined,
): KubernetesObject {
  const reference = controllerOf(object);
  if (reference === undefined || !isWorkloadKind(reference)) return object;
  const owner = index?.get(refTo(reference, reference.name, object.metadata.namespace))?.object;
  return owner?.metadata.uid === reference.uid ? owner : object;
}

function isRestoredPin(value: unknown): value is RestoredPin {
  if (!isRecord(value)) return false;
  const { container, restartedAt = "", architecture = "", pod = "" } = value;
  return [container, restartedAt, architecture, pod].every((one) => typeof one === "string") && isPin(value);
}

/** The pins that a restore has given a workload. */
export function restoredPinsOf({ metadata }: KubernetesObject): readonly RestoredPin[] {
  const value = annotatedJson(metadata.annotations?.[restoredImagesAnnotation]);
  return Array.isArray(value) ? value.filter(isRestoredPin) : [];
}

/** Replaces the pins of a workload. */
export function annotatedWithPins<Type extends KubernetesObject>(workload: Type, pins: readonly RestoredPin[]): Type {
  const { [restoredImagesAnnotation]: before, ...others } = workload.metadata.annotations ?? {};
  const text = pins.length === 0 ? undefined : JSON.stringify(pins);
  if (text === before) return workload;
  const annotations = text === undefined ? others : { ...others, [restoredImagesAnnotation]: text };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}

/** The pins that hold for a pod or a template, at most one for each container. */
export function pinsFor(pod: PodLike, pins: readonly RestoredPin[]): readonly RestoredPin[] {
  const candidates = pins.filter(
    (pin) => pin.restartedAt === restartOf(pod) && (pin.pod === undefined || pin.pod === pod.metadata?.name),
  );
  return imageContainers(pod.spec).flatMap(
    ({ name, image }) => candidates.find((pin) => pin.container === name && pin.image === image) ?? [],
  );
}

/** By container: the digests to which a restore has pinned the present template of a workload. */
export function restoredDigestsOf(workload: KubernetesObject): ReadonlyMap<string, string> {
  // An item of a list has no `apiVersion`.
  const template = templateIn(workload);
  const pins = template === undefined ? [] : pinsFor(template, restoredPinsOf(workload));
  return new Map(pins.map(({ container, digest }) => [container, digest]));
}

/** In the form that a pod has them. */
export function asImagePins(pins: readonly RestoredPin[]): ImagePins {
  const architecture = pins.find((pin) => pin.architecture !== undefined)?.architecture;
  return {
    containers: Object.fromEntries(pins.map(({ container, image, digest }) => [container, { image, digest }])),
    ...(architecture !== undefined && { architecture }),
    isRestored: true,
  };
}

/** A new pod with those of its workload's pins that hold for it. */
export function withRestoredPins(pod: Pod, pins: readonly RestoredPin[]): Pod {
  const own = pins.length === 0 ? [] : pinsFor(pod, pins);
  return own.length === 0 ? pod : withPins(pod, { ...asImagePins(own), wasAsked: true, isOpen: true });
}
