/** What the catalog ties to a node. */
import type { ObjectCatalog, PrivateCatalog, ReadOptions, ResourceSelector } from "@revoada/fabric";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import type { CoreContext } from "@revoada/host/internal/service";
import { allStored } from "@revoada/pod-host/internal/volumes";
import { usableObject } from "@revoada/workload/internal/controller";
import { grantedAnnotation, machineIdsOf, type Node, type VolumeAttachment } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { reading } from "../overview/overview.ts";
import type { RemovalTarget } from "./reports.ts";

export interface Stored {
  readonly catalog: PrivateCatalog;
  readonly objects: ObjectCatalog;
}

export const attachmentKind = { group: "storage.k8s.io", kind: "VolumeAttachment" } as const;

export function storedIn(catalog: PrivateCatalog): Stored {
  return { catalog, objects: objectCatalog(catalog, storedObjectCodec(defaultFormats())) };
}

export function storedOn({ cluster }: CoreContext, options: ReadOptions): Stored {
  return storedIn(reading(cluster.catalog(), options));
}

export async function listAll<Type extends KubernetesObject>(
  stored: Stored,
  selector: ResourceSelector,
): Promise<readonly Type[]> {
  return (await allStored(stored, selector)).map((one) => usableObject<Type>(one));
}

/** The ids of the machine that was given the volume. */
export function grantedIdsOf({ metadata }: VolumeAttachment): readonly string[] {
  return metadata.annotations?.[grantedAnnotation]?.split(" ") ?? [];
}

/** Without a name, only those that the machine left behind: the id may be an earlier key of a member. */
export async function attachmentsOf(
  stored: Stored,
  { id = "", name }: RemovalTarget,
): Promise<readonly VolumeAttachment[]> {
  const all = await listAll<VolumeAttachment>(stored, attachmentKind);
  if (name !== undefined) return all.filter(({ spec }) => spec.nodeName === name);
  const present = new Set((await listAll<Node>(stored, { group: "", kind: "Node" })).flatMap(machineIdsOf));
  return all.filter((one) => grantedIdsOf(one).includes(id) && !grantedIdsOf(one).some((each) => present.has(each)));
}
