// Lets allocations follow a node that has got another address.
import { type Allocation, isLive, type Job } from "../state/records.ts";
import { groupOf } from "../state/state.ts";
import type { Transaction } from "../state/transaction.ts";
import { evaluate } from "./jobs.ts";
import { addressAnnotation, annotatePod } from "./pods.ts";

const addressVariables = /NOMAD_(HOST_)?(IP|ADDR)_|unique\.network\.ip-address/;

/** Its tasks were started with the old address, and may listen there. Batch work would be lost. */
function mustBeReplaced(tx: Transaction, allocation: Allocation, job: Job): boolean {
  if (job.Type !== "service" && job.Type !== "system") return false;
  const tasks = groupOf(tx, allocation)?.Tasks ?? [];
  return tasks.some(({ Config, Env, Templates }) => addressVariables.test(JSON.stringify([Config, Env, Templates])));
}

export function followMovedNodes(tx: Transaction, key: string): void {
  const job = tx.get("jobs", key);
  if (job === undefined) return;
  let isReplacing = false;
  for (const allocation of tx.by("allocations", "job", key).filter(isLive)) {
    const HostIP = tx.get("nodes", allocation.NodeID)?.address ?? "";
    if (HostIP === "" || allocation.ports.every((port) => port.HostIP === HostIP) || tx.isFull) continue;
    const mustMigrate = mustBeReplaced(tx, allocation, job);
    tx.patch("allocations", allocation, {
      ports: allocation.ports.map((port) => ({ ...port, HostIP })),
      ...(mustMigrate && { DesiredTransition: { Migrate: true } }),
    });
    annotatePod(tx, allocation, addressAnnotation, HostIP);
    isReplacing ||= mustMigrate;
  }
  if (isReplacing) evaluate(tx, job, "node-update");
}
