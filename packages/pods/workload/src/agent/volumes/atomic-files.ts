import { chmod, chown, mkdir, readdir, readFile, readlink, rename, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";
import { ignore, unlessMissing } from "@revoada/utils";
import type { VolumeFile } from "../../core/agent/volume-files.ts";

/** The symlink to the current version of the files, named as in Kubernetes. */
const current = "..data";

/**
 * Replaces the files of a directory atomically: each entry is a symlink through `..data`, which is swapped with one
 * rename.
 */
export async function writeFilesAtomically(
  directory: string,
  files: readonly (VolumeFile & { readonly owner?: number })[],
  options: { readonly version: string; readonly group?: number },
): Promise<void> {
  const { version, group } = options;
  const name = `..${version}`;
  const previous = await readlink(join(directory, current)).catch(unlessMissing);
  const next = join(directory, name);
  // The daemon may have stopped between the swap and the links.
  if (previous === name && (await isIntact(next, files))) return updateLinks(directory, files);
  await rm(next, { recursive: true, force: true });
  await makeReadableDirectory(next, directory, group);
  for (const { path, bytes, mode, owner } of files) {
    const file = join(next, path);
    await makeReadableDirectory(dirname(file), next, group);
    await writeFile(file, bytes, { mode: 0o600 });
    // As in Kubernetes, `fsGroup` may read every file.
    await chmod(file, group === undefined ? mode : mode | 0o440);
    if ((owner ?? group) !== undefined)
      await chown(file, owner ?? -1, group ?? -1).catch(ignore("only root may give files away"));
  }
  await rm(join(directory, `${current}.new`), { force: true });
  await symlink(name, join(directory, `${current}.new`));
  await rename(join(directory, `${current}.new`), join(directory, current));
  await updateLinks(directory, files);
  if (previous !== undefined && previous !== name)
    await rm(join(directory, previous), { recursive: true, force: true });
}

/** The files are not synced, so a power loss can leave them empty or missing. */
async function isIntact(directory: string, files: readonly VolumeFile[]): Promise<boolean> {
  for (const { path, bytes } of files) {
    const isSame = await readFile(join(directory, path)).then(
      (found) => found.equals(bytes),
      // A file's mode may forbid reading it.
      (error: NodeJS.ErrnoException) => error.code !== "ENOENT",
    );
    if (!isSame) return false;
  }
  return true;
}

/** Creates a directory and opens it and its parents up to `root` to the pod's users, whatever the daemon's umask. */
async function makeReadableDirectory(directory: string, root: string, group: number | undefined): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (let path = directory; path.length >= root.length; path = dirname(path)) {
    if (group !== undefined) await chown(path, -1, group).catch(ignore("only root may give files away"));
    await chmod(path, group === undefined ? 0o755 : 0o2755);
  }
}

async function updateLinks(directory: string, files: readonly VolumeFile[]): Promise<void> {
  const missing = new Set(files.map(({ path }) => normalize(path).split("/")[0] as string));
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    // Entries that are not links are the mount points of other volumes, or were created for a `subPath`.
    const isStale = !missing.delete(entry.name) && entry.isSymbolicLink() && !entry.name.startsWith("..");
    if (isStale) await rm(join(directory, entry.name), { force: true });
  }
  for (const name of missing) await symlink(join(current, name), join(directory, name));
}
