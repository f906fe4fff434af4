import { standbyIdOf } from "@revoada/workload/internal/objects";
import type { BackupVolumes } from "./backup-access.ts";
import { programsKey } from "../keys.ts";
import { stagedMarks } from "../pods/local-volumes.ts";
import { pack, unpack } from "./archive.ts";
import { holdClaims } from "./claim-hold.ts";
import { readClaim } from "./claims.ts";
import { volumeDirectory, type VolumeNode } from "./context.ts";
import { newCopy } from "./copies.ts";
import { claimDirectories } from "./directories.ts";
import { standbyKey } from "./standby-access.ts";

/** More than the default at which pods are evicted. */
const minReserveBytes = 512 * 2 ** 20;

/** The local volumes of a node, as backups need them. Undefined if it cannot freeze its pods. */
export function backupVolumes(context: VolumeNode): BackupVolumes | undefined {
  const { agents, whileFrozen, checkFreezer, diskReserveBytes = 0 } = context.service(programsKey) ?? {};
  if (agents === undefined || whileFrozen === undefined) return undefined;
  const reserveBytes = Math.max(minReserveBytes, 1.25 * diskReserveBytes);
  const standby = context.service(standbyKey);
  return {
    agents,
    whileFrozen,
    checkFreezer,
    pack,
    snapshot: standby && ((id) => standby.snapshot(id)),
    pools: standby?.restoredPools?.bind(standby),
    unpack: (chunks, directory, signal, reserve = reserveBytes) => unpack(chunks, directory, signal, reserve),
    directory: volumeDirectory(context, "claims"),
    stagedMarks: stagedMarks(volumeDirectory(context, "claims")),
    directories: () => claimDirectories(context),
    reserveBytes,
    async replace(claim, target, copy, signal, objects = context.objects) {
      await using hold = await holdClaims({ ...context, objects }, [claim], {
        reason: "being restored",
        target,
        signal,
      });
      const path = await copy(hold.id);
      const { volume } = await readClaim(context, claim);
      const standbyId = volume && standbyIdOf(volume.object);
      // The claim may have been converted since the restore was planned.
      if (standbyId !== undefined) await standby?.requireRoom(standbyId, target, signal);
      await hold.stopPods({ keepsData: true });
      await hold.switchTo([path]);
    },
    hold: (claims, signal) =>
      holdClaims(context, claims, { reason: "being restored", target: context.node.name, signal }),
    async fill(claim, hold, write) {
      await using copy = await newCopy(context, claim, hold);
      await write(copy.path);
      return copy.path;
    },
  };
}
