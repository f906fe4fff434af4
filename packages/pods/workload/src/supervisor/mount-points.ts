import { chmodSync, chownSync, type Dirent, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { mkdir, opendir, readlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pinPath } from "@revoada/utils/runtime";
import { mount, type MountNamespace, type NamespaceFile } from "./mount-namespace.ts";
import { isRoot } from "./setup-tools.ts";

const maxMirroredEntries = 10_000;
/** Each entry of a batch takes a descriptor, and each batch a call of `mount`. */
export const batchEntries = 128;

/** Creates a mount point and its parents below `root` without following links, unless it exists. */
export async function makeMountPoint(root: string, path: string, isDirectory: boolean): Promise<void> {
  const [name = "", ...rest] = path.split("/");
  if (name === "") return;
  try {
    await (isDirectory || rest.length > 0 ? mkdir(join(root, name)) : writeFile(join(root, name), "", { flag: "wx" }));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
  await using child = await pinPath(root, name);
  await makeMountPoint(child.path, rest.join("/"), isDirectory);
}

/** Escapes a field as in fstab(5). */
export function fstabField(path: string): string {
  return path.replaceAll(/[ \t\r\n\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`);
}

/** Ignores entries that were deleted meanwhile, and mounts that are broken or closed to this user. */
export function ignoreUnusable(error: NodeJS.ErrnoException): undefined {
  if (!["ENOENT", "EACCES", "ENOTCONN", "ESTALE"].includes(error.code ?? "")) throw error;
  return undefined;
}

async function bindEntries(
  namespace: MountNamespace,
  directory: NamespaceFile,
  entries: readonly Dirent[],
  copy: string,
): Promise<void> {
  const pins: NamespaceFile[] = [];
  await using _ = {
    [Symbol.asyncDispose]: async () => {
      await Promise.all(pins.map((pin) => pin[Symbol.asyncDispose]()));
    },
  };
  let table = "";
  for (const entry of entries) {
    const target = join(copy, entry.name);
    if (entry.isSymbolicLink()) {
      const link = await readlink(join(directory.path, entry.name)).catch(ignoreUnusable);
      if (link !== undefined) symlinkSync(link, namespace.outside(target));
      continue;
    }
    const source = await namespace.pin(directory, entry.name).catch(ignoreUnusable);
    if (source === undefined) continue;
    pins.push(source);
    if (source.stats.isDirectory()) mkdirSync(namespace.outside(target));
    else writeFileSync(namespace.outside(target), "", { flag: "wx" });
    table += `${fstabField(source.operand)} ${fstabField(target)} none rbind,nofail 0 0\n`;
  }
  writeFileSync(namespace.outside(`${copy}.fstab`), table);
  await namespace.run(mount("--all", "--fstab", `${copy}.fstab`));
}

/**
 * Binds the entries of a host directory into the tmpfs `copy`, except those that it already has. An overlay would swallow
 * all writes below the directory, and hide its sockets and mounts.
 */
export async function mirrorDirectory(namespace: MountNamespace, path: string, copy: string): Promise<void> {
  await using directory = await namespace.pin("/", path);
  if (!directory.stats.isDirectory()) throw new Error(`${path} is not a directory`);
  const taken = new Set(readdirSync(namespace.outside(copy)));
  const entries: Dirent[] = [];
  for await (const entry of await opendir(directory.path))
    if (!taken.has(entry.name) && entries.push(entry) > maxMirroredEntries)
      throw new Error(`${path} has more than ${maxMirroredEntries} entries: create the mount point on the node`);
  while (entries.length > 0) await bindEntries(namespace, directory, entries.splice(0, batchEntries), copy);
  const { uid, gid, mode } = directory.stats;
  if (isRoot) chownSync(namespace.outside(copy), uid, gid);
  chmodSync(namespace.outside(copy), isRoot ? mode : mode | 0o700);
}
