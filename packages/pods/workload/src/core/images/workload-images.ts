/** Which bytes workloads run, for a later restore of them. */
import {
  handoverKind,
  type ImageHandover,
  imageContainers,
  type ImagePins,
  parsePins,
  pinsOf,
  withPins,
} from "../../contract/image-pins.ts";
import { mirrorAnnotation, runtimeOfPod, workerAnnotation } from "../../contract/pod-marks.ts";
import {
  annotatedWithPins,
  asImagePins,
  isWorkloadKind,
  pinsFor,
  podTemplateOf,
  restartOf,
  type RestoredPin,
  restoredPinsOf,
} from "../../contract/restored-images.ts";
import { controllerOf, createdMs } from "../../helpers/objects.ts";
import { isPodActive, isPodFinished } from "../../helpers/pods.ts";
import type { Deployment, ReplicaSet, StatefulSet } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod, PodTemplateSpec } from "../../types/pod.ts";
import { currentReplicaSet } from "../controllers/deployment/revisions.ts";
import { revisionLabel } from "../controllers/revisions.ts";
import { architectureOf } from "./availability.ts";
import { handoverOf } from "./handover.ts";

/** What {@link imagesOfWorkloads} reads, besides the workloads themselves. Nodes are optional: they tell the architecture. */
export const imageSourceKinds: readonly { readonly group: string; readonly kind: string }[] = [
  { group: "", kind: "Pod" },
  { group: "apps", kind: "ReplicaSet" },
  { group: "batch", kind: "Job" },
  handoverKind,
];

/** The images of a workload, or of a pod that none of Kubernetes' workloads controls. Plain data, which can be stored. */
export interface WorkloadImages {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** The init and main containers of its template. */
  readonly containers: readonly {
    readonly name: string;
    readonly image: string;
    /** As in an `ImagePin`. Absent if it is not known. */
    readonly digest?: string;
    /** Present if no node may pull it. */
    readonly pullPolicy?: "Never";
  }[];
  /** During a rollout, these cover its older pods too. */
  readonly pins: readonly RestoredPin[];
  /** The names of its pull secrets, with those of its service account. */
  readonly secrets: readonly string[];
}

type Objects = readonly KubernetesObject[];

/** The objects by the uid of their controller, and the Nodes by name. */
interface Relations {
  readonly children: ReadonlyMap<string | undefined, Objects>;
  readonly nodes: ReadonlyMap<string, Node>;
}

const isPod = (object: KubernetesObject): object is Pod => object.apiVersion === "v1" && object.kind === "Pod";
const isHandover = (object: KubernetesObject): object is ImageHandover =>
  object.apiVersion === `${handoverKind.group}/v1` && object.kind === handoverKind.kind;
const newestFirst = (one: KubernetesObject, other: KubernetesObject): number => createdMs(other) - createdMs(one);

function listed(pins: ImagePins | undefined, restartedAt: string | undefined): readonly RestoredPin[] {
  return Object.entries(pins?.containers ?? {}).map(([container, { image, digest }]) => ({
    container,
    image,
    digest,
    ...(restartedAt !== undefined && { restartedAt }),
    ...(pins?.architecture !== undefined && !digest.startsWith("@") && { architecture: pins.architecture }),
  }));
}

/** The pods that were made from the workload's present template. Admission may have changed their images. */
function currentPods(workload: KubernetesObject, owners: Objects, pods: readonly Pod[]): readonly Pod[] {
  switch (workload.kind) {
    case "Deployment": {
      const uid = currentReplicaSet(workload as Deployment, owners as ReplicaSet[])?.metadata.uid;
      return pods.filter((pod) => controllerOf(pod)?.uid === uid);
    }
    case "StatefulSet": {
      const { metadata, status } = workload as StatefulSet;
      if (status?.observedGeneration !== metadata.generation) return [];
      return pods.filter((pod) => pod.metadata.labels?.[revisionLabel] === status?.updateRevision);
    }
    case "Job":
    case "Pod":
      return pods;
    default:
      return [];
  }
}

/** Keeps the first pin for each image of a container, and those of single pods that differ from it. */
function distinct(pins: readonly RestoredPin[]): readonly RestoredPin[] {
  const groups = Map.groupBy(pins, ({ container, image, restartedAt }) =>
    JSON.stringify([container, image, restartedAt]),
  );
  return [...groups.values()].flatMap((same) => {
    const { pod: _, ...common } = same[0] as RestoredPin;
    const ofPods = same.filter(({ pod }, at) => pod !== undefined && same.findIndex((one) => one.pod === pod) === at);
    return [...ofPods.filter(({ digest }) => digest !== common.digest), common];
  });
}

