/** The files of a repository in a directory, as "Repository Layout" in restic's references describes them. */
import { hash } from "node:crypto";
import { access, constants, cp, mkdir, readdir, readFile, realpath, rm, stat, statfs, symlink } from "node:fs/promises";
import { join } from "node:path";
import { freeBytesAt } from "@revoada/fabric/node";
import { ignore, unlessMissing } from "@revoada/utils";
import { fileServerOf } from "./core/file-server.ts";
import type { BackupSettings } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import { shared } from "./shared.ts";

const minFreeBytes = 2 ** 20;

export function isDirectory(location: string): boolean {
  return location.startsWith("/");
}

/** Identifies the repository in a directory without its password. Undefined if there is none, or for a remote location. */
export async function fingerprintOf(location: string): Promise<string | undefined> {
  if (!isDirectory(location)) return undefined;
  const file = join(location, "config");
  const config = await shared(file, () => readFile(file)).catch(
    ignore("restic reports why the repository cannot be read"),
  );
  return config && hash("sha256", config);
}

export async function requireRepository({ location = "", fingerprint }: Partial<BackupSettings>): Promise<void> {
  if (fingerprint !== undefined && fingerprint !== (await fingerprintOf(location)))
    throw new BackupError("BACKUP_NO_REPOSITORY", `the repository is not in its directory ${location}`);
}

/** The host that a directory is mounted from. Undefined on a disk of this machine. */
export function serverOfDirectory(location: string): Promise<string | undefined> {
  return shared(`server of ${location}`, async () => {
    const mounts = await readFile("/proc/self/mounts", "utf8").catch(unlessMissing);
    return fileServerOf(await realpath(location), mounts ?? "");
  });
}

/** Rejects unless files can be added. Returns the names of the keys, which change with the password. */
export function checkDirectory(location: string): Promise<readonly string[]> {
  return shared(location, async () => {
    await access(join(location, "data"), constants.W_OK).catch(({ code }: NodeJS.ErrnoException) => {
      throw new BackupError("BACKUP_FAILED", `the repository ${location} cannot be written (${code})`);
    });
    // Some network file systems report no size.
    if ((await statfs(location)).blocks > 0 && (await freeBytesAt(location)) < minFreeBytes)
      throw new BackupError("BACKUP_FULL", `the repository ${location} is full; see revoada backup delete`);
    return readdir(join(location, "keys"));
  });
}

/** Does what `restic forget` does, without the lock for which there may be no room. Also deletes the files that a killed restic was writing. */
export async function forgetDirectly(location: string, snapshotIds: readonly string[]): Promise<void> {
  const namesIn = async (folder: string): Promise<readonly string[]> => {
    const names = (await readdir(join(location, folder), { recursive: true }).catch(unlessMissing)) ?? [];
    return names.map((name) => join(folder, name));
  };
  const names = (await Promise.all(["data", "index", "locks", "snapshots"].map(namesIn))).flat();
  const locks = names.filter((name) => /^locks\/[\da-f]{64}$/.test(name));
  // restic neither heeds nor removes a lock that stayed empty.
  if ((await Promise.all(locks.map((name) => stat(join(location, name))))).some(({ size }) => size > 0))
    throw new BackupError("BACKUP_LOCKED", `${location} is in use; a dead machine's lock ends after 30 minutes`);
  const unfinished = names.filter((name) => /\/[\da-f]{64}-tmp-\d+$/.test(name));
  for (const name of [...unfinished, ...snapshotIds.map((id) => `snapshots/${id}`)])
    await rm(join(location, name), { force: true });
}

/** An empty file, which needs no block. While it exists, the index may list packs that are gone, and a new backup would rely on them. */
export function staleIndexMark(location: string): string {
  return join(location, "revoada-stale-index");
}

/** Makes `view` a repository with the data of `location`, a copy of its index, and its locks only if `sharesLocks`. */
export async function makeView(location: string, view: string, sharesLocks: boolean): Promise<AsyncDisposable> {
  const remove = (): Promise<void> => rm(view, { recursive: true, force: true });
  await remove();
  await mkdir(view, { recursive: true, mode: 0o700 });
  for (const name of ["config", "keys", "data", "snapshots"]) await symlink(join(location, name), join(view, name));
  if (sharesLocks) await symlink(join(location, "locks"), join(view, "locks"));
  else await mkdir(join(view, "locks"));
  await cp(join(location, "index"), join(view, "index"), { recursive: true, dereference: true });
  return { [Symbol.asyncDispose]: remove };
}
