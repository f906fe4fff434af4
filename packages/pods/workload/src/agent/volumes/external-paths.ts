import { existsSync } from "node:fs";
import { mkdir, realpath } from "node:fs/promises";
import { extname, join } from "node:path";
import { removeTree, runTool, unmountBelow } from "@revoada/utils/runtime";

/** Work inside a plugin's mount. */
export type HelperTask =
  | {
      readonly type: "bind";
      readonly allowsSpecialFiles?: boolean;
      readonly root: string;
      readonly subPath: string;
      readonly target: string;
      readonly mode?: number | undefined;
    }
  | { readonly type: "open"; readonly root: string }
  | { readonly type: "own"; readonly root: string; readonly group: number; readonly trustsRoot: boolean };

/** A volume may have millions of files. */
const ownershipTimeoutMs = 6 * 3_600_000;

/** Runs a task in a process of its own, which is all that a hung mount can block. */
export async function runHelper(task: HelperTask, signal: AbortSignal): Promise<void> {
  const extension = extname(import.meta.filename);
  const flags = extension === ".ts" ? ["--no-warnings", "--conditions=@revoada/source"] : [];
  const command = [process.execPath, ...flags, join(import.meta.dirname, `helper-main${extension}`)];
  await runTool([...command, JSON.stringify(task)], {
    signal,
    ...(task.type === "own" && { timeoutMs: ownershipTimeoutMs }),
  });
}

/** Binds a `subPath` into `directory`, where no pod can replace it, and resolves with the mount point. */
export async function bindSubPath(
  root: string,
  subPath: string,
  directory: string,
  signal: AbortSignal,
  options: { readonly mode?: number | undefined; readonly allowsSpecialFiles?: boolean } = {},
): Promise<string> {
  await unbindSubPaths(directory);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const target = join(await realpath(directory), "mount");
  await runHelper({ type: "bind", root, subPath, target, ...options }, signal);
  return target;
}

/** Undoes {@link bindSubPath} at and below `directory`. */
export async function unbindSubPaths(directory: string): Promise<void> {
  if (!existsSync(directory)) return;
  await unmountBelow(await realpath(directory));
  await removeTree(directory);
}
