/** Has the images of a backup at hand before a restore stops anything. */
import { isFabricError, type RestoredEntry } from "@revoada/fabric";
import { findResourceRef } from "@revoada/fabric/internal";
import type { ClaimName } from "@revoada/pod-host/internal/keys";
import { messageOf } from "@revoada/utils";
import {
  describePulls,
  fetchImages,
  type ImageNeed,
  imageNeeds,
  imagesOfWorkloads,
  type WorkloadImages,
} from "@revoada/workload/internal/images";
import type { Node, Secret } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { changedImageWarnings, pinNotes, unknownImageWarnings, withoutUnusedImages } from "./core/images.ts";
import { selectorOf } from "./core/kinds.ts";
import { resourcesPart, type VolumeEntry } from "./core/manifest.ts";
import { programKinds } from "./core/omitted.ts";
import { relocated, type Relocation } from "./core/relocation.ts";
import type { RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { LostImage } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { readPresent, readSaved, validObjects } from "./namespace-objects.ts";
import { listObjects } from "./objects.ts";
import type { OpenedBackup } from "./opened-backup.ts";
import { findLostImages, restoreLostImages } from "./restore-content.ts";
import { scanSnapshot } from "./snapshot-scan.ts";
import { objectIn } from "./stored-entries.ts";

/** What a restore of a namespace or a cluster starts. */
export interface RestoredPrograms {
  readonly backup: OpenedBackup;
  readonly objects: readonly KubernetesObject[];
  readonly images: readonly WorkloadImages[];
  readonly nodes: Relocation["nodes"];
  /** With the nodes that get them. */
  readonly volumes: readonly VolumeEntry[];
  /** False if the restore stops and overwrites nothing. Its pods then pull for themselves, so that no registry holds up a recovery. */
  readonly replaces: boolean;
  /** The records of the cluster's registry that come back with the commit. No node can pull those images before it. */
  readonly contentKeys?: ReadonlySet<string>;
}

/** The nodes keep the images until the disposal. */
interface PreparedImages extends AsyncDisposable {
  readonly notes: readonly string[];
}

async function presentImages({ host }: Job): Promise<readonly WorkloadImages[]> {
  const kinds = [...programKinds, "apps/ReplicaSet"].map(selectorOf);
  return imagesOfWorkloads((await Promise.all(kinds.map(({ kind, group }) => listObjects(host, kind, group)))).flat());
}

async function needsOf(job: Job, programs: RestoredPrograms): Promise<readonly ImageNeed[]> {
  if (!programs.replaces) return [];
  const { host } = job;
  const { objects, images, nodes, volumes, contentKeys = [] } = programs;
  const alive = new Set(host.nodes.list().flatMap(({ name, isAlive }) => (isAlive ? name : [])));
  const homes = new Map(volumes.map(({ name, node }) => [name, node]));
  const relocation = { nodes, places: new Map(), newUid: () => "" };
  const needs = imageNeeds(
    objects.map((one) => relocated(one, relocation) ?? one),
    images,
    {
      nodes: (await listObjects<Node>(host, "Node")).filter(({ metadata }) => alive.has(metadata.name)),
      nodeOfClaim: (namespace, claim) => homes.get(`${namespace}/${claim}`),
    },
  );
  const inBackup = new Set(Array.from(contentKeys, (key) => /^image\/\S+ manifest\/(.+)/.exec(key)?.[1]));
  return withoutUnusedImages(needs, images, await presentImages(job)).map((need) => ({
    ...need,
    requests: need.requests.filter(({ digest }) => digest === undefined || !inBackup.has(digest.slice(1))),
  }));
}

/** The pull secrets that the needs name, as the backup has them. */
async function readSecrets({ host, signal }: Job, backup: OpenedBackup, needs: readonly ImageNeed[]) {
  const requests = needs.flatMap((need) => need.requests);
  const named = new Set(requests.flatMap(({ namespace, secrets = [] }) => secrets.map((one) => `${namespace}/${one}`)));
  const { keys, resourceBytes } = backup.manifest;
  const secrets: Secret[] = [];
  const visit = async (stored: RestoredEntry): Promise<void> => {
    const ref = findResourceRef(stored.key);
    if (ref?.kind !== "Secret" || ref.group !== undefined || !named.has(`${ref.namespace}/${ref.name}`)) return;
    const value = Uint8Array.from((await host.plainValue?.(stored, keys, signal)) ?? stored.value);
    const secret = objectIn({ key: stored.key, value });
    if (secret !== undefined) secrets.push(secret);
  };
  if (named.size > 0) await scanSnapshot(host.catalog, backup.read(resourcesPart(resourceBytes)), visit, signal);
  return secrets;
}

/** A whole cluster gets all its images with the commit. */
async function lostImagesOf(
  job: Job,
  { backup, images, contentKeys }: RestoredPrograms,
): Promise<readonly LostImage[]> {
  return contentKeys === undefined ? findLostImages(job, backup, images) : [];
}

const lostNote = ({ name }: LostImage): string => `the deleted image ${name} comes back from the backup, without a tag`;

/** Returns notes. A failure refuses nothing, because the nodes may still have the images. */
async function bringBack(job: Job, lock: Lock, programs: RestoredPrograms): Promise<readonly string[]> {
  try {
    const lost = await lostImagesOf(job, programs);
    await restoreLostImages(job, programs.backup, lock, lost);
    return lost.map(lostNote);
  } catch (error) {
    job.signal.throwIfAborted();
    const warning = `warning: cannot bring deleted images back from the backup: ${messageOf(error)}`;
    job.warn(warning);
    return [warning];
  }
}

/** The notes of a dry run, which pulls nothing. */
export async function previewImages(job: Job, programs: RestoredPrograms): Promise<readonly string[]> {
  const pulls = describePulls(await needsOf(job, programs));
  const outlook = pulls.length === 0 ? [] : ["a restore that cannot get an image is refused before anything stops"];
  const lost = (await lostImagesOf(job, programs)).map(lostNote);
  return [...unknownImageWarnings(programs.images), ...lost, ...pulls, ...outlook, ...pinNotes(programs.images)];
}

/** Says which digests the backup lacks, and has the nodes pull. Throws `BACKUP_REFUSED` if one cannot. */
export async function prepareImages(
  job: Job,
  lock: Lock,
  programs: RestoredPrograms,
  order: RestoreOrder,
): Promise<PreparedImages> {
  const warnings = unknownImageWarnings(programs.images);
  for (const warning of warnings) job.warn(warning);
  const notes = [...warnings, ...(await bringBack(job, lock, programs)), ...pinNotes(programs.images)];
  const needs = await needsOf(job, programs);
  if (needs.length === 0) return { notes, [Symbol.asyncDispose]: async () => undefined };
  const fetched = await fetchImages(job.host, {
    name: "restore",
    needs,
    secrets: await readSecrets(job, programs.backup, needs),
    allowsMissing: order.allowMissingImages,
    onStep: (step) => void job.begin(step),
    signal: job.signal,
  }).catch((error: unknown) => {
    if (!isFabricError(error, "RUNTIME_IMAGE_NOT_FOUND")) throw error;
    if (error.retryable)
      throw new BackupError("BACKUP_FAILED", `${error.message}. Nothing was changed; repeat the command`);
    const remedy = "Nothing was changed. With --allow-missing-images, the restore goes on and the pods wait for it";
    throw new BackupError("BACKUP_REFUSED", `${error.message}. ${remedy}`);
  });
  const late = fetched.warnings.map((text) => `warning: ${text}`);
  for (const warning of late) job.warn(warning);
  return { notes: [...late, ...notes], [Symbol.asyncDispose]: () => fetched[Symbol.asyncDispose]() };
}

/** Says which programs would run on a restored claim with other bytes than at the time of the backup. */
export async function checkClaimImages(
  job: Job,
  backup: OpenedBackup,
  { namespace, name }: ClaimName,
  { dryRun }: RestoreOrder,
): Promise<readonly string[]> {
  const compare = async (): Promise<readonly string[]> => {
    const saved = await readSaved(job, backup, namespace);
    const present = validObjects(await readPresent(job.host, namespace, saved), saved);
    return changedImageWarnings(name, saved.objects, present);
  };
  // The data of a claim must come back also from a backup whose resources are damaged.
  const warnings = await compare().catch((error: unknown) => {
    job.signal.throwIfAborted();
    return [`warning: cannot tell whether its pods still run the images of that time: ${messageOf(error)}`];
  });
  if (dryRun !== true) for (const warning of warnings) job.warn(warning);
  return warnings;
}
