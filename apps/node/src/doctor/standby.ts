import { join } from "node:path";
import { canReservePoolBlocks, whyNoStandbyVolumes } from "@revoada/standby/internal";
import { nearestExisting } from "./disk.ts";
import { failed, type Finding, ok, warning } from "./finding.ts";
import type { Subject } from "./subject.ts";

async function checkReservation(dataDir: string): Promise<Finding> {
  const directory = nearestExisting(join(dataDir, "standby", "pools"));
  if ((await canReservePoolBlocks(directory)) !== false) return ok("pools go into files in the data directory");
  return warning(
    `the file system of ${directory} cannot reserve blocks, so standby volumes are not sure of their room`,
    `mount ext4, XFS or Btrfs at ${join(dataDir, "standby")}`,
  );
}

/** Standby volumes are optional, unless a setting asks for them. */
export async function checkStandby({ config: { standbyDir, dataDir } }: Subject): Promise<readonly Finding[]> {
  const obstacle = await whyNoStandbyVolumes({ poolDirectory: standbyDir });
  if (obstacle === undefined && standbyDir === undefined) return [await checkReservation(dataDir)];
  if (obstacle === undefined) return [ok(`pools go into ${standbyDir}, where other files can take their room`)];
  const remedy = obstacle.includes("btrfs-progs")
    ? "apt install btrfs-progs"
    : "mount a Btrfs file system, and name a directory on it with --standby-dir";
  return [(standbyDir === undefined ? warning : failed)(`this node can keep no standby volumes: ${obstacle}`, remedy)];
}
