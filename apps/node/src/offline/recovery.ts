import { join } from "node:path";
import { lacksKeys } from "@revoada/access/internal";
import { type LastBackup, readLastBackups } from "@revoada/builtin-services/internal/client";
import { localCatalog } from "@revoada/catalog";
import type { NodeId } from "@revoada/fabric";
import { planRecovery, type RecoveryPlan } from "@revoada/formation";
import { readNodeFile } from "@revoada/host";
import { dataPaths } from "@revoada/host/client";
import { auditOffline, DataDirectory, markRolledBack } from "@revoada/host/internal";
import { NotInitialisedError } from "@revoada/host/internal/client";
import { couldAgree, livingAmong } from "./living.ts";
import { openStoppedNode } from "./stopped-node.ts";

/** The result of a recovery, or of its dry run. */
export interface RecoveryReport {
  readonly outcome: "possible" | "majority lives" | "no key" | "done";
  readonly done: boolean;
  readonly node: NodeId;
  readonly voters: readonly NodeId[];
  /** Other voters that are reachable. */
  readonly living: readonly NodeId[];
  readonly lost: readonly NodeId[];
  readonly lastIndex: number;
  readonly commitIndex: number;
  /** The height of the recovery block. */
  readonly height: number;
  /** True if the cluster has an encryption key, and this node does not. */
  readonly lacksKey: boolean;
  /** The last whole backup that this node knows of. */
  readonly backup: LastBackup;
}

/**
 * Makes a stopped node the only voter, or previews that. Reports a refusal if a quorum is reachable, or the Secrets would be
 * lost. Rejects with `CLUSTER_OFFLINE_REFUSED` if the node has no usable state.
 */
export async function recoverNode(
  directory: string,
  options: { readonly dryRun: boolean; readonly evenIfAMajorityLives: boolean; readonly withoutKey?: boolean },
): Promise<RecoveryReport> {
  await using node = await openStoppedNode(directory);
  const plan = await planRecovery(node.offline);
  const { configuration } = plan;
  const others = [...configuration.voters, ...(configuration.outgoing ?? [])]
    .map(({ id }) => id)
    .filter((id) => id !== plan.node);
  const living = await livingAmong(node, [...new Set(others)]);
  // The plan has brought the copy of the state up to the end of the log.
  using catalog = localCatalog({ store: node.offline.scratch });
  const lacksKey = await lacksKeys(catalog, plan.node, join(directory, "encryption.key"));
  const facts = { ...factsOf(plan, living), lacksKey, backup: (await readLastBackups(catalog)).whole };
  // Count this node too, since it could be started.
  const majorityLives = couldAgree(configuration, new Set([...living, plan.node]));
  if (majorityLives && !options.evenIfAMajorityLives) return { ...facts, outcome: "majority lives", done: false };
  if (lacksKey && options.withoutKey !== true) return { ...facts, outcome: "no key", done: false };
  if (options.dryRun) return { ...facts, outcome: "possible", done: false };
  await node.log.append(plan.batch);
  await auditOffline(node.data.paths, "recover");
  return { ...facts, outcome: "done", done: true };
}

/** Makes the next start of a stopped node skip revisions. Rejects with `NODE_NOT_INITIALISED` or `DISK_LOCKED`. */
export async function recoverFromRollback(directory: string, options: { readonly dryRun: boolean }): Promise<void> {
  // Check first, because locking would create a missing directory.
  if ((await readNodeFile(dataPaths(directory))) === undefined) throw new NotInitialisedError(directory);
  await using data = await DataDirectory.open(directory);
  if (options.dryRun) return;
  await markRolledBack(data.paths);
  await auditOffline(data.paths, "recover", "rolled-back");
}

function factsOf(
  plan: RecoveryPlan,
  living: readonly NodeId[],
): Omit<RecoveryReport, "outcome" | "done" | "lacksKey" | "backup"> {
  const { node, voters, lost, lastIndex, commitIndex, formation } = plan;
  return { node, voters, living, lost, lastIndex, commitIndex, height: formation.generation + 1 };
}
