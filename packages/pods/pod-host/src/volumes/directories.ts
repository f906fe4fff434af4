import { existsSync } from "node:fs";
import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import { keptMark, stagedMarks } from "../pods/local-volumes.ts";
import type { ClaimDirectory } from "./backup-access.ts";
import { volumeDirectory, type VolumeNode } from "./context.ts";

/** Lists the directories that a node has provisioned for claims, whether or not a volume still names them. */
export async function claimDirectories(node: Pick<VolumeNode, "directory">): Promise<readonly ClaimDirectory[]> {
  const parent = volumeDirectory(node, "claims");
  const found: ClaimDirectory[] = [];
  for (const name of (await readdir(parent).catch(unlessMissing)) ?? []) {
    const path = join(parent, name);
    const stats = await lstat(path).catch(unlessMissing);
    if (stats === undefined || name.startsWith(".")) continue;
    const [, namespace, claim] = /^([^_]+)_([^_]+)_[^_]+$/.exec(name) ?? [];
    found.push({
      path,
      claim: claim && `${namespace}/${claim}`,
      createdMs: stats.birthtimeMs,
      isKept: existsSync(keptMark(path)),
      isStaged: existsSync(join(stagedMarks(parent), name)),
    });
  }
  return found;
}
