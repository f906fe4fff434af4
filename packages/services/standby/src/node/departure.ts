/** What a node does for its volumes before it stops or leaves. */
import { claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { hasOnlyCopy } from "../core/history.ts";
import type { VolumeRecord } from "../core/record.ts";
import type { Holders } from "./holders.ts";

/** Within the time that systemd still grants after the pods have stopped. */
const lastCopyMs = 40_000;
/** If the term is not recorded as closed by then, there is no quorum. */
const closeMs = 10_000;

function isCopied({ final, standbys }: VolumeRecord): boolean {
  return final !== undefined && standbys.some(({ snapshot }) => snapshot === final);
}

/** Waits until the standbys have the last changes of the volumes whose pods have stopped, as they have when the machine shuts down. */
export async function sendLastChanges(holders: Holders): Promise<void> {
  const { node, nodes, logger, tellController } = holders.context;
  holders.isStopping = true;
  const isAlive = (name: string): boolean => nodes.list().some((one) => one.name === name && one.isAlive);
  const waits = [...holders.all].map(async ([id, holder]) => {
    const isDone = (): boolean => {
      const { record } = holder;
      if (record?.isUnused === true) return true;
      return record?.primary !== node.name || isCopied(record) || !record.standbys.some((one) => isAlive(one.node));
    };
    if (holder.users.size > 0 || isDone()) return;
    tellController(id);
    const isClosed = await holders.until(holder, () => isDone() || holder.record?.isStopping === true, closeMs);
    if (!isClosed && nodes.leader() === undefined) return;
    if (!(await holders.until(holder, isDone, lastCopyMs - closeMs)))
      logger.warn("no standby has the last changes of a volume", { volume: id });
  });
  await Promise.all(waits);
}

/** Rejects while this node has writes that a standby could take over, and has not, or points that the new primary is still fetching. */
export function refuseLeaveWithWrites(holders: Holders): void {
  for (const { record } of holders.all.values()) {
    if (record !== undefined && record.isUnused !== true && hasOnlyCopy(record, holders.context.node.name))
      throw new VolumeError(
        "VOLUME_BUSY",
        `node ${record.primary} has yet to fetch the history of ${claimText(record.claim)} from this node. Try again later`,
      );
    const target = record?.standbys[0]?.node;
    if (record?.primary !== holders.context.node.name || target === undefined || isCopied(record)) continue;
    const claim = claimText(record.claim);
    if (record.isUnused === true)
      throw new VolumeError(
        "VOLUME_REFUSED",
        `only this node has all the former data of ${claim}. If you no longer need it, run: revoada volume discard --pool ${record.id}`,
      );
    const remedy = `Drain it, or run: revoada volume move ${claim} --to ${target}`;
    throw new VolumeError("VOLUME_REFUSED", `only this node has the newest writes to ${claim}. ${remedy}`);
  }
}
