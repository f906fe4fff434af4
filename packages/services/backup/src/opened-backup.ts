import { isFromFuture } from "@revoada/utils";
import { isPathName, quoted } from "./core/data-names.ts";
import { isFaultless, snapshotOf, type StoredBackup, type StoredCopy } from "./core/listing.ts";
import type { Manifest, Part, PathEntry } from "./core/manifest.ts";
import { newestCopies, ofCluster } from "./core/retention.ts";
import type { BackupSummary } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import { readManifest } from "./inventory.ts";
import type { Job } from "./job.ts";

export interface OpenedBackup {
  readonly summary: BackupSummary;
  readonly manifest: Manifest;
  /** The backups that `latest` has passed over. */
  readonly notes: readonly string[];
  /** With `latest`: the id of the newest other backup that has files of a wanted volume. */
  readonly otherWithFiles?: string | undefined;
  /** The id of the newest backup of its cluster, if that is another one. */
  readonly newestId?: string | undefined;
  /** Throws `BACKUP_DAMAGED` instead of ending early. */
  read(part: Part): AsyncIterable<Uint8Array>;
}

type Wants = (volumeName: string) => boolean;

/** To a caller that wants a namespace, a path is a volume of each namespace that writes to it. */
const isWanted = ({ name, namespaces }: PathEntry, wants: Wants): boolean =>
  wants(name) || namespaces.some((namespace) => wants(`${namespace}/${name}`));

const kindOfName = (name: string): string => (isPathName(name) ? "path" : "claim");

function notFound(id: string): Error {
  const what = id === "latest" ? "whole backup" : `backup ${id}`;
  return new BackupError("BACKUP_NOT_FOUND", `the repository has no ${what}; see revoada backup list`);
}

/** The newest of one cluster's backups in which nothing failed, or that has all wanted volumes. */
async function latestOf({ restic }: Job, own: readonly StoredBackup[], wants: Wants | undefined) {
  // A backup in which nothing failed can still lack a path: it has outgrown the limit, or an earlier release ran it.
  const ofPath = newestCopies(own.filter(({ summary }) => summary.state !== "incomplete")).filter(
    ({ name }) => isPathName(name) && wants?.(name),
  );
  if (new Set(ofPath.map(({ name }) => name)).size === 1) return ofPath.at(-1)?.backup;
  for (const backup of own.toReversed()) {
    if (isFaultless(backup)) return backup;
    if (wants === undefined || backup.summary.state !== "partial") continue;
    if (backup.copies?.some(({ name }) => wants(name) || isPathName(name)) === false) continue;
    const { volumes, paths = [] } = await readManifest(restic, backup);
    const wanted = [...volumes.filter(({ name }) => wants(name)), ...paths.filter((one) => isWanted(one, wants))];
    if (wanted.some(({ copy }) => copy !== undefined) && wanted.every(({ error }) => error === undefined))
      return backup;
  }
  return undefined;
}

async function latest(job: Job, all: readonly StoredBackup[], preferredCluster = "", wants?: Wants) {
  const own = await latestOf(job, ofCluster(all, preferredCluster), wants);
  if (own !== undefined) return own;
  let found: StoredBackup | undefined;
  for (const backups of Map.groupBy(all, ({ summary }) => summary.cluster).values()) {
    const one = await latestOf(job, backups, wants);
    if (one !== undefined && found !== undefined)
      throw new BackupError("BACKUP_REFUSED", "the repository has backups of several clusters; name one by its id");
    found ??= one;
  }
  return found;
}

