/** Restores a whole cluster. All data is first put where nothing uses it; then one commit replaces the catalog. */
import { privateKey } from "@revoada/fabric/objects";
import { encodeRecord, recordKey } from "@revoada/service-kit/internal";
import { ignore } from "@revoada/utils";
import { uuidOf } from "@revoada/workload/internal/controller";
import { imagesOfWorkloads, withRestoredImages, type WorkloadImages } from "@revoada/workload/internal/images";
import {
  claimRange,
  ifGone,
  isPodFinished,
  mirrorAnnotation,
  patienceRange,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { requireReplace } from "./consent.ts";
import { adapt, type Adaptation, adaptedKinds } from "./core/adaptation.ts";
import { isProjectRecord, withClaimSettings, withRenamedNodes } from "./core/compose-project.ts";
import { handoversFor } from "./core/images.ts";
import { kindOf, ofKind } from "./core/kinds.ts";
import { reportOf, resourcesPart, type VolumeEntry, withoutVolumes } from "./core/manifest.ts";
import { idOf } from "./core/namespace-plan.ts";
import { omittedData, programKinds } from "./core/omitted.ts";
import { formerDataNote, isSameVolume, type Place, relocated, type Relocation } from "./core/relocation.ts";
import type { BackupReport, BackupState, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import { type LatestAccess, latestAccess } from "./latest-access.ts";
import { listObjects, listVolumes } from "./objects.ts";
import { openBackup, type OpenedBackup } from "./opened-backup.ts";
import { PathRestore } from "./paths/restore.ts";
import { chooseNodes } from "./placement.ts";
import { ProjectLeases, type TakeLock } from "./project-leases.ts";
import { readReplaced, replacedRecord } from "./replaced/store.ts";
import { stageContent } from "./restore-content.ts";
import { prepareImages, previewImages } from "./restore-images.ts";
import { isWithin, presentObjects, restoreTransform, type Survey, survey } from "./restored-entries.ts";
import { scratchFile } from "./scratch.ts";
import { replicate, saveResources, stage, type Staging, sweep, sweptOnFailure, waitingNotes } from "./staging.ts";
import { readBackupState, repositoryRecord, stateRecord } from "./store.ts";
import { chooseStorages, listClasses, planTargets, storageKinds } from "./targets.ts";

/** They are about pods that are not restored. */
const droppedRanges = [claimRange, patienceRange].map(({ start, end }) => ({
  start: privateKey(workloadKeys, start),
  end: privateKey(workloadKeys, end),
}));

interface Plan {
  readonly backup: OpenedBackup;
  readonly surveyed: Survey;
  readonly latest: LatestAccess;
  readonly images: readonly WorkloadImages[];
  readonly nodes: Relocation["nodes"];
  /** With the nodes that get them. */
  readonly volumes: readonly VolumeEntry[];
}

async function listPods(host: BackupHost): Promise<readonly Pod[]> {
  const all = await listObjects<Pod>(host, "Pod");
  return all.filter(({ metadata }) => metadata.annotations?.[mirrorAnnotation] === undefined);
}

async function isInUse(host: BackupHost, { summary }: OpenedBackup): Promise<boolean> {
  const has = async (kind: string): Promise<boolean> =>
    (await host.objects.list({ group: "", kind }, { limit: 1, count: false })).items.length > 0;
  if (summary.cluster === host.clusterId || (await listPods(host)).length > 0) return true;
  return (await has("PersistentVolume")) || has("Secret");
}

async function requireConsent(host: BackupHost, backup: OpenedBackup, order: RestoreOrder): Promise<readonly string[]> {
  const busy = new Set((await listPods(host)).filter((pod) => !isPodFinished(pod)).map(({ spec }) => spec.nodeName));
  const silent = host.nodes.list().find(({ name, isAlive }) => !isAlive && busy.has(name));
  if (silent !== undefined)
    throw new BackupError(
      "BACKUP_REFUSED",
      `node ${silent.name} is down and may still run pods. ${ifGone(silent.name)}`,
    );
  if (order.replace === true) return [];
  return requireReplace(order, await isInUse(host, backup), "all resources of a cluster in use");
}

/** The state of backups after the restore: a new cluster without settings continues the schedule. */
function stateAfter(host: BackupHost, { summary, manifest }: OpenedBackup, state: BackupState): BackupState {
  if (summary.cluster === host.clusterId) return state;
  const settings = state.settings ?? (manifest.settings && { ...manifest.settings, sinceMs: host.clock.wallMs() });
  return { ...state, settings, restoredFrom: summary.cluster };
}

/** Compares the backup with the cluster as it is now. */
async function adaptationOf(host: BackupHost, { backup, surveyed, nodes, volumes }: Plan): Promise<Adaptation> {
  const { catalog, isOnLink = () => true } = host;
  const successorOf = (name: string): string => nodes.get(name) ?? name;
  const adaptation = adapt({ saved: surveyed.saved, present: await presentObjects(catalog), successorOf, isOnLink });
  const replaced = (await listVolumes(host)).filter(
    (one) => !volumes.some((other) => isSameVolume(one, other) && !other.copy),
  );
  const { schedule, location } = stateAfter(host, backup, await readBackupState(catalog)).settings ?? {};
  const notes = [
    ...backup.notes,
    ...[...nodes].flatMap(([from, to]) => (from === to ? [] : `node ${to} takes the place of ${from}`)),
    ...replaced.map((one) =>
      formerDataNote(
        one,
        volumes.some(({ name, copy }) => copy && name === one.name),
      ),
    ),
    ...adaptation.notes,
    ...(schedule === undefined ? [] : [`the schedule "${schedule}" continues, with the repository ${location}`]),
  ];
  return { ...adaptation, notes };
}

/** The present classes that the order has given to volumes, and that the backup lacks. */
async function chosenClasses(
  host: BackupHost,
  { saved }: Survey,
  places: Relocation["places"],
): Promise<readonly KubernetesObject[]> {
  const chosen = [...places.values()].flatMap(({ storage }) => (storage?.isClassChanged ? storage.className : []));
  const own = ofKind(saved, "storage.k8s.io/StorageClass");
  return (await listClasses(host)).filter(({ metadata: { name } }) => chosen.includes(name) && !own.has(name));
}

/** Replaces the catalog, and returns the notes. The cluster keeps its repository if it has one. */
async function commit({ host, signal }: Job, plan: Plan, places: Relocation["places"]): Promise<readonly string[]> {
  const { backup, surveyed, images, nodes } = plan;
  const { catalog, keys } = host;
  await keys.importKeys(backup.manifest.keys);
  const state = await readBackupState(catalog);
  const next = stateAfter(host, backup, state);
  const secretKey = recordKey(repositoryRecord);
  const repository = await catalog.get(secretKey);
  const dropped = new Set(backup.manifest.leasedKeys);
  if (next.settings === undefined) dropped.add(secretKey.toHex());
  const { kept, change, notes } = await adaptationOf(host, plan);
  const relocation = { nodes, places, newUid: () => uuidOf(host.random.bytes(16)), wallMs: host.clock.wallMs() };
  const handovers = handoversFor(surveyed.saved, [], relocation);
  const claims = [...ofKind(surveyed.saved, "PersistentVolumeClaim").values()];
  const fitted = claims.flatMap((claim) => relocated(claim, relocation) ?? []);
  const replaced = await readReplaced(host).catch(ignore("data that is not listed stays on its disk", []));
  const transform = await restoreTransform(catalog, surveyed, {
    kept: [
      ...kept.filter((one) => !handovers.some((other) => idOf(other) === idOf(one))),
      ...handovers,
      ...(await chosenClasses(host, surveyed, places)),
    ],
    keptEntries: [
      encodeRecord(stateRecord, next),
      encodeRecord(replacedRecord, replaced),
      ...(repository ? [repository] : []),
    ],
    latestAccess: plan.latest,
    drops: (key) => dropped.has(key.toHex()) || droppedRanges.some((range) => isWithin(range, key)),
    change(object) {
      if (isProjectRecord(object)) return withClaimSettings(withRenamedNodes(object, nodes), claims, fitted);
      const adapted = change(object);
      return adapted && relocated(withRestoredImages(adapted, images), relocation);
    },
  });
  // Going back in time must not bring back a credential that was revoked since.
  const hasCredentials = [host.clusterId, state.restoredFrom].includes(backup.summary.cluster);
  const options = { signal, transform };
  await (hasCredentials
    ? catalog.restore(surveyed.chunks, options)
    : keys.restoreWithCredentials(surveyed.chunks, options));
  return notes;
}

async function stageVolumes(
  staging: Staging,
  volumes: readonly VolumeEntry[],
  places: Map<string, Place>,
): Promise<void> {
  const { host } = staging.job;
  // Those without a copy come last: they keep their present place, which a move may change meanwhile.
  for (const volume of volumes.toSorted((one, other) => Number(!one.copy) - Number(!other.copy))) {
    const isLocalGap = volume.copy === undefined && volume.path !== undefined;
    const present = isLocalGap ? (await listVolumes(host)).find((one) => isSameVolume(one, volume)) : undefined;
    const place = await stage(staging, volume, present);
    if (place !== undefined) places.set(volume.volume, place).set(volume.name, place);
  }
}

export async function restoreCluster(job: Job, order: RestoreOrder, takeLock: TakeLock): Promise<BackupReport> {
  const { host, signal } = job;
  const backup = await openBackup(job, order.id);
  const manifest = withoutVolumes(backup.manifest, order.skip);
  await using leases = await ProjectLeases.open(job, order);
  const nodes = await chooseNodes(host, manifest, order);
  const paths = await PathRestore.plan(job, backup, order, nodes);
  const warnings = [...leases.warnings, ...(await requireConsent(host, backup, order))];
  // Earlier releases list some volumes of pods here, without a PersistentVolume, and do not know of others.
  const volumes = manifest.volumes
    .filter(({ volume }) => volume !== "")
    .map((one) => ({ ...one, node: nodes.get(one.node ?? "") }));
  await using file = await scratchFile(host);
  const kinds = [...adaptedKinds, ...programKinds, ...storageKinds, "apps/ReplicaSet"];
  const surveyed = await survey(host.catalog, backup.read(resourcesPart(manifest.resourceBytes)), {
    file,
    kinds,
    signal,
  });
  const savedPrograms = surveyed.saved.filter((one) => programKinds.includes(kindOf(one)));
  const held = { ...manifest, volumes, omitted: omittedData(savedPrograms, manifest.paths), paths: paths.entries };
  const latest = await latestAccess(job, backup);
  const plan = { backup, surveyed, latest, images: imagesOfWorkloads(surveyed.saved), nodes, volumes };
  const replaces = await isInUse(host, backup);
  const programs = { ...plan, objects: surveyed.saved, contentKeys: surveyed.contentKeys, replaces };
  const places = new Map<string, Place>();
  const report = (notes: readonly string[]): BackupReport =>
    reportOf(backup.summary, held, [
      ...notes,
      ...latest.notes,
      ...paths.notes,
      ...waitingNotes(volumes, places, order),
    ]);
  const storages = await chooseStorages(host, volumes, { saved: surveyed.saved, replacesAll: true }, order);
  if (order.dryRun === true) {
    const { notes } = await planTargets(job, volumes, storages, order);
    return report([
      ...(await previewImages(job, programs)),
      ...(await adaptationOf(host, plan)).notes,
      ...notes,
      ...warnings,
    ]);
  }

  const lock = await leases.take(takeLock);
  await sweep(job, lock);
  const targets = await planTargets(job, volumes, storages, order);
  await using images = await prepareImages(job, lock, programs, order);
  const staging = { job, lock, backup, targets, order };
  const notes = [...images.notes, ...targets.notes];
  await sweptOnFailure(job, lock, async () => {
    await stageContent(job, backup, lock);
    await stageVolumes(staging, volumes, places);
    await paths.stage();
    notes.push(...(await replicate(staging, places)));
    await requireConsent(host, backup, order);
    notes.push(await saveResources(job));
    await lock.confirm();
    await leases.conditions();
    await paths.swap(lock, leases);
  });

  // The commit is not cancelled, which would leave its outcome open. It deletes all leases, and so ends each operation that has begun meanwhile.
  job.begin("replacing the resources");
  notes.push(...(await commit({ ...job, signal: lock.signal }, plan, places)));
  host.logger.info("restored a backup", { id: backup.summary.id });
  await sweep(job, lock);
  return report(notes);
}
