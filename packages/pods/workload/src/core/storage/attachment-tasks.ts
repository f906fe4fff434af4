import { attachedVolumeAnnotation, uniqueVolumeName, volumesOfNode } from "../../contract/external-volume.ts";
import { refOf } from "../../helpers/objects.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolume } from "../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { attachmentsByVolume, nodesByVolume, volumesByUniqueName } from "../engine/lookups.ts";
import { type IndexChange, kindKey, usable } from "../engine/object-index.ts";
import { claimRefsOf } from "../engine/pod-claims.ts";
import type { Task } from "../engine/tasks.ts";
import { podsUsing } from "./external-uses.ts";

function onNode(name: string, controller = "attach-detach"): Task {
  return { controller, ref: { kind: "Node", name } };
}

/** Everything that depends on who holds the volume with this unique name. */
function tasksOfVolume(view: ClusterView, name: string): readonly Task[] {
  const { index, silentSinceMs, claims } = view;
  const pods = podsUsing(view, name);
  const nodes = new Set([
    ...pods.map(({ spec }) => spec.nodeName ?? ""),
    ...index.find(attachmentsByVolume, name).map(({ object }) => object.spec.nodeName),
    ...index.find(nodesByVolume, name).map(({ ref }) => ref.name),
  ]);
  return [
    ...nodes.values().map((node) => onNode(node)),
    ...nodes.values().flatMap((node) => (silentSinceMs.has(node) ? [onNode(node, "lost-pods")] : [])),
    ...pods.flatMap((pod) => (claims.has(pod.metadata.uid ?? "") ? [{ controller: "patience", ref: refOf(pod) }] : [])),
    ...index.find(volumesByUniqueName, name).map(({ ref }) => ({ controller: "volume-binder", ref })),
  ];
}

/** The tasks after a node's session began or ended. */
export function nodeVolumeTasks(view: ClusterView, name: string): readonly Task[] {
  const volumes = volumesOfNode(view.index.usable({ kind: "Node", name }));
  return [onNode(name), ...volumes.flatMap((volume) => tasksOfVolume(view, volume))];
}

/** The unique names of the volumes that a change concerns. */
function concernedVolumes({ before, after }: IndexChange, { index }: ClusterView): readonly string[] {
  const objects = usable([before, after]).map(({ object }) => object);
  const nameOf = (volume: PersistentVolume | undefined): string | [] => (volume && uniqueVolumeName(volume)) ?? [];
  switch (kindKey((after ?? before).ref)) {
    case "/Node":
      return objects.flatMap(volumesOfNode);
    case "/PersistentVolume":
      return objects.flatMap(nameOf);
    case "/PersistentVolumeClaim":
      return objects.flatMap(({ spec }: PersistentVolumeClaim) =>
        nameOf(index.usable({ kind: "PersistentVolume", name: spec?.volumeName ?? "" })),
      );
    case "storage.k8s.io/VolumeAttachment":
      return objects.flatMap(({ metadata }) => metadata.annotations?.[attachedVolumeAnnotation] ?? []);
    case "storage.k8s.io/CSIDriver":
    case "storage.k8s.io/StorageClass":
      return [...index.ofKind("PersistentVolume")].flatMap(({ object }) => nameOf(object));
    default:
      return [];
  }
}

/** What must be looked at after a change that may move an external volume. */
export function attachmentTasks(change: IndexChange, view: ClusterView): readonly Task[] {
  const { before, after } = change;
  const { ref } = after ?? before;
  if (kindKey(ref) === "/Pod") {
    const users = usable<Pod>([before, after])
      .map(({ object }) => object)
      .filter((pod) => pod.spec.nodeName && claimRefsOf(pod).length > 0 && !isPodFinished(pod));
    const isUnchanged = users.length === 2 && users[0]?.metadata.uid === users[1]?.metadata.uid;
    return isUnchanged ? [] : users.map(({ spec }) => onNode(spec.nodeName ?? ""));
  }
  const tasks = [...new Set(concernedVolumes(change, view))].flatMap((name) => tasksOfVolume(view, name));
  return kindKey(ref) === "/Node" ? [onNode(ref.name), ...tasks] : tasks;
}
