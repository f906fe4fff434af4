/** Whether Docker has used a volume since the cluster got its data. */
import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import { ignore } from "@revoada/utils";
import type { Caller } from "../../api/caller.ts";
import { askDocker } from "./docker-api.ts";
import { type DockerContainer, type DockerInventory, type DockerVolume, isActive } from "./docker-inventory.ts";

/** Every `up` looks, so it must be quick. An app that has run has changed a file near the top, such as its pid or log. */
const maxFiles = 2000;

export async function hasRunSince(
  caller: Caller,
  { host }: DockerInventory,
  container: DockerContainer,
  sinceMs: number,
): Promise<boolean> {
  if (isActive(container)) return true;
  const path = `/containers/${encodeURIComponent(container.Id)}/json`;
  const details = await askDocker<{ State?: { FinishedAt?: string } }>(caller, host, path).catch(
    ignore("the container has just been removed"),
  );
  return Date.parse(details?.State?.FinishedAt ?? "") > sinceMs;
}

/** Tells whether a volume's files have changed, if this user can read them. This also notices containers that have been removed since. */
export async function hasChangedSince(
  { obstacle }: DockerInventory,
  { CreatedAt: created = "", Mountpoint: root }: DockerVolume,
  sinceMs: number,
): Promise<boolean> {
  if (Date.parse(created) > sinceMs) return true;
  const paths = obstacle === undefined ? [root] : [];
  for (const path of paths) {
    const stats = await lstat(path).catch(ignore("only root may look"));
    if (stats !== undefined && stats.ctimeMs > sinceMs) return true;
    const names = stats?.isDirectory() ? await readdir(path).catch(ignore("only root may look")) : [];
    for (const name of names?.slice(0, maxFiles - paths.length) ?? []) paths.push(join(path, name));
  }
  return false;
}
