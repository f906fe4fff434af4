/** Does what a restore does, short of using the result. */
import { FabricError, isFabricError, type RestoredEntry } from "@revoada/fabric";
import { findResourceRef } from "@revoada/fabric/internal";
import { ignore, messageOf } from "@revoada/utils";
import { standbyIdAt } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { isPathName } from "./core/data-names.ts";
import { kindOfRef } from "./core/kinds.ts";
import {
  contentPart,
  entriesOf,
  gapsOf,
  isPathEntry,
  labelOf,
  reportOf,
  resourcesPart,
  type VolumeEntry,
  volumePart,
} from "./core/manifest.ts";
import type { BackupOrder, BackupReport, BackupState } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { Job } from "./job.ts";
import { mayHoldData } from "./nodes.ts";
import { listVolumes } from "./objects.ts";
import { openBackup, type OpenedBackup } from "./opened-backup.ts";
import { chooseNodes, nodeFor } from "./placement.ts";
import { scanSnapshot } from "./snapshot-scan.ts";
import { maxErrorLength, readBackupState, updateState } from "./store.ts";
import { objectIn } from "./stored-entries.ts";
import { chooseStorages, planTargets, storageKinds } from "./targets.ts";

/** Lets the catalog decode and check the snapshot, and stops it before it proposes anything. Returns its claims, volumes and classes. */
async function verifyResources({ host, signal }: Job, backup: OpenedBackup): Promise<readonly KubernetesObject[]> {
  const chunks = backup.read(resourcesPart(backup.manifest.resourceBytes));
  const saved: KubernetesObject[] = [];
  const visit = (entry: RestoredEntry): void => {
    const ref = findResourceRef(entry.key);
    const object = ref !== undefined && storageKinds.includes(kindOfRef(ref)) ? objectIn(entry) : undefined;
    if (object !== undefined) saved.push(object);
  };
  await scanSnapshot(host.catalog, chunks, visit, signal).catch((error: unknown) => {
    if (isFabricError(error, "CATALOG_SNAPSHOT_INVALID"))
      throw new BackupError("BACKUP_DAMAGED", `backup ${backup.summary.id} is damaged: ${error.message}`);
    throw error;
  });
  return saved;
}

/** Files that unpack into a directory may still not fit into their claim, or its pool onto the disk. Returns a warning for each such namespace. */
async function verifyPools(
  job: Job,
  { manifest }: OpenedBackup,
  copies: readonly VolumeEntry[],
  saved: readonly KubernetesObject[],
): Promise<readonly string[]> {
  const { host } = job;
  const present = await listVolumes(host);
  const warnings: string[] = [];
  const ofClaims = copies.filter((one) => one.name !== one.volume && !isPathEntry(one));
  for (const [namespace, own] of Map.groupBy(ofClaims, ({ name }) => name.split("/")[0])) {
    const now = present.filter(({ name }) => own.some((one) => one.name === name));
    if ([...own, ...now].every(({ path }) => standbyIdAt(path) === undefined)) continue;
    try {
      const nodes = await chooseNodes(host, manifest, {});
      const homeOf = ({ name }: VolumeEntry): string | undefined => now.find((one) => one.name === name)?.node;
      const volumes = own.map((one) => ({ ...one, node: nodeFor(host, one, homeOf(one), nodes, {}) }));
      await planTargets(job, volumes, await chooseStorages(host, volumes, { saved, replacesAll: false }, {}), {});
    } catch (error) {
      if (!isFabricError(error) || job.signal.aborted) throw error;
      warnings.push(`a restore of namespace ${namespace} would be refused now: ${error.message}`);
    }
  }
  return warnings;
}

/** The volume's own node comes first. No other with a worker token may see its data. */
function nodesFor({ host }: Job, { summary }: OpenedBackup, volume: VolumeEntry): readonly string[] {
  const live = host.nodes.list().filter(({ isAlive }) => isAlive);
  const own = live.filter(({ name }) => name === volume.node && summary.cluster === host.clusterId);
  return [...new Set([...own, ...live.filter(({ id }) => mayHoldData(host, id))])].map(({ name }) => name);
}

