/** The pools that restores have replaced. Backups decide when one has been kept for long enough. */
import type { RestoredPools } from "@revoada/pod-host/internal/keys";
import { allStored, claimText } from "@revoada/pod-host/internal/volumes";
import { usableObject } from "@revoada/workload/internal/controller";
import { standbyIdOf, standbyKind } from "@revoada/workload/internal/objects";
import { asDeleted, holdersOf, type VolumeRecord } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import { readRecord, recordOf } from "../records.ts";
import { changeRecord, type CommandContext } from "./context.ts";

export async function listPools(context: CommandContext): ReturnType<RestoredPools["list"]> {
  const records = (await allStored(context, standbyKind)).flatMap((stored) => recordOf(stored) ?? []);
  return records
    .filter(({ isDeleted }) => !isDeleted)
    .map(({ id, claim, primary, isReplaced = false }) => ({ id, name: claimText(claim), node: primary, isReplaced }));
}

/** True unless the node has looked, and has no writes that a failover left behind. A former primary sets its live files aside when it returns. */
function mayHaveLostWrites({ primary }: VolumeRecord, node: string, report: Report | undefined): boolean {
  if (report === undefined || report.isInUse || report.setAside.length > 0) return true;
  return report.hasPool && (report.directory === undefined || (node !== primary && report.live !== undefined));
}

/** Deletes a replaced pool on all its nodes. Resolves with false if it has to stay. */
export async function deleteReplacedPool(context: CommandContext, id: string): Promise<boolean> {
  const { objects, nodes, peers } = context;
  const record = await readRecord(objects, id);
  if (record === undefined || record.isDeleted) return true;
  const members = new Set(nodes.list().map(({ name }) => name));
  const holders = holdersOf(asDeleted(record)).filter((node) => members.has(node));
  const reports = await peers.reports(holders, record);
  if (holders.some((node) => mayHaveLostWrites(record, node, reports.get(node)))) return false;
  const volumes = await allStored(context, { group: "", kind: "PersistentVolume" });
  if (volumes.some((stored) => standbyIdOf(usableObject(stored)) === id)) return false;
  await changeRecord(context, id, (now) => (now.isReplaced === true && !now.isDeleted ? asDeleted(now) : now));
  return (await readRecord(objects, id))?.isDeleted !== false;
}
