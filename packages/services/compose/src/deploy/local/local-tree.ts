/** A local directory or file, as far as is needed to tell what has changed. Names need not be UTF-8, so they are Latin-1 here. */
import { createHash } from "node:crypto";
import { type BigIntStats, createReadStream } from "node:fs";
import { access, constants, lstat, readdir, readlink, realpath } from "node:fs/promises";
import { unlessMissing } from "@revoada/utils";
import { markName } from "./marks.ts";

/** Up to this, files are compared by content, so a fresh checkout changes nothing. Beyond it, by size and time. */
const maxHashedBytes = 256 * 2 ** 20;

export interface TreeEntry {
  /** Empty for the root. All others begin with `/`. */
  readonly path: string;
  readonly stats: BigIntStats;
  /** A digest of its path, owner, mode and content. */
  readonly key: string;
}

export interface LocalTree {
  /** The real path of the directory or file. */
  readonly root: string;
  /** Parents come first. */
  readonly entries: readonly TreeEntry[];
  readonly bytes: number;
}

function pathOfEntry(root: string, path: string): Buffer {
  return Buffer.concat([Buffer.from(root), Buffer.from(path, "latin1")]);
}

export function bytesOf(entries: readonly Pick<TreeEntry, "stats">[]): number {
  return entries.reduce((sum, { stats }) => sum + (stats.isFile() ? Number(stats.size) : 0), 0);
}

/** Leaves out sockets, pipes and devices. */
async function* walk(root: string, path: string, signal: AbortSignal): AsyncGenerator<Omit<TreeEntry, "key">> {
  signal.throwIfAborted();
  const stats = await lstat(pathOfEntry(root, path), { bigint: true });
  if (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink()) yield { path, stats };
  if (!stats.isDirectory()) return;
  for (const name of (await readdir(pathOfEntry(root, path), "latin1")).toSorted())
    if (name !== markName) yield* walk(root, `${path}/${name}`, signal);
}

async function keyOf(root: string, { path, stats }: Omit<TreeEntry, "key">, readsContent: boolean): Promise<string> {
  const location = pathOfEntry(root, path);
  const hash = createHash("sha256").update(`${path}\0${stats.mode} ${stats.uid} ${stats.gid}\0`);
  if (stats.isSymbolicLink()) hash.update(await readlink(location, "buffer"));
  else if (stats.isFile() && readsContent) for await (const chunk of createReadStream(location)) hash.update(chunk);
  else if (stats.isFile()) {
    await access(location, constants.R_OK);
    hash.update(`${stats.size} ${stats.mtimeNs}`);
  }
  return hash.digest("base64url").slice(0, 22);
}

export async function readTree(source: string, signal: AbortSignal): Promise<LocalTree> {
  const root = await realpath(source);
  const found: Omit<TreeEntry, "key">[] = [];
  for await (const entry of walk(root, "", signal)) found.push(entry);
  if (found.length === 0) throw new Error(`${root} is neither a directory nor a regular file`);
  const bytes = bytesOf(found);
  const entries: TreeEntry[] = [];
  for (const entry of found) {
    signal.throwIfAborted();
    entries.push({ ...entry, key: await keyOf(root, entry, bytes <= maxHashedBytes) });
  }
  return { root, entries, bytes };
}

/** Whether these files are still as they were read. New files in their directories are for the next `up`. */
export async function areUnchanged(root: string, entries: readonly TreeEntry[]): Promise<boolean> {
  for (const { path, stats } of entries.filter((entry) => entry.stats.isFile())) {
    const now = await lstat(pathOfEntry(root, path), { bigint: true }).catch(unlessMissing);
    if (now?.ctimeNs !== stats.ctimeNs || now.size !== stats.size) return false;
  }
  return true;
}
