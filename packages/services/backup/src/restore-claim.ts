import { uuidOf } from "@revoada/workload/internal/controller";
import { nodeOfClaim } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { commitPlan } from "./commit.ts";
import { requireReplace } from "./consent.ts";
import { planClaim } from "./core/claim-plan.ts";
import { reportOf, type VolumeEntry, volumePart } from "./core/manifest.ts";
import { formerDataNote, type Place } from "./core/relocation.ts";
import type { BackupReport, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { keepLeftOut } from "./left-out.ts";
import { readPresent, validObjects } from "./namespace-objects.ts";
import { listVolumes, volumesOf } from "./objects.ts";
import { openBackup } from "./opened-backup.ts";
import { checkedDirectory, chooseNodes, nodeFor, silentNodeNotes } from "./placement.ts";
import { ProjectLeases, type TakeLock } from "./project-leases.ts";
import { checkClaimImages } from "./restore-images.ts";
import { markIfUnsound, replicate, stage, type Staging, sweep, sweptOnFailure, waitingNotes } from "./staging.ts";
import { chooseStorages, listClasses, planTargets } from "./targets.ts";

/** Gives a local claim a new directory, as a move does. */
async function replaceDirectory(
  { job, backup, order }: Staging,
  volume: VolumeEntry,
  places: Map<string, Place>,
  leases: ProjectLeases,
): Promise<readonly string[]> {
  const [namespace = "", name = ""] = volume.name.split("/");
  const claim = { namespace, name };
  const { node = "" } = volume;
  const copy = async (hold: string): Promise<string> => {
    const filled = await job.ask(node, "fill", { claim, hold }, { input: backup.read(volumePart(volume)) });
    const place = { node, path: checkedDirectory(node, filled) };
    await keepLeftOut(job, volume, place.path);
    await markIfUnsound(job, volume, place, order);
    places.set(volume.name, place);
    job.begin("stopping its pods");
    return place.path;
  };
  await volumesOf(job.host).replace(claim, node, copy, job.signal, leases.objectsOf(namespace));
  return [];
}

/** Gives a claim a new pool, or another size or class. Returns notes. */
async function replaceVolume(
  staging: Staging,
  volume: VolumeEntry,
  places: Map<string, Place>,
  leases: ProjectLeases,
): Promise<readonly string[]> {
  const { job, lock } = staging;
  const { host } = job;
  const [namespace = "", name = ""] = volume.name.split("/");
  const notes = await sweptOnFailure(job, lock, async () => {
    places.set(volume.name, (await stage(staging, volume)) as Place);
    return replicate(staging, places);
  });
  const saved = { objects: [], entries: new Map(), unreadable: [] };
  const plan = async () => {
    const present = await readPresent(host, namespace, saved);
    const view = {
      present: [...validObjects(present, saved), ...(await listClasses(host))],
      newUid: () => uuidOf(host.random.bytes(16)),
      wallMs: host.clock.wallMs(),
    };
    return { present, plan: planClaim(volume.name, places.get(volume.name) as Place, view) };
  };
  const ofPods = await commitPlan(job, lock, { namespace, claims: [name], saved, plan, leases });
  await sweep(job, lock);
  return [...notes, ...ofPods];
}

/** Replaces the data of one claim. Its pods run on the old data until all of the new is on disk. */
export async function restoreClaim(job: Job, order: RestoreOrder, takeLock: TakeLock): Promise<BackupReport> {
  const { host } = job;
  if (order.skip?.length) throw new BackupError("BACKUP_REFUSED", "give either --claim or --skip");
  if (order.allowMissingImages)
    throw new BackupError(
      "BACKUP_REFUSED",
      "the restore of a claim changes no image; leave out --allow-missing-images",
    );
  const backup = await openBackup(job, order.id, host.clusterId, (name) => name === order.claim);
  const { summary, manifest } = backup;
  const volume = manifest.volumes.find(({ name }) => name === order.claim);
  if (volume?.copy === undefined) {
    const held = manifest.volumes.flatMap(({ name, copy }) => (copy === undefined ? [] : name)).join(", ");
    const why = volume?.excluded ?? volume?.error ?? `it has ${held || "no volumes"}`;
    const lack = `backup ${summary.id} lacks the claim ${order.claim}: ${why}`;
    throw new BackupError("BACKUP_NOT_FOUND", [lack, ...backup.notes.slice(-1)].join("; "));
  }
  const [namespace = "", name = ""] = volume.name.split("/");
  const stored = await host.objects.get({ kind: "PersistentVolumeClaim", namespace, name });
  if (stored === undefined)
    throw new BackupError(
      "BACKUP_NOT_FOUND",
      `this cluster has no claim ${volume.name}; create it, or restore all of --namespace ${namespace}`,
    );
  await using leases = await ProjectLeases.open(job, order);
  const former = (await listVolumes(host)).filter((one) => one.name === volume.name && one.path !== undefined);
  const home = nodeOfClaim(objectOf(stored)) ?? former[0]?.node;
  const node = nodeFor(host, volume, home, await chooseNodes(host, manifest, order), order) ?? "";
  const placed = { ...volume, node };
  const volumes = [placed];
  const places = new Map<string, Place>();
  const { bytes } = volume.copy;
  const imageWarnings = await checkClaimImages(job, backup, { namespace, name }, order);
  const report = (notes: readonly string[]): BackupReport =>
    reportOf({ ...summary, bytes }, { ...manifest, volumes, paths: [], blobs: [], lostBlobs: [], omitted: [] }, [
      ...imageWarnings,
      ...backup.notes,
      ...former.map((one) => formerDataNote(one)),
      ...waitingNotes(volumes, places, order),
      ...silentNodeNotes(host, [home]),
      ...notes,
    ]);
  const warnings = requireReplace(order, home !== undefined, `the present data of ${volume.name}`);
  const storages = await chooseStorages(host, volumes, { saved: [], replacesAll: false }, order);
  if (order.dryRun === true)
    return report([...(await planTargets(job, volumes, storages, order)).notes, ...leases.warnings, ...warnings]);
  // First: a running backup takes room for its local copies.
  const lock = await leases.take(takeLock);
  await sweep(job, lock);
  const targets = await planTargets(job, volumes, storages, order);
  const { size, isClassChanged, parameters, formerPool } = storages.get(volume.name) ?? {};
  const staysDirectory = !isClassChanged && (size ?? parameters ?? formerPool) === undefined;
  const replace = staysDirectory ? replaceDirectory : replaceVolume;
  const notes = await replace({ job, lock, backup, targets, order }, placed, places, leases);
  host.logger.info("restored a claim", { id: summary.id, claim: volume.name, node });
  return report([...targets.notes, ...notes]);
}
