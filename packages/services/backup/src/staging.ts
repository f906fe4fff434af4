/** What a restore puts on the disks before it changes the cluster. */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { FabricError, isFabricError } from "@revoada/fabric";
import { freeBytesAt } from "@revoada/fabric/node";
import type { RestoredPools } from "@revoada/pod-host/internal/keys";
import { mapAsync, messageOf } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { standbyIdAt, standbyPlace, unsoundMark } from "@revoada/workload/internal/objects";
import { isUnsound, type VolumeEntry, volumePart } from "./core/manifest.ts";
import type { Place } from "./core/relocation.ts";
import { expectsCopy, type Storage } from "./core/storage.ts";
import type { RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { keepLeftOut, withLeftOut } from "./left-out.ts";
import type { Lock } from "./lock.ts";
import { listVolumes, poolsInUse, volumesOf } from "./objects.ts";
import type { OpenedBackup } from "./opened-backup.ts";
import { checkedDirectory } from "./placement.ts";
import { mustWait, type Targets } from "./targets.ts";

/** The node of volumes that a partial backup lacks. No machine can have this name, so their pods wait. */
const nowhere = "not.restored";
const sweepMs = 600_000;

/** Deletes what this or an earlier restore has prepared in vain. It also runs after a cancellation. */
export async function sweep(job: Job, lock: Lock): Promise<void> {
  const { host } = job;
  const warn = (error: unknown): void => host.logger.warn("failed to clean up a restore", { error });
  try {
    await lock.confirm();
    const volumes = await listVolumes(host);
    const signal = AbortSignal.any([lock.signal, AbortSignal.timeout(sweepMs)]);
    const used = volumes.flatMap(({ path }) => path ?? []);
    const live = host.nodes.list().filter(({ isAlive }) => isAlive);
    await Promise.all(live.map(({ name }) => job.ask(name, "sweep", used, { signal }).catch(warn)));
    await (await poolsInUse(host))?.sweep(signal);
  } catch (error) {
    warn(error);
  }
}

/** Keeps pods off files that were copied under a running program. */
export async function markIfUnsound(
  job: Job,
  volume: VolumeEntry,
  { node, path }: Place,
  order: RestoreOrder,
): Promise<void> {
  if (!isUnsound(volume)) return;
  await job.ask(node, "mark", { path, waits: mustWait(volume, order) });
}

/** `places` is empty in a dry run. */
export function waitingNotes(
  volumes: readonly VolumeEntry[],
  places: ReadonlyMap<string, Place>,
  order: RestoreOrder,
): readonly string[] {
  return volumes
    .filter((volume) => mustWait(volume, order))
    .map(({ name, node }) => {
      const mark = join(places.get(name)?.path ?? "VOLUME", unsoundMark);
      return `the pods of ${name} wait; keep only the sound files, then run on ${node}: rm ${mark}`;
    });
}

/** One restore that is being prepared. */
export interface Staging {
  readonly job: Job;
  readonly lock: Lock;
  readonly backup: OpenedBackup;
  readonly targets: Targets;
  readonly order: RestoreOrder;
}

async function poolsOf({ host }: Job): Promise<RestoredPools> {
  const pools = await volumesOf(host).pools?.();
  if (pools !== undefined) return pools;
  throw new BackupError("BACKUP_REFUSED", `node ${host.nodeName} runs without standby volumes`);
}

async function fillPool(
  { job, lock, backup }: Staging,
  volume: VolumeEntry,
  node: string,
  storage: Storage,
): Promise<string> {
  const { sizeBytes, className, parameters = {} } = storage;
  const [name = "", namespace = "default"] = volume.name.split("/").toReversed();
  const pools = await poolsOf(job);
  const order = { claim: { namespace, name }, node, sizeBytes, className, parameters, lease: lock.id };
  const id = await pools.record(order, job.signal);
  const fill = (): Promise<boolean> =>
    job.ask(
      node,
      "fill-pool",
      { id, isEmpty: volume.copy === undefined },
      { input: withLeftOut(job, volume, backup.read(volumePart(volume))) },
    );
  if ((await fill()) || (await fill())) return standbyPlace(id);
  throw new BackupError("BACKUP_FAILED", "its pool does not take the files");
}

async function fillDirectory({ job, backup, order }: Staging, volume: VolumeEntry, node: string): Promise<string> {
  const { name, copy } = volume;
  const input = withLeftOut(job, volume, backup.read(volumePart(volume)));
  const path = checkedDirectory(node, await job.ask(node, "stage", { name, isEmpty: copy === undefined }, { input }));
  await keepLeftOut(job, volume, path);
  await markIfUnsound(job, volume, { node, path }, order);
  return path;
}

/** A volume without a copy keeps the data that it has in this cluster. Otherwise it starts empty only if backups leave it out on purpose. */
export async function stage(staging: Staging, volume: VolumeEntry, present?: VolumeEntry): Promise<Place | undefined> {
  const { job, targets, order } = staging;
  const { name, node, path, copy } = volume;
  if (node === undefined || path === undefined) return undefined;
  if (copy === undefined) {
    if (present?.node !== undefined && present.path !== undefined) return { node: present.node, path: present.path };
    if (volume.excluded === undefined) return { node: nowhere, path };
    if (volume.isProvisioned !== true) return undefined;
  }
  const storage = targets.storages.get(name);
  try {
    const isPooled = storage !== undefined && targets.pooled.has(name);
    const filling = isPooled ? fillPool(staging, volume, node, storage) : fillDirectory(staging, volume, node);
    return { node, path: await filling, storage };
  } catch (error) {
    if (!isFabricError(error) || copy === undefined || job.signal.aborted) throw error;
    const advice = order.claim === undefined ? `; --skip ${name} restores the rest` : "";
    const message = `volume ${name} on ${node}: ${error.message}${advice}`;
    throw new FabricError(error.code, message, { retryable: error.retryable, cause: error });
  }
}

/** Gives the new pools their standbys, and returns notes. This comes last, so that no copy takes the room of another volume's primary. */
export async function replicate(
  { job, targets }: Staging,
  places: ReadonlyMap<string, Place>,
): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const [name, dataBytes] of targets.pooled) {
    const { path, storage } = places.get(name) ?? {};
    const id = standbyIdAt(path);
    if (id === undefined || storage === undefined) continue;
    const isCopied = expectsCopy(storage, job.host.nodes.list().length);
    job.begin(isCopied ? `copying ${name} to its standby` : `finishing the pool of ${name}`);
    const lack = await (await poolsOf(job)).replicate({ id, formerId: storage.formerPool, dataBytes }, job.signal);
    if (lack !== undefined && isCopied) notes.push(`warning: ${name} has no standby copy: ${lack}`);
  }
  return notes;
}

