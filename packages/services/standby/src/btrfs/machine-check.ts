import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { open, readFile, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import { ignore, messageOf, unlessMissing } from "@revoada/utils";
import { runTool } from "@revoada/utils/runtime";
import { mebibyte } from "../core/space.ts";

const directories = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];
/** BTRFS_SUPER_MAGIC of statfs(2). */
const btrfsMagic = 0x9123683e;

/** Why pools cannot be kept in a directory that an operator has named. */
async function whyNotBtrfs(directory: string): Promise<string | undefined> {
  try {
    const found = await statfs(directory).catch(unlessMissing);
    if (found === undefined) return `${directory} does not exist`;
    return found.type >>> 0 === btrfsMagic ? undefined : `${directory} is not on a mounted Btrfs file system`;
  } catch (error) {
    return messageOf(error);
  }
}

async function hasKernelSupport(): Promise<boolean> {
  if (/\bbtrfs$/m.test(await readFile("/proc/filesystems", "utf8"))) return true;
  // The first mount loads the module.
  const loaded = await runTool(["modprobe", "--dry-run", "btrfs"]).catch(ignore("there is no such module"));
  return loaded !== undefined;
}

/** Why this machine cannot keep pools, in files or in an operator's directory. It changes nothing, and needs no root. */
export async function whyNoPools(poolDirectory: string | undefined): Promise<string | undefined> {
  if (process.platform !== "linux") return "Btrfs needs Linux";
  const isInstalled = (program: string): boolean => directories.some((one) => existsSync(join(one, program)));
  if (!isInstalled("btrfs") || !isInstalled("mkfs.btrfs")) return "btrfs-progs is not installed";
  if (poolDirectory !== undefined) return whyNotBtrfs(poolDirectory);
  if (!(await hasKernelSupport())) return "the kernel has no Btrfs";
  return existsSync("/dev/loop-control") ? undefined : "the machine has no loop devices, and no --standby-dir";
}

/** Tries it on a temporary file, because ZFS accepts fallocate(2) and reserves nothing. Undefined if the directory is full or not writable. */
export async function canReserveBlocks(directory: string): Promise<boolean | undefined> {
  const path = join(directory, `.revoada-${randomUUID()}`);
  await using file = await open(path, "wx", 0o600).catch(ignore("the answer is unknown"));
  if (file === undefined) return undefined;
  try {
    await runTool(["fallocate", "--length", String(mebibyte), path]);
    return 512 * (await file.stat()).blocks >= mebibyte;
  } catch (error) {
    return /not supported|unsupported/.test(messageOf(error)) ? false : undefined;
  } finally {
    await rm(path, { force: true });
  }
}
