import { readdir } from "node:fs/promises";
import { join, normalize } from "node:path";
import { removeTree } from "@revoada/utils/runtime";
import type { CriClient } from "./cri/client.ts";

/**
 * Deletes the files that a killed container wrote. containerd must write to remove a container, so it cannot remove one that has filled its disk.
 *
 * Supports containerd's overlayfs snapshotter, whose layers are below `imageDirectory`, and does nothing otherwise.
 */
export async function emptyWritableLayer(client: CriClient, id: string, imageDirectory: string): Promise<void> {
  const { info } = await client.call("ContainerStatus", { id, verbose: true });
  const { snapshotter, snapshotKey: key } = JSON.parse(info["info"] ?? "{}") as Record<string, unknown>;
  if (snapshotter !== "overlayfs") return;
  const { items } = await client.call("Mounts", { snapshotter, key });
  const layer = items[0]?.options.find((option) => option.startsWith("upperdir="))?.slice("upperdir=".length);
  if (layer === undefined || !normalize(layer).startsWith(join(imageDirectory, "snapshots/"))) return;
  for (const name of await readdir(layer)) await removeTree(join(layer, name));
}
