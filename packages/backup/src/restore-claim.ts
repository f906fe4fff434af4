import { nodeOfClaim } from "@revoada/workload/internal";
import { objectOf } from "@revoada/workload/objects";
import { reportOf, volumePart } from "./core/manifest.ts";
import type { BackupReport, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { volumesOf } from "./objects.ts";
import { openBackup } from "./opened-backup.ts";
import { checkedDirectory, chooseNodes, requireRoom } from "./placement.ts";

/** Replaces the data of one claim. Its pods run on the old data until all of the new is on disk. */
export async function restoreClaim(job: Job, order: RestoreOrder): Promise<BackupReport> {
  const { host } = job;
  if (order.skip?.length) throw new BackupError("BACKUP_REFUSED", "give either --claim or --skip");
  const backup = await openBackup(job, order.id, host.clusterId);
  const { summary, manifest } = backup;
  const volume = manifest.volumes.find(({ name }) => name === order.claim);
  if (volume?.copy === undefined) {
    const held = manifest.volumes.flatMap(({ name, copy }) => (copy === undefined ? [] : name)).join(", ");
    const why = volume?.excluded ?? volume?.error ?? `it has ${held || "no volumes"}`;
    throw new BackupError("BACKUP_NOT_FOUND", `backup ${summary.id} lacks the claim ${order.claim}: ${why}`);
  }
  const [namespace = "", name = ""] = volume.name.split("/");
  const claim = { namespace, name };
  const stored = await host.objects.get({ kind: "PersistentVolumeClaim", ...claim });
  if (stored === undefined)
    throw new BackupError("BACKUP_NOT_FOUND", `this cluster has no claim ${volume.name}; create it first`);
  const [home, before = ""] = [nodeOfClaim(objectOf(stored)), volume.node];
  const stays =
    order.nodes?.[before] === undefined && host.nodes.list().some((one) => one.name === home && one.isAlive);
  const chosen = (await chooseNodes(host, manifest, order)).get(before);
  const node = (stays ? home : chosen) ?? "";
  const volumes = [{ ...volume, node }];
  await requireRoom(job, volumes);
  const report = reportOf(
    { ...summary, bytes: volume.copy.bytes },
    { ...manifest, volumes, blobs: [], lostBlobs: [] },
    backup.notes,
  );
  if (order.dryRun === true) return report;
  if (home !== undefined && order.replace !== true)
    throw new BackupError("BACKUP_REFUSED", `this deletes the present data of ${volume.name}; confirm with --replace`);
  const copy = async (hold: string): Promise<string> => {
    const path = await job.ask(node, "fill", { claim, hold }, { input: backup.read(volumePart(volume)) });
    job.begin("stopping its pods");
    return checkedDirectory(node, path);
  };
  await volumesOf(host).replace(claim, node, copy, job.signal);
  host.logger.info("restored a claim", { id: summary.id, claim: volume.name, node });
  return report;
}
