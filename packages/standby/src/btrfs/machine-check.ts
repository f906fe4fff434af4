import { existsSync } from "node:fs";
import { readFile, statfs } from "node:fs/promises";
import { join } from "node:path";
import { runTool } from "@revoada/fabric/runtime";

const directories = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];
/** BTRFS_SUPER_MAGIC of statfs(2). */
const btrfsMagic = 0x9123683e;

/** Why pools cannot be kept in a directory that an operator has named. */
async function whyNotBtrfs(directory: string): Promise<string | undefined> {
  const found = await statfs(directory).catch(() => undefined);
  if (found === undefined) return `${directory} does not exist`;
  return found.type >>> 0 === btrfsMagic ? undefined : `${directory} is not on a mounted Btrfs file system`;
}

async function hasKernelSupport(): Promise<boolean> {
  if (/\bbtrfs$/m.test(await readFile("/proc/filesystems", "utf8"))) return true;
  // The first mount loads the module.
  return runTool(["modprobe", "--dry-run", "btrfs"]).then(
    () => true,
    () => false,
  );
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
