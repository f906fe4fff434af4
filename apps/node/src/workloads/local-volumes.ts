import { dirname, join, resolve } from "node:path";
import type { CatalogObject, ObjectCatalog, Random } from "@revoada/fabric";
import { removeTree } from "@revoada/fabric/runtime";
import {
  isReclaimable,
  keepWatching,
  localVolume,
  localVolumeName,
  nodeOfClaim,
  nodeOfVolume,
  objectOf,
  pathOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  storageClassRef,
  type StorageClass,
  type TaskContext,
  timestamp,
  uuidOf,
  valueOf,
} from "@revoada/workload";

export interface LocalVolumeOptions extends TaskContext {
  readonly node: string;
  readonly objects: ObjectCatalog;
  readonly random: Random;
  /** The parent of the volumes' directories. */
  readonly directory: string;
}

/** The directory of a claim for a pod on this node. Creates the PersistentVolume on first use. Undefined if there is no such claim. */
export async function claimDirectory(
  options: LocalVolumeOptions,
  namespace: string,
  name: string,
): Promise<string | { readonly problem: string } | undefined> {
  const { node, objects, directory, clock, random } = options;
  const stored = await objects.get({ kind: "PersistentVolumeClaim", namespace, name });
  if (stored === undefined) return undefined;
  const claim = objectOf<PersistentVolumeClaim>(stored);
  const { uid } = claim.metadata;
  const refuse = (reason: string): { problem: string } => ({ problem: `persistentvolumeclaim "${name}" ${reason}` });
  const home = nodeOfClaim(claim);
  if (uid === undefined || home === undefined)
    return refuse("has no node yet; only the scheduler assigns one, so use nodeSelector instead of nodeName");
  if (home !== node) return refuse(`has its data on node ${home}`);

  const ref = { kind: "PersistentVolume", name: claim.spec?.volumeName ?? localVolumeName(claim) };
  const existing = await objects.get(ref);
  if (existing !== undefined) {
    const volume = objectOf<PersistentVolume>(existing);
    const path = volume.spec?.claimRef?.uid === uid ? pathOfVolume(volume) : undefined;
    return path ?? refuse(`is not bound to persistentvolume "${ref.name}"`);
  }
  if (ref.name !== localVolumeName(claim)) return refuse(`needs persistentvolume "${ref.name}", which does not exist`);
  // With the uid in the path, a later claim of the same name starts empty.
  const path = join(resolve(directory), encodeURIComponent(`${namespace}_${name.slice(0, 128)}_${uid}`));
  const storageClass = await objects.get(storageClassRef(claim));
  const volume = localVolume(claim, storageClass && objectOf<StorageClass>(storageClass), { node, path });
  const metadata = { ...volume.metadata, uid: uuidOf(random.bytes(16)), creationTimestamp: timestamp(clock.wallMs()) };
  await objects.write({
    expect: [{ ref, revision: 0 }],
    writes: [{ type: "put", ref, value: valueOf({ ...volume, metadata }) }],
  });
  return path;
}

async function reclaim({ node, objects, directory }: LocalVolumeOptions, stored: CatalogObject): Promise<void> {
  const volume = objectOf<PersistentVolume>(stored);
  if (!isReclaimable(volume) || nodeOfVolume(volume) !== node) return;
  const path = resolve(pathOfVolume(volume) ?? "/");
  // The path comes from the catalog: delete only what this node can have provisioned.
  if (dirname(path) !== resolve(directory)) return;
  await removeTree(path);
  await objects.write({
    expect: [{ ref: stored.ref, revision: stored.revision }],
    writes: [{ type: "delete", ref: stored.ref }],
  });
}

/** Deletes this node's volumes that were released with the reclaim policy `Delete`, until the signal aborts. */
export function reclaimVolumes(options: LocalVolumeOptions): Promise<void> {
  const { objects, signal } = options;
  const selector = { group: "", kind: "PersistentVolume" };
  return keepWatching("failed to reclaim volumes", options, async () => {
    const { items, revision } = await objects.list(selector, { signal });
    for (const item of items) await reclaim(options, item);
    for await (const batch of objects.watch(selector, { fromRevision: (revision + 1) as typeof revision, signal }))
      for (const change of batch.type === "changes" ? batch.changes : [])
        if (change.type === "put") await reclaim(options, change.object);
  });
}
