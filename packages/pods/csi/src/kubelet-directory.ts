import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, realpath, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import type { VolumeRequest } from "@revoada/fabric";
import { ignore, messageOf, shellWord, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { isWithin, mountsBelow, removeTree, runTool, unmountBelow } from "@revoada/utils/runtime";
import type { CsiContext } from "./context.ts";
import { CsiError } from "./core/errors.ts";
import { readRecords } from "./records.ts";

/** In the root: the plugin directory of the node that uses it. */
const ownerFile = "revoada-owner";
/** In the plugin directory: the roots that it has used, and the mount that made one shared. */
const rootsFile = "roots";
const bindFile = "bind";
const kubeletState = "cpu_manager_state";
const kubeletSockets = ["pod-resources/kubelet.sock", "device-plugins/kubelet.sock"];
/** In the root, while `@revoada/devices` serves those sockets. */
const deviceOwnerFile = "revoada-device-owner";
const stagingArea = "plugins/kubernetes.io/csi";
/** Beside a mount point. Some drivers read it to find their volumes again. */
export const volumeDataFile = "vol_data.json";

const textOf = async (file: string): Promise<string> => (await readFile(file, "utf8").catch(unlessMissing)) ?? "";
const rootsOf = async (directory: string): Promise<readonly string[]> =>
  (await textOf(join(directory, rootsFile))).split("\0").filter(Boolean);

export const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
export const registryOf = (root: string): string => join(root, "plugins_registry");

/** Kubelet's paths for a volume. Drivers and backup tools parse them. */
export function pathsOf(
  root: string,
  { pod, name, persistent }: VolumeRequest,
  driver: string,
  handle: string,
): { readonly staging: string; readonly target: string } {
  if (persistent?.isBlock === true) {
    const devices = join(root, stagingArea, "volumeDevices");
    return {
      staging: join(devices, "staging", persistent.name),
      target: join(devices, "publish", persistent.name, pod.uid),
    };
  }
  return {
    staging: join(root, stagingArea, driver, sha256(handle), "globalmount"),
    target: join(root, "pods", pod.uid, "volumes/kubernetes.io~csi", persistent?.name ?? name, "mount"),
  };
}

/** True if something is mounted at or below a path. Does not touch it. */
export async function isMounted(path: string): Promise<boolean> {
  if (!existsSync(dirname(path))) return false;
  return (await mountsBelow(join(await realpath(dirname(path)), basename(path)))).length > 0;
}

async function claim({ root, directory }: CsiContext): Promise<void> {
  const kubeletFiles = existsSync(join(root, deviceOwnerFile)) ? [kubeletState] : [kubeletState, ...kubeletSockets];
  const found = kubeletFiles.find((name) => existsSync(join(root, name)));
  // A kubelet unmounts and deletes the volumes of pods that it does not know.
  if (found !== undefined) throw new Error(`it has a kubelet's ${found}; delete that if the kubelet is gone for good`);
  const file = join(root, ownerFile);
  const owner = await textOf(file);
  if (owner !== directory && existsSync(owner)) throw new Error(`the node with the directory ${owner} uses it`);
  const roots = await rootsOf(directory);
  if (!roots.includes(root))
    await writeDurably(join(directory, rootsFile), [Buffer.from([...roots, root].join("\0"))], { mode: 0o600 });
  for (const path of [join(root, "pods"), join(root, "plugins"), registryOf(root)])
    await mkdir(path, { recursive: true, mode: 0o750 });
  if (owner === directory) return;
  await rm(file, { force: true });
  await writeFile(file, directory, { flag: "wx", flush: true });
}

/** Creates the root, unless a kubelet or another node uses it. Rejects with `CSI_DIRECTORY_UNUSABLE`. */
export async function claimRoot(context: CsiContext): Promise<void> {
  await claim(context).catch((error: NodeJS.ErrnoException) => {
    const isDenied = (error.code === "EACCES" || error.code === "EROFS") && process.getuid?.() !== 0;
    const reason = isDenied ? "the daemon is not root" : messageOf(error);
    throw new CsiError(
      "CSI_DIRECTORY_UNUSABLE",
      `CSI drivers cannot use ${context.root}: ${reason} (--kubelet-dir sets another directory)`,
    );
  });
}

/** Lets the mounts of a driver's container reach the node. Under systemd, all mounts are shared already. */
export async function shareRoot({ root, directory }: CsiContext): Promise<void> {
  const real = await realpath(root);
  const table = await mountsBelow("/");
  const holder = table
    .filter(({ path }) => isWithin(real, path))
    .toSorted((a, b) => a.path.length - b.path.length)
    .at(-1);
  if (holder?.isShared === true || process.getuid?.() !== 0) return;
  if (holder?.path !== real) {
    // The bind would cover them, and they could never be unmounted.
    if (table.some(({ path }) => isWithin(path, real)))
      throw new CsiError(
        "CSI_DIRECTORY_UNUSABLE",
        `${root} has mounts, but is not shared: run mount --make-rshared ${shellWord(holder?.path ?? root)}`,
      );
    await writeFile(join(directory, bindFile), real);
    await runTool(["mount", "--bind", real, real]);
  }
  await runTool(["mount", "--make-rshared", real]);
}

/** Unmounts the volumes of the stopped mounter of `directory`, without their drivers, and frees its root for another node. */
export async function removeCsiMounts(directory: string): Promise<void> {
  for (const root of await rootsOf(directory)) {
    if ((await textOf(join(root, ownerFile))) !== directory) continue;
    const real = await realpath(root);
    const own = (await readRecords(directory)).flatMap(({ targets, staging }) => [
      ...targets,
      ...(staging ? [staging] : []),
    ]);
    for (const { path } of own.filter((one) => isWithin(one.path, root))) {
      await unmountBelow(join(real, relative(root, path)));
      await removeMountPoint(path);
    }
    if ((await textOf(join(directory, bindFile))) === real) await unmountBelow(real);
    await rm(join(root, ownerFile));
  }
}

/** Deletes an unmounted path of {@link pathsOf}, and the parents that existed only for it. */
export async function removeMountPoint(path: string): Promise<void> {
  const ownParents = { mount: 4, globalmount: 1 }[basename(path)] ?? (basename(dirname(path)) === "staging" ? 0 : 1);
  await removeTree(path);
  await rm(join(dirname(path), volumeDataFile), { force: true });
  for (let level = 1; level <= ownParents; level += 1)
    await rmdir(join(path, "../".repeat(level))).catch(ignore("the directory may be in use"));
}
