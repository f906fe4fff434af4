import { whyNoStandbyVolumes } from "@revoada/standby";
import { failed, type Finding, ok, warning } from "./finding.ts";
import type { Subject } from "./subject.ts";

/** Standby volumes are optional, unless a setting asks for them. */
export async function checkStandby({ config: { standbyDir } }: Subject): Promise<readonly Finding[]> {
  const obstacle = await whyNoStandbyVolumes({ poolDirectory: standbyDir });
  if (obstacle === undefined) return [ok(`pools go into ${standbyDir ?? "files in the data directory"}`)];
  const remedy = obstacle.includes("btrfs-progs")
    ? "apt install btrfs-progs"
    : "mount a Btrfs file system, and name a directory on it with --standby-dir";
  return [(standbyDir === undefined ? warning : failed)(`this node can keep no standby volumes: ${obstacle}`, remedy)];
}
