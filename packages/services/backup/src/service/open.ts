import { resolve } from "node:path";
import { archiveFilesKey, backupVolumesKey } from "@revoada/pod-host/internal/keys";
import { type BackupService, openBackups } from "../backups.ts";
import type { BackupHost } from "../host.ts";
import { appPointKey, backupContentKey, linkCheckKey } from "./keys.ts";
import type { BackupNeeds } from "./needs.ts";

export async function openOn(
  host: BackupNeeds,
  given: Pick<BackupHost, "restic" | "protocol">,
): Promise<BackupService> {
  const { cluster, node, keys, logger } = host;
  const content = host.service(backupContentKey);
  return openBackups({
    ...host,
    ...given,
    clusterId: cluster.origin().genesis.clusterId,
    nodeName: node.name,
    directory: resolve(host.directory),
    content,
    volumes: await host.service(backupVolumesKey)?.(host),
    readAppPoint: host.service(appPointKey),
    readArchiveFiles: host.service(archiveFilesKey),
    isOnLink: host.service(linkCheckKey) ?? (() => true),
    async plainValue(entry, keyFile, signal) {
      const large = await (await content?.())?.largeValue?.(entry, signal);
      return large ?? keys.decryptWith(keyFile, entry.key, entry.value) ?? entry.value;
    },
    logger: logger.child({ layer: "backup" }),
  });
}
