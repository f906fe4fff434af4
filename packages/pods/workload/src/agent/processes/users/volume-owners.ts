/** Finds and changes the owners of files in volumes. Child processes do the work, because a volume can hang. */
import type { RunMount } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { runTool } from "@revoada/utils/runtime";
import type { IdRange } from "../../../core/agent/user-policy.ts";

/** A volume may have millions of files. */
const changeTimeoutMs = 6 * 3_600_000;

/** The whole volume. Unlike a `subPath`, no program can replace it with a link. */
const rootOf = ({ source, within }: RunMount): string => within ?? source;

/**
 * Returns the owner of one file that belongs to a user of `ranges`. It looks only near the top: a program owns the directories above its files, and
 * {@link changeOwner} changes those last.
 */
export async function findOwner(
  mount: RunMount,
  ranges: readonly IdRange[],
  signal: AbortSignal | undefined,
): Promise<number | undefined> {
  const owners = ranges.flatMap(({ from, to }) => ["-o", "-uid", `+${from - 1}`, "-uid", `-${to + 1}`]);
  const isOwn = mount.belongsTo !== undefined;
  const command = [
    ...["find", "-P", ...new Set([isOwn ? rootOf(mount) : mount.source, mount.source])],
    ...["-ignore_readdir_race", "-maxdepth", isOwn ? "3" : "1", "(", "-false", ...owners, ")"],
    // To read what everybody may read, a program needs no particular user.
    ...(!isOwn && mount.readOnly ? ["!", "-perm", "-o=r"] : []),
    ...["-printf", "%U", "-quit"],
  ];
  const found = await runTool(command, signal && { signal }).catch(ignore("a server may hide its files from root"));
  return found ? Number(found) : undefined;
}

/** Gives the files of one user, and those of the group with the same id, to another. Follows no link, and is safe to repeat. */
export async function changeOwner(
  mount: RunMount,
  ids: { readonly from: number; readonly to: number; readonly keepsGroup: boolean },
  signal: AbortSignal | undefined,
): Promise<void> {
  const options = { timeoutMs: changeTimeoutMs, ...(signal && { signal }) };
  // The user goes last, so that the next start finishes an interrupted change.
  for (const prefix of ids.keepsGroup ? ["+"] : [":+", "+"])
    await runTool(
      ["chown", "-R", "-P", "-h", `--from=${prefix}${ids.from}`, `${prefix}${ids.to}`, "--", rootOf(mount)],
      options,
    );
}
