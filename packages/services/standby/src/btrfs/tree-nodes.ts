/**
 * The sizes of a pool's sectors and tree nodes. Each commit rewrites several nodes, so small ones cut the writes of a quiet volume to a third. But an extended
 * attribute or the target of a link must fit into one node, and files that come from elsewhere may need the large ones.
 */
import { release } from "node:os";
import { messageOf } from "@revoada/utils";
import { btrfs, run } from "./tools.ts";

export type NodeSize = "small" | "large";

const nodeBytes = { small: 4_096, large: 16_384 };

export interface Layout {
  readonly sectorBytes: number;
  readonly nodeBytes: number;
}

/** The part of a pool's layout that can make it refuse files from elsewhere. */
export type Misfit = "nodes" | "sectors";

/**
 * A clone in a stream must be aligned to the receiver's sectors, so all machines need the same. Before Linux 5.19, a kernel with large pages may mount
 * only sectors of that size.
 */
export function layoutOf(size: NodeSize, pageBytes: number, kernel: string): Layout {
  const [major = 0, minor = 0] = kernel.split(".").map((part) => Number.parseInt(part, 10));
  return {
    sectorBytes: major > 5 || (major === 5 && minor >= 19) ? 4_096 : pageBytes,
    // Kernels with large pages may refuse a node that is smaller than a page.
    nodeBytes: Math.max(nodeBytes[size], pageBytes),
  };
}

async function ownLayout(size: NodeSize): Promise<Layout> {
  return layoutOf(size, Number(await run("getconf", "PAGESIZE")), release());
}

export async function formatImage(file: string, size: NodeSize): Promise<void> {
  const layout = await ownLayout(size);
  const sizes = ["--sectorsize", String(layout.sectorBytes), "--nodesize", String(layout.nodeBytes)];
  await run("mkfs.btrfs", "--quiet", "--nodiscard", "--metadata", "single", "--data", "single", ...sizes, file);
}

/** True if a new file with large nodes would be rid of a misfit of this one. */
export async function hasMisfit(file: string, misfit: Misfit): Promise<boolean> {
  const text = await btrfs("inspect-internal", "dump-super", file);
  if (misfit === "nodes") return Number(/^nodesize\s+(\d+)/m.exec(text)?.[1]) < nodeBytes.large;
  return Number(/^sectorsize\s+(\d+)/m.exec(text)?.[1]) > (await ownLayout("large")).sectorBytes;
}

/** The misfit that may have caused an error. */
export function misfitOf(error: unknown): Misfit | undefined {
  if (isItemTooLarge(error)) return "nodes";
  return /failed to clone extents.*Invalid argument/s.test(messageOf(error)) ? "sectors" : undefined;
}

/** True for the errors of `btrfs receive`, `cp` and `tar` about an item that does not fit into a node. */
export function isItemTooLarge(error: unknown): boolean {
  const message = messageOf(error);
  return /(setxattr|setting attribute|preserving permissions).*No space left|(symlink|symbolic link).*name too long|Cannot create symlink/s.test(
    message,
  );
}
