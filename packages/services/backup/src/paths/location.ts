/** Finds a path on this machine. Programs may change the directories on the way to it, so work starts at descriptors. */
import { constants } from "node:fs";
import { lstat, open, readlink, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import { liesIn, pathBelow } from "../core/data-names.ts";
import { isDataPath } from "../core/paths/uses.ts";
import { BackupError } from "../errors.ts";
import type { BackupHost } from "../host.ts";
import { shared } from "../shared.ts";

export interface OpenDirectory extends AsyncDisposable {
  /** Child processes can use it too. */
  readonly path: string;
}

/** Follows the links of a path that need not exist. */
export async function resolvePath(path: string): Promise<string> {
  const real = await shared(`resolve ${path}`, () => realpath(path)).catch(unlessMissing);
  return real ?? join(await resolvePath(dirname(path)), basename(path));
}

/** Rejects if `resolved` has gained a link since {@link resolvePath}. */
export async function openDirectory(resolved: string): Promise<OpenDirectory> {
  const handle = await open(resolved, constants.O_DIRECTORY);
  const path = `/proc/${process.pid}/fd/${handle.fd}`;
  try {
    if ((await readlink(path)) !== resolved) throw new BackupError("BACKUP_FAILED", `${resolved} was moved meanwhile`);
    return { path, [Symbol.asyncDispose]: () => handle.close() };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

export interface Standing {
  /** Why the path is no data of an app. */
  readonly foreign?: string;
  /** The ways from it to the node's own data, and to repositories. */
  readonly own: readonly string[];
}

/** `repositories` are locations, which this machine need not have. */
export async function standingOf(
  host: BackupHost,
  resolved: string,
  repositories: readonly string[],
): Promise<Standing> {
  if (!isDataPath(resolved)) return { foreign: `${resolved} belongs to the system`, own: [] };
  const places = new Map([[await resolvePath(host.directory), "the node's own data"]]);
  for (const location of repositories.filter((one) => one.startsWith("/")))
    if (await shared(`config of ${location}`, () => lstat(join(location, "config"))).catch(unlessMissing))
      places.set(await resolvePath(location), "the repository");
  const [, what] = [...places].find(([place]) => liesIn(resolved, place)) ?? [];
  if (what !== undefined) return { foreign: `it is in ${what}`, own: [] };
  return { own: [...places.keys()].flatMap((place) => pathBelow(place, resolved) ?? []) };
}
