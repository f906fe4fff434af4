/** The replaced directories and paths on the node that has them. */
import { lstat, readFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { ClaimDirectory } from "@revoada/pod-host/internal/keys";
import { unlessMissing } from "@revoada/utils";
import { parseMountTable, removeTree } from "@revoada/utils/runtime";
import { isPathName, liesIn } from "../core/data-names.ts";
import type { Replacement } from "../core/replaced.ts";
import { BackupError } from "../errors.ts";
import type { BackupHost } from "../host.ts";
import { volumesOf } from "../objects.ts";
import { isFormerPath } from "../paths/import.ts";
import { openDirectory, resolvePath } from "../paths/location.ts";

export async function listDirectories({ volumes }: BackupHost): Promise<readonly ClaimDirectory[]> {
  return (await volumes?.directories()) ?? [];
}

interface DeletionOrder extends Pick<Replacement, "name" | "place"> {
  /** Where this node has the data that took its place. */
  readonly successor?: string | undefined;
}

/** Resolves with true once it is gone, and with false if it has to stay. The place comes from the catalog, so only what a restore can have left is deleted. */
export async function deleteReplaced(host: BackupHost, { name, place, successor }: DeletionOrder): Promise<boolean> {
  const isPath = isPathName(name);
  if (isPath ? !isFormerPath(place) : dirname(place) !== volumesOf(host).directory)
    throw new BackupError("BACKUP_REFUSED", `no restore has left ${place} on node ${host.nodeName}`);
  if ((await lstat(place).catch(unlessMissing)) === undefined) return true;
  if (!isPath && (await listDirectories(host)).find(({ path }) => path === place)?.isKept !== false) return false;
  // A path was resolved when it was set aside. A link that has appeared in it since must not be followed.
  const home = isPath ? dirname(place) : await resolvePath(dirname(place));
  const real = join(home, basename(place));
  // Its owner may have gone back to it with a link.
  if (successor?.startsWith("/") && liesIn(await resolvePath(successor), real)) return false;
  const mounts = parseMountTable(await readFile("/proc/self/mountinfo", "utf8"));
  if (mounts.some(({ path }) => liesIn(path, real))) return false;
  await using parent = await openDirectory(home);
  await removeTree(join(parent.path, basename(place)));
  return true;
}
