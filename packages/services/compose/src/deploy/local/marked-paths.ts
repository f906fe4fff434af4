/** Finds the marks that speak of a local path. */
import type { Dirent } from "node:fs";
import { lstat, opendir, stat } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { ignore } from "@revoada/utils";
import { overlaps } from "../../storage/history.ts";
import { isPlaceholder } from "../../storage/local-files.ts";
import { type DataEntry, markName, readMark, realPathOf } from "./marks.ts";

/** A search must not take long in a photo library. */
const maxEntries = 10_000;

export interface MarkedPath extends DataEntry {
  /** The real path that the entry speaks of. */
  readonly subject: string;
}

async function* entriesOf(directory: string): AsyncGenerator<Dirent> {
  yield* (await opendir(directory).catch(ignore("it is a file, or not for this user to read"))) ?? [];
}

/** The first paths below a directory, the shallowest first. Links are not followed. */
async function* walk(root: string): AsyncGenerator<string> {
  const directories = [root];
  let count = 0;
  for (const directory of directories)
    for await (const entry of entriesOf(directory)) {
      if (++count > maxEntries) return;
      yield join(directory, entry.name);
      if (entry.isDirectory() && entry.name !== markName) directories.push(join(directory, entry.name));
    }
}

/** Whether it is a directory with more than a mark or a repository's placeholder. */
export async function hasFiles(path: string): Promise<boolean> {
  for await (const { name } of entriesOf(path)) if (name !== markName && !isPlaceholder(name)) return true;
  return false;
}

export async function hasLocalData(path: string): Promise<boolean> {
  const stats = await stat(path).catch(ignore("there is nothing that could be imported"));
  return stats?.isFile() ? stats.size > 0 : hasFiles(path);
}

/** The entries about a path or its parents, the nearest first. With `isDeep`, also those about what is in it. */
export async function marksAbout(
  path: string,
  projectDirectory: string,
  isDeep = false,
): Promise<readonly MarkedPath[]> {
  const real = await realPathOf(path);
  const directories = new Set([real, await realPathOf(projectDirectory)]);
  for (let parent = real; parent !== dirname(parent); parent = dirname(parent)) directories.add(dirname(parent));
  if (isDeep) for await (const one of walk(real)) if (one.endsWith(`/${markName}`)) directories.add(dirname(one));
  const found: MarkedPath[] = [];
  for (const directory of directories)
    for (const entry of (await readMark(directory)).data)
      found.push({ ...entry, subject: resolve(directory, entry.path) });
  return found
    .filter(({ subject }) => overlaps(real, subject) && (isDeep || subject.length <= real.length))
    .toSorted((one, other) => other.subject.length - one.subject.length);
}

/** Unlike its ctime, the mtime of a file outlasts `cp -a`. One in the future says nothing. */
export async function isModifiedSince(path: string, timeMs: number): Promise<boolean> {
  const stats = await lstat(path).catch(ignore("it has just been deleted"));
  return stats !== undefined && stats.mtimeMs > timeMs + 1 && stats.mtimeMs <= Date.now() + 1;
}

/** A file at or below `root` that has changed, or else a directory in which one has come or gone. Relative to `root`. */
export async function firstChangeSince(root: string, timeMs: number): Promise<string | undefined> {
  let directory = (await isModifiedSince(root, timeMs)) ? root : undefined;
  for await (const path of walk(root)) {
    if (path.endsWith(`/${markName}`) || !(await isModifiedSince(path, timeMs))) continue;
    if (!(await lstat(path).catch(ignore("it has just been deleted")))?.isDirectory()) return relative(root, path);
    directory ??= path;
  }
  return directory && relative(root, directory);
}
