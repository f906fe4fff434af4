import { execFile } from "node:child_process";
import { mkdir, readdir, readFile, rmdir, stat, symlink, unlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { PodRuntimeError, type RunMount } from "@revoada/fabric";
import { unlessCode, unlessMissing } from "@revoada/utils";
import { parseMountTable, pinPath, resolveMountSource } from "@revoada/utils/runtime";
import { runHelper } from "./run-helper.ts";

const toolTimeoutMs = 30_000;

/** Without `--no-canonicalize`, the tool would turn a pinned path back into a name. */
export async function runMountTool(tool: "mount" | "umount", args: readonly string[], cwd?: string): Promise<void> {
  // Since util-linux 2.39, it would otherwise use fsconfig(2), which takes 255 bytes for an option. mount(2) takes a page.
  const env = { ...process.env, LIBMOUNT_FORCE_MOUNT2: "always" };
  try {
    await promisify(execFile)(tool, ["--no-mtab", "--no-canonicalize", ...args], { timeout: toolTimeoutMs, env, cwd });
  } catch (cause) {
    const { stderr, message } = cause as Error & { readonly stderr?: string };
    throw new PodRuntimeError(
      "RUNTIME_START_FAILED",
      `failed to stage a volume: ${stderr?.split("\n")[0] || message}`,
      { cause },
    );
  }
}

/** Creates `target` and binds `source` to it. Rejects if a part of `source` is a symbolic link. */
export async function bindPinned(source: string, target: string): Promise<void> {
  await using pinned = await pinPath("/", source);
  await (pinned.stats.isDirectory() ? mkdir(target) : writeFile(target, ""));
  await runMountTool("mount", ["--rbind", pinned.path, target]);
}

/** In this process, a share that hangs would take a thread of the pool on which the node writes its log. */
async function bindExternal(source: string, target: string, signal: AbortSignal | undefined): Promise<void> {
  const failure = await runHelper("bind-main.ts", [source, target], { timeoutMs: toolTimeoutMs, signal });
  if (failure !== "") throw new PodRuntimeError("RUNTIME_START_FAILED", failure);
}

/**
 * Binds the sources that other containers could replace into `directory`, and returns the mounts to give to the runtime.
 * CRI takes only paths, and follows their links some time later.
 */
export async function stageMounts(
  directory: string,
  mounts: readonly RunMount[],
  signal?: AbortSignal,
): Promise<readonly RunMount[]> {
  const targetOf = (index: number): string => join(directory, String(index));
  const binds = mounts.flatMap((mount, index) =>
    mount.within === undefined ? [] : [{ ...mount, source: resolveMountSource(mount), target: targetOf(index) }],
  );
  if (binds.length === 0 || process.getuid?.() !== 0) return mounts;
  await unstageMounts(directory);
  await mkdir(directory, { recursive: true });
  // A runtime that does not see this process's mounts finds these links. It would otherwise create empty directories.
  for (const { source, target } of binds) await symlink(source, target);
  await runMountTool("mount", ["-t", "tmpfs", "-o", "mode=700", "tmpfs", directory]);
  for (const { source, target, isExternal } of binds) {
    if (isExternal === true) await bindExternal(source, target, signal);
    else await bindPinned(source, target);
  }
  return mounts.map((mount, index) => (mount.within === undefined ? mount : { ...mount, source: targetOf(index) }));
}

async function detach(directory: string): Promise<void> {
  // Otherwise the unmount would propagate to the mounts below a source.
  await runMountTool("mount", ["--make-rprivate", directory]);
  await runMountTool("umount", ["--lazy", directory]);
}

/** Another path at which a stage is still mounted. A bind mount of the data directory has one, which gets each mount and keeps it through {@link detach}. */
async function findCopy(directory: string): Promise<string | undefined> {
  const parent = await stat(dirname(directory));
  for (const { path } of parseMountTable(await readFile("/proc/self/mountinfo", "utf8"))) {
    if (basename(path) !== basename(directory)) continue;
    const other = await stat(dirname(path)).catch(unlessMissing);
    if (other?.dev === parent.dev && other.ino === parent.ino) return path;
  }
  return undefined;
}

/** Undoes {@link stageMounts}, even an interrupted one. Started containers keep their mounts. */
export async function unstageMounts(directory: string): Promise<void> {
  const stats = await stat(directory).catch(unlessMissing);
  if (stats === undefined) return;
  if (stats.dev !== (await stat(dirname(directory))).dev) await detach(directory);
  // Never recursive: a remaining mount leads into a volume.
  for (const name of await readdir(directory)) await unlink(join(directory, name));
  const isRemoved = await rmdir(directory).then(() => true, unlessCode("EBUSY"));
  if (isRemoved === true) return;
  for (let copy = await findCopy(directory); copy !== undefined; copy = await findCopy(directory)) await detach(copy);
  await rmdir(directory);
}
