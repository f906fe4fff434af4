import { nodeOfClaim } from "@revoada/workload/conventions";
import { objectOf } from "@revoada/workload/objects";
import { requireReplace } from "./consent.ts";
import { reportOf, volumePart } from "./core/manifest.ts";
import { formerDataNote, type Place } from "./core/relocation.ts";
import type { BackupReport, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { listVolumes, volumesOf } from "./objects.ts";
import { openBackup } from "./opened-backup.ts";
import { checkedDirectory, chooseNodes, nodeFor, requireRoom, silentNodeNotes } from "./placement.ts";
import { checkClaimImages } from "./restore-images.ts";
import { markIfUnsound, waitingNotes } from "./staging.ts";

/** Replaces the data of one claim. Its pods run on the old data until all of the new is on disk. */
export async function restoreClaim(
  job: Job,
  order: RestoreOrder,
  takeLock: () => Promise<Lock>,
): Promise<BackupReport> {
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
  const claim = { namespace, name };
  const stored = await host.objects.get({ kind: "PersistentVolumeClaim", ...claim });
  if (stored === undefined)
    throw new BackupError(
      "BACKUP_NOT_FOUND",
      `this cluster has no claim ${volume.name}; create it, or restore all of --namespace ${namespace}`,
    );
  const former = (await listVolumes(host)).filter((one) => one.name === volume.name && one.path !== undefined);
  const home = nodeOfClaim(objectOf(stored)) ?? former[0]?.node;
  const node = nodeFor(host, volume, home, await chooseNodes(host, manifest, order), order) ?? "";
  const volumes = [{ ...volume, node }];
  const places = new Map<string, Place>();
  const { bytes } = volume.copy;
  const imageWarnings = await checkClaimImages(job, backup, claim, order);
  const report = (notes: readonly string[] = []): BackupReport =>
    reportOf({ ...summary, bytes }, { ...manifest, volumes, blobs: [], lostBlobs: [], omitted: [] }, [
      ...imageWarnings,
      ...backup.notes,
      ...former.map(formerDataNote),
      ...waitingNotes(volumes, places, order),
      ...silentNodeNotes(host, [home]),
      ...notes,
    ]);
  const warnings = requireReplace(order, home !== undefined, `the present data of ${volume.name}`);
  if (order.dryRun === true) return requireRoom(job, volumes).then(() => report(warnings));
  // First: a running backup takes room for its local copies.
  await takeLock();
  await requireRoom(job, volumes);
  const copy = async (hold: string): Promise<string> => {
    const filled = await job.ask(node, "fill", { claim, hold }, { input: backup.read(volumePart(volume)) });
    const place = { node, path: checkedDirectory(node, filled) };
    await markIfUnsound(job, volume, place, order);
    places.set(volume.name, place);
    job.begin("stopping its pods");
    return place.path;
  };
  await volumesOf(host).replace(claim, node, copy, job.signal);
  host.logger.info("restored a claim", { id: summary.id, claim: volume.name, node });
  return report();
}