/** Runs `prepare`, and deletes what it has made if it fails. Once a commit was tried, only the next restore may: one that fails can still take effect. */
export async function sweptOnFailure<Result>(job: Job, lock: Lock, prepare: () => Promise<Result>): Promise<Result> {
  try {
    return await prepare();
  } catch (error) {
    await sweep(job, lock);
    throw error;
  }
}

/** Saves the resources that are about to be replaced, and returns a note. A cluster that cannot be read needs its restore all the more. */
export async function saveResources(job: Job): Promise<string> {
  const { catalog, clock, directory, nodeName } = job.host;
  const folder = join(directory, "snapshots");
  const path = join(folder, `before-restore-${new Date(clock.wallMs()).toISOString().replaceAll(/[-:.]/g, "")}.rvds`);
  job.begin("saving the present resources");
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    // The commit needs room too.
    let spareBytes = ((await freeBytesAt(folder)) - (job.host.volumes?.reserveBytes ?? 0)) / 4;
    const chunks = mapAsync(catalog.snapshot({ signal: job.signal }), (chunk) => {
      spareBytes -= chunk.length;
      if (spareBytes < 0) throw new BackupError("BACKUP_FAILED", `node ${nodeName} lacks the room`);
      return chunk;
    });
    await writeDurably(path, chunks, { mode: 0o600 });
    return `the former resources are saved in ${path} on ${nodeName}`;
  } catch (error) {
    job.signal.throwIfAborted();
    return `warning: the former resources were not saved: ${messageOf(error)}`;
  }
}
