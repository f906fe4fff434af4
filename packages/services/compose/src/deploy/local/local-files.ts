/** Reads the files that a project ships. */
import type { Stats } from "node:fs";
import { lstat, readdir, readFile, stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { formatBytes, messageOf, unlessMissing } from "@revoada/utils";
import { shippingLimits } from "../../limits.ts";
import type { LocalFile, LocalPath } from "../../types.ts";
import { markName } from "./marks.ts";

const maxDirectories = 10_000;

async function readOne(path: string, stats: Stats): Promise<LocalFile> {
  const { fileBytes } = shippingLimits;
  if (!stats.isFile()) throw new Error(`${path} is not a regular file`);
  if (stats.size > fileBytes) throw new Error(`${path} is larger than ${formatBytes(fileBytes)}`);
  return { mode: stats.mode & 0o7777, uid: stats.uid, gid: stats.gid, content: await readFile(path) };
}

async function readDirectory(root: string): Promise<ReadonlyMap<string, LocalFile>> {
  const files = new Map<string, LocalFile>();
  const directories = [root];
  let bytes = 0;
  for (const directory of directories) {
    for (const name of (await readdir(directory)).toSorted()) {
      if (name === markName) continue;
      const path = join(directory, name);
      const stats = await stat(path);
      if (stats.isDirectory()) {
        if (directories.push(path) > maxDirectories) throw new Error(`it has more than ${maxDirectories} directories`);
        continue;
      }
      files.set(relative(root, path), await readOne(path, stats));
      bytes += stats.size;
      if (files.size > shippingLimits.files) throw new Error(`it has more than ${shippingLimits.files} files`);
      if (bytes > shippingLimits.totalBytes)
        throw new Error(`it has more than ${formatBytes(shippingLimits.totalBytes)}`);
    }
  }
  return files;
}

/** A dangling link is not `missing`: it may lead to data on a disk that is not mounted. */
export async function readLocalPath(path: string): Promise<LocalPath> {
  let isFile = false;
  try {
    if ((await lstat(path).catch(unlessMissing)) === undefined) return { type: "missing" };
    const stats = await stat(path);
    isFile = stats.isFile();
    if (stats.isDirectory()) return { type: "directory", files: await readDirectory(path) };
    return { type: "file", ...(await readOne(path, stats)) };
  } catch (error) {
    return { type: "unread", reason: messageOf(error), isFile };
  }
}