/** Returns a warning if it could only be read. */
async function verifyVolume(job: Job, backup: OpenedBackup, volume: VolumeEntry): Promise<readonly string[]> {
  const part = volumePart(volume);
  for (const node of nodesFor(job, backup, volume)) {
    try {
      if (await job.ask(node, "try", part.bytes, { input: backup.read(part) })) return [];
    } catch (error) {
      if (!isFabricError(error) || job.signal.aborted) throw error;
      const message = `${labelOf(volume)} of backup ${backup.summary.id} does not restore on ${node}: ${error.message}`;
      throw new FabricError(error.code, message, { cause: error });
    }
  }
  for await (const _ of backup.read(part));
  return [`${labelOf(volume)} was read but not unpacked: no node has room to restore it`];
}

/** Returns the warnings. */
async function verifyParts(job: Job, backup: OpenedBackup, volumes = entriesOf(backup.manifest)): Promise<string[]> {
  const warnings: string[] = [];
  const saved = await verifyResources(job, backup);
  const copies = volumes.filter(({ copy }) => copy !== undefined);
  for await (const _ of backup.read(contentPart(backup.manifest.blobs)));
  for (const volume of copies) warnings.push(...(await verifyVolume(job, backup, volume)));
  return [...warnings, ...(await verifyPools(job, backup, copies, saved))];
}

function report({ summary, manifest, notes }: OpenedBackup, warnings: readonly string[]): BackupReport {
  if (summary.state === "whole")
    return reportOf(summary, manifest, [...notes, ...warnings.map((text) => `warning: ${text}`)]);
  throw new BackupError("BACKUP_PARTIAL", `backup ${summary.id} is readable, but lacks ${gapsOf(manifest).join("; ")}`);
}

/** Verifies the last whole backup, and the later copies of volumes in partial ones, and records the outcome. Undefined if none is whole. */
export async function verifyNewest(job: Job): Promise<BackupReport | undefined> {
  const { catalog, clock } = job.host;
  // By the state: if files of the last backup are gone, an earlier one must not pass in its place.
  const before = await readBackupState(catalog);
  const { success, copies = {} } = before;
  const record = (outcome: { error?: string; warning?: string | undefined }): Promise<void> => {
    const finishedMs = clock.wallMs();
    const failingSinceMs =
      outcome.error === undefined ? undefined : (before.verification?.failingSinceMs ?? finishedMs);
    const verification = { ...outcome, finishedMs, failingSinceMs };
    // Retention may have deleted what was being read.
    const subject = (state: BackupState): string => JSON.stringify([state.success?.id, state.attempt?.startedMs]);
    return updateState(catalog, (state) => (subject(state) === subject(before) ? { ...state, verification } : state));
  };
  const uids = [...(await listVolumes(job.host)).map(({ uid = "" }) => uid), ...Object.keys(copies).filter(isPathName)];
  const newest = uids.flatMap((uid) => copies[uid] ?? []);
  const later = newest.filter(({ startedMs }) => startedMs > (success?.startedMs ?? 0));
  try {
    const whole = success && (await openBackup(job, success.id));
    const warnings = whole === undefined ? [] : await verifyParts(job, whole);
    for (const id of new Set(later.map((copy) => copy.id))) {
      const partial = await openBackup(job, id);
      const volumes = entriesOf(partial.manifest).filter(({ uid = "" }) => copies[uid]?.id === id);
      warnings.push(...(await verifyParts(job, partial, volumes)));
    }
    if (whole === undefined) warnings.push("this cluster has no whole backup");
    await record({ warning: warnings.join("; ").slice(0, maxErrorLength) || undefined });
    // While a choice is open, the last whole one only gets older.
    return before.attempt?.lacksChoice ? undefined : whole && report(whole, warnings);
  } catch (error) {
    if (!job.signal.aborted)
      await record({ error: messageOf(error).slice(0, maxErrorLength) }).catch(ignore("the original error is thrown"));
    throw error;
  }
}

export async function verifyBackup(job: Job, { id, repository }: BackupOrder): Promise<BackupReport> {
  const newest = id === "latest" && repository === undefined ? await verifyNewest(job) : undefined;
  if (newest !== undefined) return newest;
  const backup = await openBackup(job, id, job.host.clusterId);
  return report(backup, await verifyParts(job, backup));
}
