/** A snapshot brings no data and renames no nodes: its volumes stay where they are, and its pods keep running. */
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  grantedAnnotation,
  isMemberNode,
  machineIdsOf,
  type Node,
  type VolumeAttachment,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { adapt, type Adaptation } from "./adaptation.ts";
import { kindOf, nameOf, ofKind } from "./kinds.ts";
import { withMarksOf } from "./machines.ts";
import type { VolumeEntry } from "./manifest.ts";
import { formerDataNote, isSameVolume, type Place, relocated } from "./relocation.ts";
import { volumeEntries } from "./volumes.ts";

type Objects = readonly KubernetesObject[];
const attachmentKind = "storage.k8s.io/VolumeAttachment";

function volumesIn(objects: Objects): readonly VolumeEntry[] {
  return volumeEntries(
    [...ofKind(objects, "PersistentVolume").values()],
    [...ofKind(objects, "PersistentVolumeClaim").values()],
  );
}

/** A machine that this cluster does not know may still write to its volume. Only the attachment keeps others off. */
function foreignGrants(saved: Objects, present: Objects): Objects {
  const known = [...ofKind<Node>(present, "Node").values()].flatMap(machineIdsOf);
  const attachments = ofKind<VolumeAttachment>(present, attachmentKind);
  const attached = [...attachments.values()].map(({ spec }) => spec.source.persistentVolumeName);
  return [...ofKind<VolumeAttachment>(saved, attachmentKind).values()].filter(({ metadata, spec }) => {
    const isForeign = metadata.annotations?.[grantedAnnotation]?.split(" ").every((id) => !known.includes(id));
    return isForeign && !attachments.has(metadata.name) && !attached.includes(spec.source.persistentVolumeName);
  });
}

/** A member that has yet to register finds its labels and taints. The controllers delete the Nodes of all others. */
function unregisteredNodes(saved: Objects, present: Objects): Objects {
  const nodes = ofKind(present, "Node");
  const csiNodes = [...ofKind(saved, "storage.k8s.io/CSINode").values()];
  return [...ofKind<Node>(saved, "Node").values()]
    .filter((node) => isMemberNode(node) && !nodes.has(nameOf(node)))
    .map((node) => {
      const metadata = { ...node.metadata, labels: {}, annotations: {} };
      return withMarksOf(
        node,
        { ...node, metadata, spec: { providerID: node.spec?.providerID ?? "" }, status: {} },
        csiNodes,
      );
    });
}

export function adaptSnapshot(
  saved: Objects,
  present: Objects,
  { isOnLink, newUid }: { readonly isOnLink: (address: string) => boolean; readonly newUid: () => string },
): Adaptation {
  const common = adapt({ saved, present, isOnLink, successorOf: (name) => name });
  const before = volumesIn(saved);
  const places = new Map<string, Place>();
  const notes = [...common.notes];
  for (const volume of volumesIn(present)) {
    const { node, path } = volume;
    const same = before.find((one) => isSameVolume(one, volume));
    if (same === undefined) notes.push(formerDataNote(volume));
    else if (node !== undefined && path !== undefined && path !== same.path)
      places.set(same.volume, { node, path }).set(same.name, { node, path });
  }
  const hasMoved = (object: KubernetesObject): boolean =>
    kindOf(object) === "Pod"
      ? claimRefsOf(object as Pod).some(({ namespace, name }) => places.has(`${namespace}/${name}`))
      : places.has(nameOf(object));
  return {
    notes,
    kept: [...common.kept, ...foreignGrants(saved, present), ...unregisteredNodes(saved, present)],
    change(object) {
      const changed = common.change(object);
      return changed && hasMoved(changed) ? relocated(changed, { nodes: new Map(), places, newUid }) : changed;
    },
  };
}