function imagesOf(
  workload: KubernetesObject,
  template: PodTemplateSpec,
  { children, nodes }: Relations,
): WorkloadImages {
  const childrenOf = ({ metadata: { uid } }: KubernetesObject): Objects => (uid && children.get(uid)) || [];
  const owners = childrenOf(workload).filter(isWorkloadKind);
  const dependents = isPod(workload) ? [workload] : [workload, ...owners].flatMap(childrenOf).toSorted(newestFirst);
  const all = dependents.filter(isPod);
  const current = currentPods(workload, owners, all);
  const pods = [...new Set([...current, ...all])];
  const ranBy = (pod: Pod): readonly RestoredPin[] =>
    listed(pinsOf(pod, architectureOf(nodes.get(pod.spec.nodeName ?? ""))), restartOf(pod)).map((pin) =>
      workload.kind === "StatefulSet" ? { ...pin, pod: pod.metadata.name } : pin,
    );
  const live = [...pods.filter(isPodActive).flatMap(ranBy), ...restoredPinsOf(workload)];
  // A stopped service has only the handover of its last pod.
  const past = [
    ...pods.filter((pod) => !isPodActive(pod)).flatMap(ranBy),
    ...dependents.filter(isHandover).flatMap(({ spec }) => listed(parsePins(spec?.pins), undefined)),
  ];
  const model = current[0] ?? template;
  const restartedAt = restartOf(template);
  const containers = imageContainers(model.spec).map(({ name, image, imagePullPolicy }) => {
    // Where a rollout has started no pod yet, the data belongs to what the older ones run under the same name.
    const same = [...live, ...past].filter((pin) => pin.container === name && pin.image === image);
    return {
      name,
      image,
      imagePullPolicy,
      pin: same.find((pin) => pin.restartedAt === restartedAt && live.includes(pin)) ?? same[0],
    };
  });
  const ofTemplate = containers.flatMap(({ pin }) => {
    if (pin === undefined) return [];
    const { restartedAt: _restartedAt, pod: _pod, ...rest } = pin;
    return { ...rest, ...(restartedAt !== undefined && { restartedAt }) };
  });
  const secrets = [template, ...pods].flatMap(({ spec }) => spec.imagePullSecrets ?? []);
  return {
    kind: workload.kind,
    namespace: workload.metadata.namespace ?? "default",
    name: workload.metadata.name,
    containers: containers.map(({ name, image, imagePullPolicy: pullPolicy, pin }) => {
      const digest = /@.*/.exec(image)?.[0] ?? pin?.digest;
      return { name, image, ...(digest !== undefined && { digest }), ...(pullPolicy === "Never" && { pullPolicy }) };
    }),
    pins: distinct([...ofTemplate, ...live]),
    secrets: [...new Set(secrets.flatMap(({ name }) => name || []))],
  };
}

/**
 * The bytes that the workloads among `objects` run, or ran last. `objects` must be of one instant, and include the {@link imageSourceKinds} of their
 * namespaces. Workloads without images are left out.
 */
export function imagesOfWorkloads(objects: Objects): readonly WorkloadImages[] {
  const children = Map.groupBy(objects, (one) => (isHandover(one) ? one.spec?.owner : controllerOf(one)?.uid));
  const nodes = new Map(objects.flatMap((one) => (one.kind === "Node" ? [[one.metadata.name, one as Node]] : [])));
  return objects.flatMap((object) => {
    const owner = controllerOf(object);
    if (owner !== undefined && isWorkloadKind(owner)) return [];
    const isOwnPod = isPod(object) && !isPodFinished(object) && !object.metadata.annotations?.[mirrorAnnotation];
    const template = isOwnPod ? object : podTemplateOf(object);
    if (template === undefined || runtimeOfPod(template) === "process") return [];
    return imagesOf(object, template, { children, nodes });
  });
}

export function isOf(images: WorkloadImages, { kind, metadata }: KubernetesObject): boolean {
  return (
    images.name === metadata.name && images.kind === kind && images.namespace === (metadata.namespace ?? "default")
  );
}

/**
 * An object as a restore must write it: the pods of a workload then run these images, until the user changes one or asks for a pull. Pods that exist
 * and run other bytes are replaced. A pod must already have the uid that it is written with. Other objects are returned as they are.
 */
export function withRestoredImages<Type extends KubernetesObject>(
  object: Type,
  images: readonly WorkloadImages[],
): Type {
  if (!isPod(object) && !isWorkloadKind(object)) return object;
  const pins = images.find((one) => isOf(one, object))?.pins;
  if (pins === undefined) return object;
  if (!isPod(object)) return annotatedWithPins(object, pins);
  return pins.length === 0 ? object : (withPins(object, asImagePins(pinsFor(object, pins))) as typeof object);
}

/**
 * An operator creates its pods anew after a restore, and has no template to pin. This object, written with the restore, gives the images of a saved
 * pod to its successor. Undefined for other pods.
 */
export function restoredHandover(pod: Pod, identity: Omit<ObjectMeta, "name">): ImageHandover | undefined {
  const owner = controllerOf(pod);
  const { annotations = {} } = pod.metadata;
  if (
    owner === undefined ||
    isWorkloadKind(owner) ||
    workerAnnotation in annotations ||
    mirrorAnnotation in annotations
  )
    return undefined;
  const pins = isPodActive(pod) ? pinsOf(pod) : undefined;
  if (pins === undefined) return undefined;
  const handover = handoverOf(pod, { containers: pins.containers, isRestored: true }, identity);
  // The pod itself may still exist, and leave a handover under its uid.
  const metadata = { ...handover.metadata, name: `restored-${handover.metadata.name}` };
  return { ...handover, metadata, spec: { ...handover.spec, isFromBackup: true } };
}