function passedOver(own: readonly StoredBackup[], chosen: StoredBackup, wants: Wants | undefined): readonly string[] {
  const later = own.slice(own.indexOf(chosen) + 1);
  const others = newestCopies(own).filter(
    ({ name, backup }) => wants?.(name) && backup !== chosen && !later.includes(backup),
  );
  const newer = new Map(
    newestCopies(later)
      .filter(({ name, isEmpty }) => !isEmpty && wants?.(name))
      .map(({ name, backup }) => [name, backup.summary.id]),
  );
  const kindOf = ({ uid, isUnsound }: StoredCopy): string => {
    if (!chosen.copies?.some((copy) => copy.uid === uid)) return "an earlier volume";
    return isUnsound ? "the last files" : "the last sound files";
  };
  return [
    ...later.map(({ summary }) => `the later backup ${summary.id} is ${summary.state}`),
    ...[...newer].map(
      ([name, id]) =>
        `${name} has a newer copy; run: revoada backup restore ${id} --${kindOfName(name)} ${quoted(name)} --replace`,
    ),
    ...others.map(
      (copy) => `backup ${copy.backup.summary.id} has ${kindOf(copy)} of the ${kindOfName(copy.name)} ${copy.name}`,
    ),
  ];
}

/** Names the backups that have the paths which this one lacks against its owner's will. */
function earlierPaths(own: readonly StoredBackup[], { paths = [] }: Manifest, wants: Wants | undefined) {
  const newest = new Map(newestCopies(own).flatMap((one) => (one.isEmpty ? [] : [[one.name, one.backup] as const])));
  return paths
    .filter((one) => (one.isUnchosen || one.error !== undefined) && (wants === undefined || isWanted(one, wants)))
    .flatMap(({ name }) => {
      const id = newest.get(name)?.summary.id;
      if (id === undefined) return [];
      return `backup ${id} has ${name}; run: revoada backup restore ${id} --path ${quoted(name)} --replace`;
    });
}

function otherWithFiles(
  own: readonly StoredBackup[],
  chosen: StoredBackup,
  wants: Wants | undefined,
): string | undefined {
  const holders = newestCopies(own).flatMap(({ name, isEmpty, backup }) => (!isEmpty && wants?.(name) ? backup : []));
  return own.findLast((one) => one !== chosen && holders.includes(one))?.summary.id;
}

/** Finds a backup and reads its manifest. With `wants`, `latest` may be a partial one that has those volumes. */
export async function openBackup(
  job: Job,
  id: string,
  preferredCluster?: string,
  wants?: Wants,
): Promise<OpenedBackup> {
  job.begin("opening the repository");
  const stored = await job.restic.list();
  // A backup that a wrong clock has dated in the future would hide all that were made after it.
  const misdated = stored.filter(({ summary }) => isFromFuture(summary.startedMs, job.host.clock.wallMs()));
  const all = [...new Set([...misdated, ...stored])];
  const chosen =
    id === "latest" ? await latest(job, all, preferredCluster, wants) : all.find((one) => one.summary.id === id);
  if (chosen === undefined) throw notFound(id);
  const { summary, snapshots } = chosen;
  const skipped = ofCluster(misdated, summary.cluster)
    .filter((one) => one.summary.startedMs > summary.startedMs)
    .map((one) => `backup ${one.summary.id} is dated in the future, and may be newer; check the clock`);
  const own = ofCluster(all, summary.cluster);
  const other = id === "latest" ? otherWithFiles(own, chosen, wants) : undefined;
  const manifest = await readManifest(job.restic, chosen);
  const notes =
    id === "latest" ? [...skipped, ...earlierPaths(own, manifest, wants), ...passedOver(own, chosen, wants)] : [];
  const damaged = (why: string): Error => new BackupError("BACKUP_DAMAGED", `backup ${summary.id} ${why}`);
  async function* read({ file, step, bytes }: Part): AsyncGenerator<Uint8Array> {
    if (bytes === 0) return;
    const snapshot = snapshotOf(snapshots, file);
    if (snapshot === undefined) throw damaged(`is incomplete: it lacks ${file}`);
    const count = job.begin(step, bytes);
    await using dump = job.restic.reader(snapshot);
    let seen = 0;
    for await (const chunk of dump.output()) {
      seen += chunk.length;
      count(chunk.length);
      yield chunk;
    }
    if (seen !== bytes) throw damaged(`is damaged: ${file} has ${seen} of ${bytes} bytes`);
  }
  const newest = own
    .slice(own.indexOf(chosen) + 1)
    .findLast((one) => isFaultless(one) || one.summary.state === "partial");
  return { summary, manifest, notes, otherWithFiles: other, newestId: newest?.summary.id, read };
}
