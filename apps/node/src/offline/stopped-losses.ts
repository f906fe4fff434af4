/** What only a stopped node has, for the commands that delete its files. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type LastBackups, readLastBackups } from "@revoada/builtin-services/internal/client";
import { localCatalog } from "@revoada/catalog";
import { isFabricError } from "@revoada/fabric";
import { planRecovery } from "@revoada/formation";
import { dataPaths } from "@revoada/host/client";
import { disposeAll, ignore } from "@revoada/utils";
import { backupOfClaim, unknownBackups } from "../cli/last-backups.ts";
import type { Loss } from "../cli/losses.ts";
import { livingAmong } from "./living.ts";
import type { ResetEntry } from "./reset.ts";
import { openScratch, openStoppedNode, type StoppedNode } from "./stopped-node.ts";

/** What a stopped node knows of its cluster. */
interface Standing {
  /** False if it has no copy of the cluster's state, or a node that has one answers. */
  readonly mayBeLast: boolean;
  readonly backups: LastBackups;
  /** A node that leaves keeps only the encryption keys that no member has. */
  readonly hasLeft?: boolean;
}

async function hasLivingVoter(node: StoppedNode): Promise<boolean> {
  const plan = await planRecovery(node.offline).catch(ignore("it is the only voter, or its log is damaged"));
  const others = plan?.voters.filter((id) => id !== plan.node) ?? [];
  return others.length > 0 && (await livingAmong(node, others)).length > 0;
}

/** A node whose files cannot be read may have the last copy. */
async function standingOf(directory: string): Promise<Standing> {
  try {
    await using node = await openStoppedNode(directory);
    if (node.offline.recovered.lastIndex === 0) return { mayBeLast: false, backups: unknownBackups };
    const mayBeLast = !(await hasLivingVoter(node));
    using catalog = localCatalog({ store: node.offline.scratch });
    return { mayBeLast, backups: await readLastBackups(catalog) };
  } catch (error) {
    if (!isFabricError(error) && (error as NodeJS.ErrnoException).syscall === undefined) throw error;
    const hasLeft = isFabricError(error, "NODE_LEFT");
    const isNoMember = hasLeft || isFabricError(error, "NODE_NOT_INITIALISED");
    return { mayBeLast: !isNoMember && existsSync(join(directory, "wal")), backups: unknownBackups, hasLeft };
  }
}

/** For a node whose log cannot be opened. The caller has locked its directory. */
export async function backupsInStore(directory: string): Promise<LastBackups> {
  const taken = new AsyncDisposableStack();
  const read = async (): Promise<LastBackups> => {
    using catalog = localCatalog({ store: await openScratch(dataPaths(directory).store, taken) });
    return await readLastBackups(catalog);
  };
  return read()
    .catch(ignore("the store may be damaged too", unknownBackups))
    .finally(() => disposeAll(taken));
}

/** Which of the files that a reset removes exist nowhere else, as far as the node can tell. */
export async function lostByReset(directory: string, removed: readonly ResetEntry[]): Promise<readonly Loss[]> {
  const { mayBeLast, backups, hasLeft } = await standingOf(directory);
  const { whole } = backups;
  return removed.flatMap(({ path, holds }): readonly Loss[] => {
    const [, namespace, claim] = /^pods\/volumes\/claims\/([^_]+)_([^_]+)/.exec(path) ?? [];
    if (claim !== undefined) return [{ what: holds, backup: backupOfClaim(backups, `${namespace}/${claim}`) }];
    if (/^(pods\/volumes\/claims|standby\/pools)\//.test(path))
      return [{ what: `${path}, ${holds}`, backup: whole === "none" ? whole : "unknown" }];
    if (path.startsWith("encryption.key.") && !path.endsWith(".tmp"))
      return [{ what: `${path}, the key to the Secrets of an earlier cluster`, backup: "unknown" }];
    if (path === "encryption.key" && (mayBeLast || hasLeft))
      return [
        { what: "what may be the last copy of encryption.key, which opens the Secrets in snapshots", backup: whole },
      ];
    if (!mayBeLast) return [];
    if (path === "wal") return [{ what: "all resources of the cluster, as no other voter answers", backup: whole }];
    return path === "content" || path === "snapshots" ? [{ what: holds, backup: whole }] : [];
  });
}
