/**
 * The size of a pool's tree nodes. Each commit rewrites several, so small ones cut the writes of a quiet volume to a third. But an extended
 * attribute or the target of a link must fit into one node, and files that come from elsewhere may need the large ones.
 */
import { messageOf } from "@revoada/fabric/util";
import { btrfs, run } from "./tools.ts";

export type NodeSize = "small" | "large";

const nodeBytes = { small: 4_096, large: 16_384 };

export async function formatImage(file: string, size: NodeSize): Promise<void> {
  // Kernels with large pages may refuse a node that is smaller than a page.
  const bytes = Math.max(nodeBytes[size], Number(await run("getconf", "PAGESIZE")));
  const layout = ["--metadata", "single", "--data", "single", "--nodesize", String(bytes)];
  await run("mkfs.btrfs", "--quiet", "--nodiscard", ...layout, file);
}

export async function hasSmallNodes(file: string): Promise<boolean> {
  return Number(/^nodesize\s+(\d+)/m.exec(await btrfs("inspect-internal", "dump-super", file))?.[1]) < nodeBytes.large;
}

/** True for the errors of `btrfs receive`, `cp` and `tar` about an item that does not fit into a node. */
export function isItemTooLarge(error: unknown): boolean {
  const message = messageOf(error);
  return /(setxattr|setting attribute|preserving permissions).*No space left|(symlink|symbolic link).*name too long|Cannot create symlink/s.test(
    message,
  );
}
