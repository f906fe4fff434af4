import { existsSync } from "node:fs";
import { mkdir, readdir, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import type { CatalogObject, ObjectCatalog, Random } from "@revoada/fabric";
import { syncDirectory } from "@revoada/fabric/node";
import { keepWatching, shellWord, type TaskContext } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { removeTree } from "@revoada/utils/runtime";
import { storedFault, usableObject, uuidOf } from "@revoada/workload/internal/controller";
import {
  holdAnnotation,
  holdRef,
  isPlaceholder,
  isReclaimable,
  localVolume,
  localVolumeName,
  nodeOfClaim,
  nodeOfVolume,
  pathOfVolume,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
  storageClassRef,
  timestamp,
  toRestore,
  unsoundMark,
  valueOf,
  whyHeld,
  whyNoDirectory,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { whyDiskMissing } from "./volume-disk.ts";

export interface LocalVolumeOptions extends TaskContext {
  readonly node: string;
  readonly objects: ObjectCatalog;
  readonly random: Random;
  /** The parent of the volumes' directories. */
  readonly directory: string;
}

/** Marks a volume as kept by a reset. The mark is outside the volume, where no pod sees it. */
export function keptMark(volume: string): string {
  return join(dirname(dirname(volume)), "kept", basename(volume));
}

/** The marks of the volumes in `directory` that a restore has unpacked and no pod has used. The next restore may delete those. */
export function stagedMarks(directory: string): string {
  return join(dirname(directory), "staged");
}

/** With a new `id`, a later claim of the same name starts empty. */
export function directoryName(claim: { readonly namespace: string; readonly name: string }, id: string): string {
  return encodeURIComponent(`${claim.namespace}_${claim.name.slice(0, 128)}_${id}`);
}

/** Exempts all volumes in `directory` from reclaiming, each until a pod uses it again. */
export async function keepVolumes(directory: string): Promise<void> {
  await removeTree(stagedMarks(directory));
  for (const name of existsSync(directory) ? await readdir(directory) : []) {
    const mark = keptMark(join(directory, name));
    await mkdir(dirname(mark), { recursive: true, mode: 0o700 });
    await writeDurably(mark, [], { mode: 0o600 });
  }
}

/** The directory of a claim for a pod on this node. Creates the PersistentVolume on first use. Undefined if there is no such claim. */
export async function claimDirectory(
  options: LocalVolumeOptions,
  namespace: string,
  name: string,
  create: (path: string) => Promise<unknown> = (path) => mkdir(path, { recursive: true }),
  onVolume?: (volume: PersistentVolume) => void,
): Promise<string | { readonly problem: string } | undefined> {
  const { node, objects, directory } = options;
  const stored = await objects.get({ kind: "PersistentVolumeClaim", namespace, name });
  if (stored === undefined) return undefined;
  const claim = objectOf<PersistentVolumeClaim>(stored);
  const { uid } = claim.metadata;
  const refuse = (reason: string): { problem: string } => ({ problem: `persistentvolumeclaim "${name}" ${reason}` });
  const home = nodeOfClaim(claim);
  if (uid === undefined || home === undefined) return refuse("is not bound to a volume that this node can use");
  if (home !== node) return refuse(`has its data on node ${home}`);
  const hold =
    claim.metadata.annotations?.[holdAnnotation] === undefined ? undefined : await objects.get(holdRef(stored.ref));
  const held = whyHeld(hold?.lease === undefined ? undefined : objectOf(hold));
  if (held !== undefined) return refuse(held);

  const ref = { kind: "PersistentVolume", name: claim.spec?.volumeName || localVolumeName(claim) };
  const existing = await objects.get(ref);
  const volume = existing && objectOf<PersistentVolume>(existing);
  const isAwaited =
    volume && isPlaceholder(volume) && ref.name === localVolumeName(claim) && nodeOfVolume(volume) === node;
  if (volume !== undefined && !isAwaited) {
    const path = volume.spec?.claimRef?.uid === uid ? pathOfVolume(volume) : undefined;
    if (path === undefined) return refuse(`is not bound to persistentvolume "${ref.name}"`);
    // A move may have ended since the claim was read.
    if ((nodeOfVolume(volume) ?? node) !== node) return refuse(`has its data on node ${nodeOfVolume(volume)}`);
    const isOwn = dirname(resolve(path)) === resolve(directory);
    if ((isOwn || ref.name === localVolumeName(claim)) && !existsSync(path))
      return refuse(
        `has lost its directory on node ${node}. To start empty, run mkdir -p -m 777 ${shellWord(path)} there. ${toRestore(claim.metadata)}`,
      );
    const absence = isOwn ? undefined : await whyDiskMissing(volume, path, join(dirname(directory), "disks"));
    if (absence !== undefined) return refuse(`has no data on node ${node}: ${absence}`);
    const mark = join(path, unsoundMark);
    if (isOwn && existsSync(mark))
      return refuse(
        `was copied under a running program. Keep only its sound files, then run on node ${node}: rm ${mark}`,
      );
    onVolume?.(volume);
    if (isOwn) await rm(keptMark(resolve(path)), { force: true });
    if (isOwn) await rm(join(stagedMarks(directory), basename(resolve(path))), { force: true });
    return path;
  }
  // A move or a restore may have put the data of a deleted volume into any directory.
  if (existing === undefined && claim.spec?.volumeName)
    return refuse(`needs persistentvolume "${ref.name}", which does not exist`);
  const path = join(resolve(directory), directoryName({ namespace, name }, uid));
  const storedClass = await objects.get(storageClassRef(claim));
  const storageClass = storedClass && objectOf<StorageClass>(storedClass);
  // The node of a claim is only an annotation, which a copied manifest has too.
  const obstacle = isAwaited || existsSync(path) ? undefined : whyNoDirectory(claim, storageClass);
  if (obstacle !== undefined) return refuse(obstacle);
  // Once the volume is published, a missing directory means lost data.
  await create(path);
  for (const parent of [directory, dirname(directory)]) await syncDirectory(parent);
  const made = localVolume(claim, storageClass, { node, path });
  if (!(await publish(options, made, existing))) return claimDirectory(options, namespace, name, create, onVolume);
  onVolume?.(made);
  return path;
}

/** Resolves with false if somebody else has written the volume meanwhile. */
async function publish(
  { objects, clock, random }: LocalVolumeOptions,
  volume: PersistentVolume,
  placeholder: CatalogObject | undefined,
): Promise<boolean> {
  const ref = { kind: "PersistentVolume", name: volume.metadata.name };
  const uid = (placeholder && objectOf(placeholder).metadata.uid) ?? uuidOf(random.bytes(16));
  const metadata = { ...volume.metadata, uid, creationTimestamp: timestamp(clock.wallMs()) };
  const { succeeded } = await objects.write({
    expect: [{ ref, revision: placeholder?.revision ?? 0 }],
    writes: [{ type: "put", ref, value: valueOf({ ...volume, metadata }) }],
  });
  return succeeded;
}

/** True if an operator has made another volume for the directory or a part of it, as to give the data to a new claim. */
function isNamedByAnother(volumes: readonly CatalogObject[], path: string): boolean {
  return volumes
    .filter((one) => storedFault(one) === undefined)
    .map((one) => usableObject<PersistentVolume>(one))
    .some((one) => !isReclaimable(one) && pathOfVolume(one)?.split("/").includes(basename(path)));
}

/** A restore gives all objects one revision. A volume that has not changed since was released in the snapshot, and may have been rescued after it. */
async function isRestored({ node, objects }: LocalVolumeOptions, { revision }: CatalogObject): Promise<boolean> {
  return (await objects.get({ kind: "Node", name: node }))?.createRevision === revision;
}

async function reclaim(options: LocalVolumeOptions, stored: CatalogObject): Promise<void> {
  const { node, objects, directory, logger } = options;
  if (storedFault(stored) !== undefined) return;
  const volume = usableObject<PersistentVolume>(stored);
  if (!isReclaimable(volume) || nodeOfVolume(volume) !== node) return;
  const path = resolve(pathOfVolume(volume) ?? "/");
  // The path comes from the catalog: delete only what this node can have provisioned.
  if (dirname(path) !== resolve(directory)) return;
  const { items } = await objects.list({ group: "", kind: "PersistentVolume" });
  // The volume may have been rescued while this node was away, or deleted others.
  if (!items.some(({ ref, revision }) => ref.name === stored.ref.name && revision === stored.revision)) return;
  if (isNamedByAnother(items, path)) logger.info("keeping a directory that another volume names", { path });
  else if (!existsSync(keptMark(path)) && !(await isRestored(options, stored))) await removeTree(path);
  else if (existsSync(path))
    logger.warn("keeping the data of a volume that was released before a reset or restore", { path });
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
