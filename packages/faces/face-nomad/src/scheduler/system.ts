import type { TaskGroup } from "../job/types.ts";
import { type Allocation, type ClientNode, hasEnded, type Job, stopReasons } from "../state/records.ts";
import { jobKey } from "../state/tables.ts";
import { toMs } from "../time.ts";
import { findPlacement, isInScope, isSchedulable, mismatch, taintAgainst } from "./placement.ts";
import type { Plan } from "./plan.ts";
import { holdsSlot } from "./replicated.ts";

/** How many allocations may be replaced now: `max_parallel` per `stagger`. */
function updateLimit({ tx }: Plan, job: Job, { Update }: TaskGroup, holders: readonly Allocation[]): number {
  if (Update === null || Update.MaxParallel === 0) return Infinity;
  const recent = holders.filter(
    (one) =>
      one.versionId === job.versionId &&
      one.PreviousAllocation !== "" &&
      !tx.isDue(one.placedMs + toMs(Update.Stagger)),
  );
  return Update.MaxParallel - recent.length;
}

/** After a restore or an outage, a node goes on with the bytes that ran there. A restore can also have put it in the place of another. */
function lostBefore(all: readonly Allocation[], node: ClientNode): Allocation | undefined {
  const newestFirst = all.toSorted((one, other) => other.placedMs - one.placedMs);
  const last = newestFirst.find(({ NodeName }) => NodeName === node.Name);
  const candidates = last === undefined ? newestFirst : [last];
  return candidates.find(({ ClientStatus }) => ClientStatus === "lost");
}

/** Reconciles one group of a system or sysbatch job: one allocation on every node that matches. */
export function reconcileSystemGroup(plan: Plan, job: Job, group: TaskGroup): void {
  const { tx } = plan;
  const all = tx.by("allocations", "job", jobKey(job)).filter((one) => one.TaskGroup === group.Name);
  const holders = all.filter((one) => holdsSlot(one, job));
  const matching = tx
    .all("nodes")
    .filter((node) => group.Count > 0 && isInScope(job, node) && mismatch(job, group, node) === undefined);
  const vacant = new Map(matching.map((node) => [node.ID, node]));
  // System jobs have no reschedule policy: a failed allocation is replaced when the job is run or evaluated again.
  const retriesFailed = job.Type === "system" && tx.get("evaluations", plan.evalId)?.TriggeredBy === "job-register";
  let limit = updateLimit(plan, job, group, holders);
  for (const previous of holders) {
    const node = vacant.get(previous.NodeID);
    if (previous.ClientStatus === "failed" && retriesFailed) plan.stop(previous, stopReasons.rescheduled);
    else if (hasEnded(previous)) plan.count(group.Name, "Ignore");
    else if (node === undefined) plan.stop(previous, stopReasons.unneeded);
    else if (previous.DesiredTransition.Migrate === true) plan.stop(previous, stopReasons.drained, "Migrate");
    else if (previous.versionId === job.versionId) plan.count(group.Name, "Ignore");
    else if (!plan.mustReplace(previous, job, group)) plan.updateInPlace(previous, job);
    else if (limit > 0 && isSchedulable(node)) {
      limit -= 1;
      plan.place({ job, group, slot: 0, node, previous }, "DestructiveUpdate");
    }
    vacant.delete(previous.NodeID);
  }
  for (const node of vacant.values())
    if (isSchedulable(node) && taintAgainst(group, node) === undefined)
      plan.place({ job, group, slot: 0, node, lost: lostBefore(all, node) }, "Place");
  if (matching.length === 0 && holders.length === 0 && group.Count > 0)
    plan.failures.set(group.Name, findPlacement(tx, { job, group }).metrics);
}
