// Chooses between an allocation whose node has returned and the one that replaced it meanwhile.
import { own } from "../decode.ts";
import { disconnectOf } from "../job/disconnect.ts";
import { isBatch } from "../job/spec.ts";
import type { TaskGroup } from "../job/types.ts";
import type { Allocation } from "../state/records.ts";

function scoreOf({ Metrics }: Allocation): number {
  return Math.max(...Metrics.ScoreMetaData.map(({ NormScore }) => NormScore));
}

/** Since when the leader task, or else the oldest task, has run without a restart. Infinity if none runs. */
function runningSinceMs({ TaskStates }: Allocation, { Tasks }: TaskGroup): number {
  const leaders = Tasks.filter(({ Leader }) => Leader);
  const starts = (leaders.length > 0 ? leaders : Tasks).map(({ Name }) => {
    const state = own(TaskStates ?? {}, Name);
    return state?.State === "running" && state.StartedAt !== null ? Date.parse(state.StartedAt) : Infinity;
  });
  return Math.min(...starts);
}

/** True if the original stays and the replacement stops. `reconcile` decides only while both are of use. */
export function keepsOriginal(original: Allocation, replacement: Allocation, group: TaskGroup): boolean {
  const isOver = ({ ClientStatus, JobType }: Allocation): boolean =>
    ClientStatus === "failed" || (ClientStatus === "complete" && !isBatch({ Type: JobType }));
  if (isOver(original) || replacement.ClientStatus === "complete") return false;
  if (isOver(replacement) || replacement.ClientStatus === "unknown") return true;
  if (replacement.JobVersion > original.JobVersion) return false;
  if (original.ClientStatus === "complete") return true;
  const { Reconcile } = disconnectOf(group);
  if (Reconcile === "keep_original") return true;
  if (Reconcile === "keep_replacement") return false;
  const originalMs = runningSinceMs(original, group);
  const replacementMs = runningSinceMs(replacement, group);
  if (Reconcile === "longest_running" && originalMs !== replacementMs) return originalMs < replacementMs;
  if (original.ClientStatus === "running" && replacement.ClientStatus !== "running") return true;
  return scoreOf(original) >= scoreOf(replacement);
}
