import { existsSync, mkdirSync } from "node:fs";
import { realpath, stat, statfs } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import type { RunUser } from "@revoada/fabric";
import { mount, type MountNamespace } from "./mount-namespace.ts";
import type { PlannedMount } from "./mount-plan.ts";
import { makeMountPoint, mirrorDirectory } from "./mount-points.ts";
import { applyPathRules, type LaunchPathRule } from "./path-rules.ts";
import { asUser, isRoot } from "./setup-tools.ts";

export interface RootOptions {
  readonly scratch: string;
  readonly user?: RunUser;
  readonly paths?: readonly LaunchPathRule[];
}

interface Setup {
  readonly namespace: MountNamespace;
  /** The program's future root. */
  readonly root: string;
  readonly user: RunUser | undefined;
}

function failureAt(mounts: readonly PlannedMount[]): (error: Error) => never {
  return (cause) => {
    const reason = cause.message.replaceAll(/\/proc\/\d+\/fd\/\d+(\/|: )/g, "");
    throw new Error(`failed to mount a volume at ${mounts.map(({ path }) => path).join(", ")}: ${reason}`, { cause });
  };
}

const tmpfsType = 0x01021994;
const stickyBit = 0o1000;

/** True for a directory such as `/tmp` or `/run`, where no program expects its files to last. */
async function isTemporary(directory: string): Promise<boolean> {
  return ((await stat(directory)).mode & stickyBit) !== 0 || (await statfs(directory)).type === tmpfsType;
}

/** Replaces a host directory with a mirror that has the mount points of `mounts`. */
async function extendDirectory(
  { namespace, root }: Setup,
  directory: string,
  mounts: readonly PlannedMount[],
  stage: string,
): Promise<void> {
  mkdirSync(namespace.outside(stage));
  await namespace.run(mount("-t", "tmpfs", "tmpfs", stage));
  for (const { source, path } of mounts)
    await makeMountPoint(namespace.outside(stage), relative(directory, path), (await stat(source)).isDirectory());
  await mirrorDirectory(namespace, directory, stage);
  // What a program put there would end with it.
  if (!(await isTemporary(directory))) await namespace.run(mount("-o", "remount,bind,ro", stage));
  await using target = await namespace.pin(root, directory);
  await namespace.run(mount("--move", stage, target.operand));
}

/** Creates a mount point in another volume. In a host directory, that takes the permissions of the program's user. */
async function makeNestedPoint(
  { namespace, user }: Setup,
  parent: PlannedMount,
  path: string,
  isDirectory: boolean,
): Promise<void> {
  const inner = relative(parent.path, path);
  if (parent.isOfHost !== true) {
    await using volume = await namespace.pin("/", parent.source);
    return await makeMountPoint(volume.path, inner, isDirectory);
  }
  const point = join(parent.source, inner);
  if (existsSync(point)) return;
  const commands = isDirectory
    ? [["mkdir", "-p", point]]
    : [
        ["mkdir", "-p", dirname(point)],
        ["touch", point],
      ];
  await namespace.run(...commands.map((command) => [...asUser(user), ...command])).catch((cause: Error) => {
    throw new Error(`${cause.message}: create it on the node`, { cause });
  });
}

/** A node of a block device for the program's user. The host's own node keeps its owner. */
async function ownDevice(
  { namespace, user }: Setup,
  { source, readOnly }: PlannedMount,
  stage: string,
): Promise<string> {
  if (!isRoot || user === undefined) return source;
  const node = join(stage, "device");
  mkdirSync(namespace.outside(stage));
  await namespace.run(
    mount("-t", "tmpfs", "tmpfs", stage),
    // With -R, `cp` copies a device's node instead of its content.
    ["cp", "-R", "-H", source, node],
    ["chown", `${user.uid}:${user.gid}`, node],
    ["chmod", readOnly ? "400" : "600", node],
  );
  return node;
}

/** A volume may hold files that root made elsewhere: in a container, or on the node that it was moved or restored from. */
function flagsOf({ user }: Setup, { readOnly, isOfHost, isExternal, isDevice }: PlannedMount): readonly string[] {
  const isUnprivileged = isRoot && user !== undefined && user.uid !== 0;
  // The others have the options that an operator has mounted them with.
  const isOwn = isOfHost !== true && isExternal !== true && isDevice !== true;
  return [...(readOnly ? ["ro"] : []), ...(isUnprivileged && isOwn ? ["nosuid", "nodev"] : [])];
}

async function bindVolume(setup: Setup, volume: PlannedMount, stage: string): Promise<void> {
  const { namespace, root } = setup;
  const path = volume.isDevice === true ? await ownDevice(setup, volume, `${stage}.node`) : volume.source;
  await using source = await namespace.pin("/", path);
  const isDirectory = source.stats.isDirectory();
  if (volume.parent !== undefined) await makeNestedPoint(setup, volume.parent, volume.path, isDirectory);
  await using target = await namespace.pin(root, volume.path);
  if (target.stats.isDirectory() !== isDirectory)
    throw new Error(
      isDirectory ? "it is a file, but the volume is a directory" : "it is a directory, but the volume is a file",
    );
  const flags = flagsOf(setup, volume);
  if (flags.length === 0) return await namespace.run(mount("--rbind", source.operand, target.operand));
  // A remount goes by name, so it happens where no program can rename anything.
  await makeMountPoint(namespace.outside(dirname(stage)), basename(stage), isDirectory);
  await namespace.run(
    mount("--rbind", source.operand, stage),
    mount("-o", ["remount", "bind", ...flags].join(","), stage),
    mount("--move", stage, target.operand),
  );
}

/**
 * Builds a program's view of the files, the host's under its path rules with its volumes on top, and makes it the working directory of the
 * namespace's shell. The view is built aside, so volumes can replace neither the tools that build it nor other volumes' sources.
 */
export async function buildRoot(
  namespace: MountNamespace,
  mounts: readonly PlannedMount[],
  options: RootOptions,
): Promise<void> {
  const scratch = await realpath(options.scratch);
  const root = join(scratch, "root");
  const setup = { namespace, root, user: options.user };
  // Recursive binds leave out an unbindable mount, so the view does not contain itself.
  await namespace.run(mount("-t", "tmpfs", "-o", "mode=700,unbindable", "tmpfs", scratch));
  mkdirSync(namespace.outside(root));
  const directories = [...new Set(mounts.flatMap(({ missingIn }) => missingIn ?? []))].toSorted();
  if (!directories.includes("/")) await namespace.run(mount("--rbind", "/", root));
  for (const [index, directory] of directories.entries()) {
    const missing = mounts.filter(({ missingIn }) => missingIn === directory);
    await extendDirectory(setup, directory, missing, join(scratch, `mirror${index}`)).catch(failureAt(missing));
  }
  if (options.paths?.length) await applyPathRules(setup, options.paths);
  for (const [index, volume] of mounts.entries())
    await bindVolume(setup, volume, join(scratch, `volume${index}`)).catch(failureAt([volume]));
  // In a mere chroot, the program could not create user namespaces.
  await namespace.run(["cd", root], mount("--move", ".", "/"));
}
