/** Writes one backup: resources, volumes, content, and last the manifest, without which it does not count. */
import { isDeepStrictEqual } from "node:util";
import { type ContentHash, isFabricError } from "@revoada/fabric";
import { messageOf, unlessAborted, unlessCode, waitAtMost } from "@revoada/utils";
import { ByteReader } from "@revoada/utils/node";
import { isMemberNode, type Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { listAppData } from "./app-data.ts";
import { sizeCheck } from "./archive-size.ts";
import type { Call } from "./calls.ts";
import { selectorOf } from "./core/kinds.ts";
import { copiesIn, copyTags, coversPathsTag, lacksChoiceTag, manifestTags, partTags } from "./core/listing.ts";
import {
  contentPart,
  gapsOf,
  isPathEntry,
  lacksOnlyChoices,
  type Manifest,
  manifestFile,
  notFrozen,
  type Part,
  partsOf,
  resourcesPart,
  totalBytes,
  type VolumeEntry,
  volumePart,
} from "./core/manifest.ts";
import { omittedData, programKinds } from "./core/omitted.ts";
import type { BackupState, BackupSummary } from "./core/types.ts";
import { copiedTogether, inCopyOrder } from "./core/volumes.ts";
import { BackupError, roomAdvice } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import { listObjects, listVolumes } from "./objects.ts";
import { surveyPaths } from "./paths/survey.ts";
import type { Program } from "./program.ts";
import type { ArchiveStart, ChangedPaths } from "./volume-export.ts";

export const defaultMaxFreezeMs = 600_000;
const maxSnapshotAttempts = 10;
/** A node sends nothing while it copies volumes to its own disk. */
const maxSilenceMs = 6 * 3_600_000;
const maxTextLength = 1_000;

interface Writing extends Job {
  readonly tags: readonly string[];
  readonly maxFreezeMs: number;
  /** How long the hooks of each namespace have run. They share `maxFreezeMs`, so that more pods do not delay the others for longer. */
  readonly hookTimes: Map<string, number>;
}

/** Stores one file, unless it stays empty. */
class PartWriter implements AsyncDisposable {
  bytes = 0;
  readonly #start: () => Program;
  readonly #count: (bytes: number) => void;
  #program: Program | undefined;

  constructor(job: Writing, { file, step, bytes }: Part) {
    this.#start = () => job.restic.writer(file, job.tags);
    this.#count = job.begin(step, bytes);
  }

  async write(chunk: Uint8Array): Promise<void> {
    if (chunk.length > 0) await (this.#program ??= this.#start()).write(chunk);
    this.bytes += chunk.length;
    this.#count(chunk.length);
  }

  async finish(): Promise<void> {
    await this.#program?.finish();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program?.[Symbol.asyncDispose]();
  }
}

async function readLeasedKeys({ catalog: { leases } }: BackupHost): Promise<readonly string[]> {
  const all: (readonly Uint8Array[])[] = [];
  // A lease may end meanwhile.
  for (const { id, keys } of await leases.list())
    if (keys > 0) all.push((await leases.keys(id).catch(unlessCode("CATALOG_LEASE_NOT_FOUND"))) ?? []);
  return all.flat().map((key) => key.toHex());
}

/** Stores a snapshot, and returns the volumes and blobs that it refers to: those that were there both before and after it began. */
async function writeResources(job: Writing) {
  const { host, signal } = job;
  const content = await host.content?.();
  const look = async () => ({ volumes: await listVolumes(host), hashes: (await content?.list()) ?? [] });
  await using part = new PartWriter(job, resourcesPart(0));
  for (let attempt = 0; attempt < maxSnapshotAttempts; attempt += 1) {
    const leased = await readLeasedKeys(host);
    const before = await look();
    const snapshot = new ByteReader(host.catalog.snapshot({ signal }), () => new Error("the snapshot is empty"));
    try {
      await snapshot.peek(1);
      if (!isDeepStrictEqual(before, await look())) continue;
      const leasedKeys = [...new Set([...leased, ...(await readLeasedKeys(host))])];
      for await (const chunk of snapshot.stream()) await part.write(chunk);
      await part.finish();
      return { ...before, leasedKeys, resourceBytes: part.bytes };
    } finally {
      snapshot.close();
    }
  }
  throw new BackupError("BACKUP_FAILED", "volumes or images kept being added and removed");
}

async function writeContent(job: Writing, hashes: readonly ContentHash[]) {
  const blobs: Manifest["blobs"][number][] = [];
  const lostBlobs: ContentHash[] = [];
  const content = await job.host.content?.();
  if (content === undefined || hashes.length === 0) return { blobs, lostBlobs };
  await using part = new PartWriter(job, contentPart([]));
  for (const hash of hashes) {
    let bytes = 0;
    try {
      for await (const chunk of content.read(hash, job.signal)) {
        bytes += chunk.length;
        await part.write(chunk);
      }
      blobs.push({ hash, bytes });
    } catch (error) {
      if (bytes > 0 || job.signal.aborted) throw error;
      job.host.logger.warn("failed to read a blob for a backup", { hash, error });
      lostBlobs.push(hash);
    }
  }
  await part.finish();
  return { blobs, lostBlobs };
}

/** Returns the method. A node with a hung disk still answers its peers, and would keep the cluster's lock for ever. */
async function exportFrom(
  job: Writing,
  node: string,
  volumes: readonly VolumeEntry[],
  take: Required<Call>["emit"],
): Promise<string> {
  const {
    maxFreezeMs,
    host: { clock },
  } = job;
  const silence = new AbortController();
  const signal = AbortSignal.any([job.signal, silence.signal]);
  const [namespace = ""] = volumes.flatMap((one) => (isPathEntry(one) ? one.namespaces : one.name.split("/")));
  const spentMs = job.hookTimes.get(namespace) ?? 0;
  let hasMoved = true;
  const emit: typeof take = async (item) => {
    signal.throwIfAborted();
    if ("hookMs" in item) {
      job.hookTimes.set(namespace, spentMs + Math.max(0, Number(item.hookMs) || 0));
      return;
    }
    hasMoved = true;
    await take(item);
  };
  const order = { volumes, maxFreezeMs, hookBudgetMs: maxFreezeMs - spentMs };
  // A cancellation does not wait for the hooks that follow it.
  const answer = unlessAborted(job.ask(node, "export", order, { emit, signal }), signal).then(String);
  while (hasMoved) {
    hasMoved = false;
    // Two hooks and the freeze.
    const method = await waitAtMost(maxSilenceMs + 3 * maxFreezeMs, answer, { clock });
    if (method !== undefined) return method.slice(0, maxTextLength);
  }
  silence.abort(new BackupError("BACKUP_FAILED", `node ${node} sent nothing for hours; its disk may hang`));
  throw silence.signal.reason;
}

/** The directory of a volume that has moved is deleted, perhaps while it was read. */
async function requireUnmoved(host: BackupHost, volumes: readonly VolumeEntry[]): Promise<void> {
  const now = new Map((await listVolumes(host)).map((one) => [one.volume, one]));
  const hasMoved = (one: VolumeEntry): boolean =>
    !isDeepStrictEqual({ ...one, without: [] }, { ...now.get(one.volume), without: [] });
  if (volumes.some((one) => !isPathEntry(one) && hasMoved(one)))
    throw new BackupError("BACKUP_FAILED", "it was moved or deleted meanwhile");
}

/** A volume that cannot be read makes the backup partial, so that one dead machine does not end the backups of all others. */
export async function writeVolumes(job: Writing, volumes: readonly VolumeEntry[]): Promise<readonly VolumeEntry[]> {
  const { node = "" } = volumes[0] ?? {};
  const parts: PartWriter[] = [];
  let checkSize: ((bytes: number) => void) | undefined;
  const empty = new Set<VolumeEntry>();
  let changed: readonly string[] = [];
  let isRepositoryAtFault = false;
  const store = (step: Promise<void> | undefined) =>
    step?.catch((error: unknown) => {
      isRepositoryAtFault = true;
      throw error;
    });
  const emit = async (item: Uint8Array | object): Promise<void> => {
    if (item instanceof Uint8Array) {
      const part = parts.at(-1);
      if (part === undefined) throw new BackupError("BACKUP_FAILED", `node ${node} sent data outside of an archive`);
      checkSize?.(part.bytes + item.length);
      return store(part.write(item));
    }
    if ("changed" in item) return void (changed = [(item as ChangedPaths).changed].flat());
    await store(parts.at(-1)?.finish());
    const volume = volumes[parts.length];
    if (volume === undefined) throw new BackupError("BACKUP_FAILED", `node ${node} sent too many archives`);
    const { totalBytes: bytes, isEmpty, isExact } = item as ArchiveStart;
    if (isEmpty === true) empty.add(volume);
    checkSize = await sizeCheck(job.host, volume);
    if (isExact === true) checkSize(bytes);
    parts.push(new PartWriter(job, { ...volumePart(volume), bytes }));
  };
  try {
    job.begin(`copying ${volumes.map(({ name }) => name).join(", ")} on ${node}`);
    const method = await exportFrom(job, node, volumes, emit);
    await requireUnmoved(job.host, volumes);
    await store(parts.at(-1)?.finish());
    return volumes.map((volume, at) => {
      const bytes = parts[at]?.bytes;
      return bytes
        ? {
            ...volume,
            copy: { bytes, method: changed.includes(volume.name) ? notFrozen : method },
            isEmpty: empty.has(volume),
          }
        : { ...volume, error: `node ${node} sent no archive` };
    });
  } catch (error) {
    if (isRepositoryAtFault || job.signal.aborted) throw error;
    const failed = volumes.map((volume) => ({ ...volume, error: messageOf(error).slice(0, maxTextLength) }));
    // A path that cannot be read must not cost the claims of its pod their backup. No file can be stored twice.
    const claims = volumes.filter((one) => !isPathEntry(one));
    if (parts.length > 0 || claims.length === 0 || claims.length === volumes.length) return failed;
    return [...(await writeVolumes(job, claims)), ...failed.filter(isPathEntry)];
  } finally {
    await parts.at(-1)?.[Symbol.asyncDispose]();
  }
}

/** The repository became full while these volumes were written, and the backup has others. */
export class NoRoomError extends BackupError {
  readonly volumes: readonly string[];

  constructor(message: string, volumes: readonly VolumeEntry[]) {
    super("BACKUP_FULL", message);
    this.volumes = volumes.map(({ name }) => name);
  }
}

async function writeGroups(
  job: Writing,
  groups: readonly VolumeEntry[][],
  tooLarge: readonly string[],
): Promise<readonly VolumeEntry[]> {
  const skipped = groups.filter((group) => group.some(({ name }) => tooLarge.includes(name)));
  const others = groups.filter((group) => !skipped.includes(group));
  const entries: VolumeEntry[] = skipped
    .flat()
    .map((one) => ({ ...one, error: `the repository is full; ${roomAdvice}` }));
  for (const group of others) {
    try {
      entries.push(...(await writeVolumes(job, group)));
    } catch (error) {
      throw isFabricError(error, "BACKUP_FULL") && others.length > 1 ? new NoRoomError(error.message, group) : error;
    }
  }
  return entries;
}

/** Copies the volumes and the paths, and returns them all, also those that it leaves out. */
async function writeData(
  job: Writing,
  listed: readonly VolumeEntry[],
  state: BackupState,
  tooLarge: readonly string[],
): Promise<Pick<Manifest, "volumes" | "paths">> {
  const data = await listAppData(job.host, state, listed);
  const all = [...data.volumes, ...(await surveyPaths(job, data.paths, state, job.maxFreezeMs))];
  const pods = await listObjects<Pod>(job.host, "Pod");
  const isWanted = ({ excluded, error }: VolumeEntry): boolean => (excluded ?? error) === undefined;
  const isLive = (one: VolumeEntry): boolean => isPathEntry(one) && one.isLive === true;
  const frozen = all.filter((one) => isWanted(one) && !isLive(one));
  const groups = [
    ...inCopyOrder(copiedTogether(frozen, pods), pods, state.copies),
    // They are the large ones, and the first to be left out of a full repository.
    ...all.filter((one) => isWanted(one) && isLive(one)).map((one) => [one]),
  ];
  const entries = [...all.filter((one) => !isWanted(one)), ...(await writeGroups(job, groups, tooLarge))];
  return { volumes: entries.filter((one) => !isPathEntry(one)), paths: entries.filter(isPathEntry) };
}

/** It lacks the volumes named in `tooLarge`. */
export async function writeBackup(
  given: Job,
  id: string,
  before: BackupState,
  tooLarge: readonly string[],
): Promise<{ readonly summary: BackupSummary; readonly manifest: Manifest }> {
  const { host } = given;
  const { settings } = before;
  const name = { id, cluster: host.clusterId, startedMs: host.clock.wallMs() };
  const job = {
    ...given,
    maxFreezeMs: settings?.maxFreezeMs ?? defaultMaxFreezeMs,
    tags: partTags(name),
    hookTimes: new Map(),
  };
  const { volumes: all, hashes, ...resources } = await writeResources(job);
  // Keys are only ever added, so these open all of the snapshot.
  const keys = await host.keys.exportKeys();
  const nodes = (await listObjects<Node>(host, "Node")).filter(isMemberNode);
  const programs = await Promise.all(
    programKinds.map(selectorOf).map(({ kind, group }) => listObjects(host, kind, group)),
  );
  const data = await writeData(job, all, before, tooLarge);
  const manifest: Manifest = {
    version: 1,
    keys,
    settings,
    nodes,
    ...data,
    omitted: omittedData(programs.flat(), data.paths),
    ...resources,
    ...(await writeContent(job, hashes)),
  };
  const parts = partsOf(manifest);
  const state = gapsOf(manifest).length === 0 ? "whole" : "partial";
  const summary: BackupSummary = { ...name, state, bytes: totalBytes(parts) };
  job.begin("keys and manifest");
  await job.restic.writeWhole(
    manifestFile,
    [
      ...manifestTags(summary, parts.length, settings?.changedMs),
      ...copyTags(copiesIn(manifest)),
      coversPathsTag,
      ...(lacksOnlyChoices(manifest) ? [lacksChoiceTag] : []),
    ],
    JSON.stringify(manifest),
  );
  return { summary, manifest };
}
