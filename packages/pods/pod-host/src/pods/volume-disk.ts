/** Keeps pods off an operator's volume while its disk is not mounted. They would start empty, on the disk below. */
import { mkdir, opendir, readFile, realpath, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignore, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { parseMountTable } from "@revoada/utils/runtime";
import type { PersistentVolume } from "@revoada/workload/internal/objects";

async function mountPointOf(path: string): Promise<string> {
  let point = await realpath(path);
  const { dev } = await stat(point);
  // A bind mount can have the device of its parent. Only Linux has this table.
  const table = (await readFile("/proc/self/mountinfo", "utf8").catch(unlessMissing)) ?? "";
  const mounted = new Set(parseMountTable(table).map((mount) => mount.path));
  while (point !== "/" && !mounted.has(point) && (await stat(dirname(point))).dev === dev) point = dirname(point);
  return point;
}

async function isEmpty(path: string): Promise<boolean> {
  for await (const _ of await opendir(path)) return false;
  return true;
}

/** Why `path` is not the volume's data. A mount point exists without its disk too, so `marks` remembers the one on which pods have used the volume. */
export async function whyDiskMissing(
  { metadata, spec }: PersistentVolume,
  path: string,
  marks: string,
): Promise<string | undefined> {
  const stats = await stat(path).catch(ignore("an unreachable path counts as a missing disk"));
  if (spec?.local !== undefined && stats?.isDirectory() !== true)
    return `${path} ${stats === undefined ? "does not exist" : "is not a directory"}. Mount its disk, or create the directory`;
  const mark = join(marks, encodeURIComponent(metadata.uid ?? metadata.name));
  const known = (await readFile(mark, "utf8").catch(unlessMissing)) ?? "/";
  const current = stats === undefined ? "/" : await mountPointOf(path);
  if (current === known) return undefined;
  const isUnmounted =
    (await mountPointOf(known).catch(ignore("an unreachable path counts as a missing disk"))) !== known;
  if (isUnmounted && (stats === undefined || (stats.isDirectory() && (await isEmpty(path)))))
    return `nothing is mounted at ${known}. Mount its disk, or start empty with rm ${mark}`;
  if (stats === undefined) return undefined;
  await mkdir(marks, { recursive: true, mode: 0o700 });
  await writeDurably(mark, [Buffer.from(current)], { mode: 0o600 });
  return undefined;
}
