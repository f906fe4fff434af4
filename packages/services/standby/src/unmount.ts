import { existsSync } from "node:fs";
import { realpath, rm } from "node:fs/promises";
import { join } from "node:path";
import { standbyFolder } from "./options.ts";

/** Unmounts the pools in a data directory, whose programs have ended for good. It deletes none of them. */
export async function unmountPools(dataDirectory: string): Promise<void> {
  const pools = join(dataDirectory, standbyFolder, "pools");
  if (!existsSync(pools)) return;
  const { mountsBelow, unmountBelow } = await import("@revoada/utils/runtime");
  const { setDiscards } = await import("./btrfs/sysfs.ts");
  const directory = await realpath(pools);
  // The directory itself may be an operator's disk.
  for (const { path, source } of await mountsBelow(directory)) {
    if (existsSync(`${path}.img`)) await setDiscards(source, "on");
    if (path !== directory) await unmountBelow(path);
  }
  await rm(join(dataDirectory, standbyFolder, "users"), { recursive: true, force: true });
}
