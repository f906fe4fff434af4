/** Restores one namespace. Its volumes are prepared first; then one commit writes its objects and ends its pods. */
import { uuidOf } from "@revoada/workload/internal/controller";
import { imagesOfWorkloads, withRestoredImages, type WorkloadImages } from "@revoada/workload/internal/images";
import { readAddressPool, workerAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { commitPlan, requireUnheld } from "./commit.ts";
import { requireReplace } from "./consent.ts";
import { isProjectRecord } from "./core/compose-project.ts";
import { kindOf, nameOf, ofKind, someOf } from "./core/kinds.ts";
import { reportOf, totalBytes, type VolumeEntry, volumePart, withoutVolumes } from "./core/manifest.ts";
import { isLeftBy } from "./core/namespace-claims.ts";
import { type NamespacePlan, planNamespace, restoredClaims } from "./core/namespace-plan.ts";
import { addressNotes, poolObjectIn } from "./core/network.ts";
import { omittedData, programKinds } from "./core/omitted.ts";
import { formerDataNote, type Place, type Relocation } from "./core/relocation.ts";
import type { BackupReport, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import { latestAccess, withLatestAccess } from "./latest-access.ts";
import { batchesOf, readPresent, readSaved, type SavedNamespace, validObjects } from "./namespace-objects.ts";
import { listObjects, listVolumes } from "./objects.ts";
import { openBackup, type OpenedBackup } from "./opened-backup.ts";
import { PathRestore } from "./paths/restore.ts";
import { chooseNodes, nodeFor, silentNodeNotes } from "./placement.ts";
import { ProjectLeases, type TakeLock } from "./project-leases.ts";
import { prepareImages, previewImages } from "./restore-images.ts";
import { replicate, saveResources, stage, type Staging, sweep, sweptOnFailure, waitingNotes } from "./staging.ts";
import { chooseStorages, planTargets } from "./targets.ts";

export type NamespaceOrder = RestoreOrder & { readonly namespace: string };
type Order = NamespaceOrder;

export interface OpenedNamespace {
  readonly backup: OpenedBackup;
  readonly saved: SavedNamespace;
}

interface Source {
  readonly order: Order;
  readonly backup: OpenedBackup;
  readonly saved: SavedNamespace;
  /** The saved objects that are in the namespace. */
  readonly inside: readonly KubernetesObject[];
  readonly images: readonly WorkloadImages[];
  readonly nodes: Relocation["nodes"];
  /** With the nodes that get them. */
  readonly volumes: readonly VolumeEntry[];
  readonly paths: PathRestore;
}

/** The deletion of an app can leave its namespace, so `latest` may have one with nothing to run or read in it. */
function requireContent(
  { summary, notes, otherWithFiles }: OpenedBackup,
  namespace: string,
  saved: SavedNamespace,
): void {
  const kinds = saved.objects.flatMap((one) => (one.metadata.namespace === namespace ? kindOf(one) : []));
  const hasApp = kinds.some((kind) => kind === "PersistentVolumeClaim" || programKinds.includes(kind));
  if (hasApp || (kinds.length > 0 && otherWithFiles === undefined)) return;
  const lack = kinds.length === 0 ? "no namespace" : "no program and no claim in namespace";
  const hint =
    otherWithFiles === undefined
      ? (notes.at(-1) ?? "see revoada backup list")
      : `backup ${otherWithFiles} has its data: give that id instead of latest`;
  throw new BackupError("BACKUP_NOT_FOUND", `backup ${summary.id} has ${lack} ${namespace}; ${hint}`);
}

export async function openNamespace(job: Job, { id, namespace, skip }: Order): Promise<OpenedNamespace> {
  const wants = (name: string): boolean => name.startsWith(`${namespace}/`) && !skip?.includes(name);
  const backup = await openBackup(job, id, job.host.clusterId, wants);
  const read = await readSaved(job, backup, namespace);
  // Pinned here, because a copy leaves out the pods that tell the digests.
  const images = imagesOfWorkloads(read.objects);
  const saved = { ...read, objects: read.objects.map((one) => withRestoredImages(one, images)) };
  requireContent(backup, namespace, saved);
  return { backup, saved };
}

async function openSource(job: Job, order: Order, opened: OpenedNamespace): Promise<Source> {
  const { host } = job;
  const { namespace, skip } = order;
  const latest = await latestAccess(job, opened.backup);
  const objects = withLatestAccess(namespace, opened.saved.objects, latest, () => uuidOf(host.random.bytes(16)));
  const saved = { ...opened.saved, objects };
  const backup = { ...opened.backup, notes: [...opened.backup.notes, ...latest.notes] };
  const { manifest } = backup;
  const isInside = (name: string): boolean => name.startsWith(`${namespace}/`);
  const inside = saved.objects.filter(({ metadata }) => metadata.namespace === namespace);
  const images = imagesOfWorkloads(inside.filter(({ metadata }) => !metadata.annotations?.[workerAnnotation]));
  const nodes = await chooseNodes(host, manifest, order);
  const homes = new Map((await listVolumes(host)).map(({ name, node }) => [name, node]));
  const own = withoutVolumes({ ...manifest, volumes: manifest.volumes.filter(({ name }) => isInside(name)) }, skip);
  const volumes = own.volumes.map((one) => ({ ...one, node: nodeFor(host, one, homes.get(one.name), nodes, order) }));
  const paths = await PathRestore.plan(job, backup, order, nodes);
  return { order, backup, saved, inside, images, nodes, volumes, paths };
}

/** Compares the backup with the cluster as it is now. */
async function compare(host: BackupHost, source: Source, places: Relocation["places"]) {
  const { order, backup, saved, inside, nodes, volumes } = source;
  const { random, isOnLink = () => true } = host;
  const present = await readPresent(host, order.namespace, saved);
  const objects = validObjects(present, saved);
  const newUid = (): string => uuidOf(random.bytes(16));
  const wallMs = host.clock.wallMs();
  const plan = planNamespace(order.namespace, {
    saved: saved.objects,
    unreadable: saved.unreadable,
    present: objects,
    nodes,
    places,
    newUid,
    wallMs,
  });
  const replaced = (await listVolumes(host)).filter((one) =>
    volumes.some(({ name, copy }) => copy && name === one.name),
  );
  const pool = readAddressPool(poolObjectIn(objects));
  const notes = [
    ...backup.notes,
    ...replaced.map((one) => formerDataNote(one)),
    ...plan.notes,
    ...[...ofKind(inside, "Service").values()].flatMap((one) => addressNotes(one, pool, isOnLink)),
    ...silentNodeNotes(
      host,
      [...ofKind<Pod>(objects, "Pod").values()].map(({ spec }) => spec.nodeName),
    ),
  ];
  if (saved.unreadable.length > 0)
    notes.push(`not restored, because invalid or unreadable: ${someOf(saved.unreadable)}`);
  if (plan.replaces && batchesOf(plan, present).length > 1)
    notes.push("warning: the objects are written in several steps. If that is interrupted, repeat the command");
  return { present, plan, notes };
}

function requireConsent({ replaces }: NamespacePlan, order: Order): readonly string[] {
  return requireReplace(order, replaces, `objects and data in namespace ${order.namespace}`);
}

async function stageVolumes(staging: Staging, { volumes, paths }: Source): Promise<ReadonlyMap<string, Place>> {
  const { job } = staging;
  const present = await listVolumes(job.host);
  const objects = await listObjects(job.host, "PersistentVolume");
  const places = new Map<string, Place>();
  for (const volume of volumes) {
    if (volume.copy === undefined && present.some(({ name }) => name === volume.name)) continue;
    const isLeft = objects.some((one) => nameOf(one) === volume.volume && isLeftBy(volume.name, one));
    const left = isLeft ? present.find((one) => one.volume === volume.volume) : undefined;
    const place = await stage(staging, volume, left);
    if (place !== undefined) places.set(volume.name, place);
  }
  await paths.stage();
  return places;
}

async function report(
  host: BackupHost,
  { backup, inside, volumes, paths }: Source,
  notes: readonly string[],
): Promise<BackupReport> {
  const { summary, manifest } = backup;
  const omitted = [
    ...omittedData(
      inside.filter((one) => programKinds.includes(kindOf(one))),
      manifest.paths,
    ),
  ];
  const content = manifest.blobs.length === 0 ? undefined : await host.content?.();
  const held = new Set(await content?.list());
  if (manifest.blobs.some(({ hash }) => !held.has(hash)))
    omitted.push("pushed images and files, of which this cluster lacks some");
  const bytes = totalBytes([...volumes, ...paths.entries].map(volumePart));
  const own = { ...manifest, volumes, paths: paths.entries, omitted, blobs: [], lostBlobs: [] };
  return reportOf({ ...summary, bytes }, own, [...notes, ...paths.notes]);
}

export async function restoreOpened(
  job: Job,
  order: Order,
  opened: OpenedNamespace,
  takeLock: TakeLock,
): Promise<BackupReport> {
  const { host } = job;
  const source = await openSource(job, order, opened);
  const { volumes } = source;
  await using leases = await ProjectLeases.open(job, order, source.inside.some(isProjectRecord));
  const storages = await chooseStorages(host, volumes, { saved: source.saved.objects, replacesAll: false }, order);
  const intended = volumes
    .filter(({ name }) => storages.has(name))
    .map(({ name, node = "" }) => [name, { node, path: "", storage: storages.get(name) }] as const);
  const preview = await compare(host, source, new Map(intended));
  // The holds of an operation end with it.
  if (leases.warnings.length === 0) requireUnheld(preview.present);
  const warnings = requireConsent(preview.plan, order);
  const programs = { ...source, objects: source.inside, replaces: preview.plan.replaces };
  if (order.dryRun === true) {
    const { notes } = await planTargets(job, volumes, storages, order);
    return report(host, source, [
      ...(await previewImages(job, programs)),
      ...preview.notes,
      ...notes,
      ...waitingNotes(volumes, new Map(), order),
      ...leases.warnings,
      ...warnings,
    ]);
  }

  const lock = await leases.take(takeLock);
  await sweep(job, lock);
  const targets = await planTargets(job, volumes, storages, order);
  await using images = await prepareImages(job, lock, programs, order);
  const staging = { job, lock, backup: source.backup, targets, order };
  const { places, notes } = await sweptOnFailure(job, lock, async () => {
    const staged = await stageVolumes(staging, source);
    const ofCopies = await replicate(staging, staged);
    const now = await compare(host, source, staged);
    requireUnheld(now.present);
    requireConsent(now.plan, order);
    const ofSaving = now.plan.replaces ? [await saveResources(job)] : [];
    return { places: staged, notes: [...now.notes, ...targets.notes, ...ofCopies, ...ofSaving] };
  });

  const { namespace } = order;
  const claims = restoredClaims(namespace, { places });
  const plan = async () => {
    const compared = await compare(host, source, places);
    await source.paths.swap(lock, leases);
    return compared;
  };
  notes.push(...(await commitPlan(job, lock, { namespace, claims, saved: source.saved, plan, leases })));
  await source.paths.restartHolders(lock);
  host.logger.info("restored a namespace", { id: source.backup.summary.id, namespace: order.namespace });
  await sweep(job, lock);
  return report(host, source, [...images.notes, ...notes, ...waitingNotes(volumes, places, order)]);
}
