import { resolve } from "node:path";
import { decryptWithKeyFile } from "@revoada/access";
import { type BackupHost, type BackupService, type BackupVolumes, openBackups } from "@revoada/backup";
import type { ServiceContext } from "../../../host/src/service.ts";
import { pack, unpack } from "./archive.ts";
import { holdClaims } from "./claim-hold.ts";
import { volumeDirectory } from "./context.ts";
import { newCopy } from "./copies.ts";
import { stagedMarks } from "../pods/local-volumes.ts";
import { isOnLink } from "../../../host/src/services/snapshots/restore.ts";

/** More than the default at which pods are evicted. */
const minReserveBytes = 512 * 2 ** 20;

function volumesOf(context: ServiceContext): BackupVolumes | undefined {
  const { agents, whileFrozen, checkFreezer, diskReserveBytes = 0 } = context.provided.programs ?? {};
  if (agents === undefined || whileFrozen === undefined) return undefined;
  const reserveBytes = Math.max(minReserveBytes, 1.25 * diskReserveBytes);
  return {
    agents,
    whileFrozen,
    checkFreezer,
    pack,
    unpack: (chunks, directory, signal) => unpack(chunks, directory, signal, reserveBytes),
    directory: volumeDirectory(context, "claims"),
    stagedMarks: stagedMarks(volumeDirectory(context, "claims")),
    reserveBytes,
    async replace(claim, target, copy, signal) {
      await using hold = await holdClaims(context, [claim], { reason: "being restored", target, signal });
      const path = await copy(hold.id);
      await hold.stopPods({ keepsData: true });
      await hold.switchTo([path]);
    },
    async fill(claim, hold, write) {
      await using copy = await newCopy(context, claim, hold);
      await write(copy.path);
      return copy.path;
    },
  };
}

export function openOn(context: ServiceContext, given: Pick<BackupHost, "restic" | "protocol">): BackupService {
  const { cluster, node, provided, logger } = context;
  return openBackups({
    ...context,
    ...given,
    clusterId: cluster.origin().genesis.clusterId,
    nodeName: node.name,
    directory: resolve(context.directory),
    content: provided.heldBlobs,
    volumes: volumesOf(context),
    isOnLink: (address) => isOnLink(context, address),
    async plainValue(entry, keyFile, signal) {
      const large = await (await provided.heldBlobs?.())?.largeValue?.(entry, signal);
      return large ?? decryptWithKeyFile(keyFile, entry.key, entry.value) ?? entry.value;
    },
    logger: logger.child({ layer: "backup" }),
  });
}
