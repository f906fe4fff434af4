/** Restores a whole cluster. All data is first put where nothing uses it; then one commit replaces the catalog. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { ByteReader } from "@revoada/fabric/node";
import { mapAsync, messageOf } from "@revoada/fabric/util";
import { uuidOf } from "@revoada/workload/controller";
import { isPodFinished, mirrorAnnotation, type Pod } from "@revoada/workload/objects";
import { contentPart, reportOf, resourcesPart, type VolumeEntry, volumePart, withoutVolumes } from "./core/manifest.ts";
import type { Place, Relocation } from "./core/relocation.ts";
import type { BackupReport, BackupState, RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { listObjects, listVolumes } from "./objects.ts";
import { openBackup, type OpenedBackup } from "./opened-backup.ts";
import { checkedDirectory, chooseNodes, requireRoom } from "./placement.ts";
import { restoreTransform } from "./restored-entries.ts";
import { chunksOf, scratchFile } from "./scratch.ts";
import { readBackupState } from "./store.ts";

/** The node of volumes that a partial backup lacks. No machine can have this name, so their pods wait. */
const nowhere = "not.restored";
const sweepMs = 600_000;

async function requireConsent(host: BackupHost, { summary }: OpenedBackup, order: RestoreOrder): Promise<void> {
  const all = await listObjects<Pod>(host, "Pod");
  const pods = all.filter(({ metadata }) => metadata.annotations?.[mirrorAnnotation] === undefined);
  const busy = new Set(pods.filter((pod) => !isPodFinished(pod)).map(({ spec }) => spec.nodeName));
  const silent = host.nodes.list().find(({ name, isAlive }) => !isAlive && busy.has(name));
  if (silent !== undefined)
    throw new BackupError("BACKUP_REFUSED", `node ${silent.name} is down and may still run pods; start or remove it`);
  if (order.replace === true || order.dryRun === true) return;
  const has = async (kind: string): Promise<boolean> =>
    (await host.objects.list({ group: "", kind }, { limit: 1, count: false })).items.length > 0;
  if (summary.cluster === host.clusterId || pods.length > 0 || (await has("PersistentVolume")) || (await has("Secret")))
    throw new BackupError("BACKUP_REFUSED", "this replaces all resources of a cluster in use; confirm with --replace");
}

/** Deletes what this or an earlier restore has unpacked in vain. It also runs after a cancellation. */
async function sweep(job: Job, lock: Lock): Promise<void> {
  const { host } = job;
  const warn = (error: unknown): void => host.logger.warn("failed to clean up a restore", { error: messageOf(error) });
  try {
    await lock.confirm();
    const volumes = await listVolumes(host);
    const signal = AbortSignal.any([lock.signal, AbortSignal.timeout(sweepMs)]);
    const used = volumes.flatMap(({ path }) => path ?? []);
    const live = host.nodes.list().filter(({ isAlive }) => isAlive);
    await Promise.all(live.map(({ name }) => job.ask(name, "sweep", used, { signal }).catch(warn)));
  } catch (error) {
    warn(error);
  }
}

async function stageContent({ host }: Job, backup: OpenedBackup, { lease }: Lock): Promise<void> {
  const { blobs } = backup.manifest;
  if (blobs.length === 0) return;
  const content = await host.content?.();
  if (content === undefined)
    throw new BackupError("BACKUP_REFUSED", "the backup has images or files, and this node runs without content()");
  const truncated = (): Error => new BackupError("BACKUP_DAMAGED", "the images and files are truncated");
  const reader = new ByteReader(backup.read(contentPart(blobs)), truncated);
  try {
    for (const { hash, bytes } of blobs) await content.put(hash, reader.stream(bytes), lease);
    await reader.peek(1);
  } finally {
    reader.close();
  }
}

