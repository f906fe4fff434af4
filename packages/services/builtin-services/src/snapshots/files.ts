import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";

/** A snapshot that a node has saved in its data directory. */
export interface LocalSnapshot {
  readonly path: string;
  readonly savedMs: number;
  /** The beginning of the cluster's id. After a reset, a directory has snapshots of several clusters. */
  readonly cluster: string;
  /** It has all writes up to this revision. */
  readonly revision: number;
  readonly bytes: number;
}

const namePattern = /^([\d-]{10}T\d\d)(\d\d)(\d\dZ)-([0-9a-f]+)-(\d+)\.rvds$/;

export function snapshotFolder(directory: string): string {
  return join(directory, "snapshots");
}

/** Names sort by time. */
export function snapshotName(savedMs: number, cluster: string, revision: number): string {
  return `${new Date(savedMs).toISOString().replaceAll(/:|\.\d+/g, "")}-${cluster}-${revision}.rvds`;
}

/** The automatic snapshots in a data directory, newest first. The node need not run. */
export async function localSnapshots(directory: string): Promise<readonly LocalSnapshot[]> {
  const folder = snapshotFolder(directory);
  const found: LocalSnapshot[] = [];
  for (const name of (await readdir(folder).catch(unlessMissing)) ?? []) {
    const [, hour, minute, second, cluster = "", revision] = namePattern.exec(name) ?? [];
    const savedMs = Date.parse(`${hour}:${minute}:${second}`);
    const path = join(folder, name);
    const stats = Number.isNaN(savedMs) ? undefined : await stat(path).catch(unlessMissing);
    if (stats !== undefined) found.push({ path, savedMs, cluster, revision: Number(revision), bytes: stats.size });
  }
  return found.sort((a, b) => b.savedMs - a.savedMs || b.revision - a.revision);
}
