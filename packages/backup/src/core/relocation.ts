/** Fits the objects of a backup to the machines that it is restored on. */
import { isRecord } from "@revoada/fabric/util";
import { selectedNodeAnnotation } from "@revoada/workload/internal";
import {
  controllerOf,
  isPodFinished,
  type KubernetesObject,
  mirrorAnnotation,
  type Node,
  pendingPod,
  type Pod,
} from "@revoada/workload/objects";
import { movedVolume } from "@revoada/workload/unstable/volumes";

const hostnameLabel = "kubernetes.io/hostname";
const nameFields: readonly unknown[] = ["nodeName", hostnameLabel, selectedNodeAnnotation];

export interface Place {
  readonly node: string;
  readonly path: string;
}

export interface Relocation {
  readonly nodes: ReadonlyMap<string, string>;
  /** By the name of the volume, and by `namespace/claim`. */
  readonly places: ReadonlyMap<string, Place>;
  readonly newUid: () => string;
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

/** A pod that kept its uid could keep running on its old directory. Controllers replace theirs. */
function restarted(pod: Pod, { newUid }: Relocation): Pod | undefined {
  const { metadata } = pod;
  if (metadata.annotations?.[mirrorAnnotation] !== undefined) return undefined;
  if (isPodFinished(pod) || metadata.uid === undefined) return pod;
  if (controllerOf(pod) !== undefined || metadata.deletionTimestamp !== undefined) return undefined;
  return pendingPod({ ...pod, metadata: { ...metadata, uid: newUid() } });
}

/** A pod, a workload, a volume or a claim as it is restored; undefined if it is not. */
export function relocated(stored: KubernetesObject, relocation: Relocation): KubernetesObject | undefined {
  const object = renamed(stored, relocation.nodes);
  const { kind, metadata } = object;
  if (kind === "Pod") return restarted(object as Pod, relocation);
  const place = relocation.places.get([metadata.namespace ?? [], metadata.name].flat().join("/"));
  if (place === undefined) return object;
  if (kind === "PersistentVolume") return movedVolume(object, place);
  if (kind !== "PersistentVolumeClaim") return object;
  const annotations = { ...metadata.annotations, [selectedNodeAnnotation]: place.node };
  return { ...object, metadata: { ...metadata, annotations } };
}

/** Keys that the cluster derives from the machine. */
const ofMachine = /^(revoada\.dev|((node|topology|csi\.volume|volumes)\.)?kubernetes\.io)\//;

/** A node with the labels, annotations and taints that operators gave to the one that it stands for. */
export function withMarksOf(before: Node, node: Node): Node {
  const merged = (field: "labels" | "annotations"): Readonly<Record<string, string>> => ({
    ...Object.fromEntries(Object.entries(before.metadata[field] ?? {}).filter(([key]) => !ofMachine.test(key))),
    ...node.metadata[field],
  });
  const { taints = [] } = node.spec ?? {};
  const added = before.spec?.taints?.filter(
    ({ key }) => !ofMachine.test(key) && taints.every((one) => one.key !== key),
  );
  return {
    ...node,
    metadata: { ...node.metadata, labels: merged("labels"), annotations: merged("annotations") },
    ...(added?.length ? { spec: { ...node.spec, taints: [...taints, ...added] } } : {}),
  };
}