/** A volume without a copy keeps the data that it has in this cluster. Otherwise it starts empty only if backups leave it out on purpose. */
async function placeOf(
  job: Job,
  backup: OpenedBackup,
  volume: VolumeEntry,
  present: VolumeEntry | undefined,
): Promise<Place | undefined> {
  const { name, node, path, copy } = volume;
  if (node === undefined || path === undefined) return undefined;
  if (copy === undefined) {
    if (present?.node !== undefined && present.path !== undefined) return { node: present.node, path: present.path };
    if (volume.excluded === undefined) return { node: nowhere, path };
    if (volume.isProvisioned !== true) return undefined;
  }
  const input = backup.read(volumePart(volume));
  try {
    const staged = await job.ask(node, "stage", { name, isEmpty: copy === undefined }, { input });
    return { node, path: checkedDirectory(node, staged) };
  } catch (error) {
    if (!isFabricError(error) || copy === undefined || job.signal.aborted) throw error;
    const message = `volume ${name} on ${node}: ${error.message}; --skip ${name} restores the rest`;
    throw new FabricError(error.code, message, { retryable: error.retryable, cause: error });
  }
}

/** The state of backups after the restore: a new cluster without settings continues the schedule. */
function stateAfter(host: BackupHost, { summary, manifest }: OpenedBackup, state: BackupState): BackupState {
  if (summary.cluster === host.clusterId) return state;
  const settings = state.settings ?? (manifest.settings && { ...manifest.settings, sinceMs: host.clock.wallMs() });
  return { ...state, settings, restoredFrom: summary.cluster };
}

function notesOf(nodes: Relocation["nodes"], replaced: readonly VolumeEntry[], next: BackupState): readonly string[] {
  const { schedule, location } = next.settings ?? {};
  return [
    ...[...nodes].flatMap(([from, to]) => (from === to ? [] : `node ${to} takes the place of ${from}`)),
    ...replaced.map(({ name, node, path }) => `the former data of ${name} stays in ${path} on ${node}`),
    ...(schedule === undefined ? [] : [`the schedule "${schedule}" continues, with the repository ${location}`]),
  ];
}

export async function restoreCluster(job: Job, lock: Lock, order: RestoreOrder): Promise<BackupReport> {
  const { host, signal } = job;
  const backup = await openBackup(job, order.id);
  const [{ summary }, manifest] = [backup, withoutVolumes(backup.manifest, order.skip)];
  await requireConsent(host, backup, order);
  const nodes = await chooseNodes(host, manifest, order);
  const volumes = manifest.volumes.map((volume) => ({ ...volume, node: nodes.get(volume.node ?? "") }));
  const [present, state] = [await listVolumes(host), await readBackupState(host.catalog)];
  const isSame = (one: VolumeEntry, other: VolumeEntry): boolean =>
    one.volume === other.volume && one.uid === other.uid;
  const replaced = present.filter((one) => one.node && !volumes.some((other) => isSame(one, other) && !other.copy));
  const next = stateAfter(host, backup, state);
  const report = reportOf(summary, { ...manifest, volumes }, [...backup.notes, ...notesOf(nodes, replaced, next)]);
  if (order.dryRun !== true) await sweep(job, lock);
  await requireRoom(job, volumes);
  if (order.dryRun === true) return report;

  await using resources = await scratchFile(host);
  const places = new Map<string, Place>();
  try {
    for await (const chunk of backup.read(resourcesPart(manifest.resourceBytes))) await resources.appendFile(chunk);
    await stageContent(job, backup, lock);
    for (const volume of volumes) {
      const place = await placeOf(
        job,
        backup,
        volume,
        present.find((one) => isSame(one, volume)),
      );
      if (place !== undefined) places.set(volume.volume, place).set(volume.name, place);
    }
    await requireConsent(host, backup, order);
    await lock.confirm();
  } catch (error) {
    await sweep(job, lock);
    throw error;
  }

  // A commit that fails may still take effect, so from here on only the next restore deletes what was staged.
  job.begin("replacing the resources");
  await host.keys.importKeys(manifest.keys);
  const relocation = { nodes, places, newUid: () => uuidOf(host.random.bytes(16)) };
  const options = { signal, transform: await restoreTransform(host, backup, relocation, next) };
  const chunks = mapAsync(chunksOf(resources), (chunk) => Buffer.from(chunk));
  // Going back in time must not bring back a credential that was revoked since.
  const hasCredentials = [host.clusterId, state.restoredFrom].includes(summary.cluster);
  await (hasCredentials ? host.catalog.restore(chunks, options) : host.keys.restoreWithCredentials(chunks, options));
  host.logger.info("restored a backup", { id: summary.id });
  await sweep(job, lock);
  return report;
}
