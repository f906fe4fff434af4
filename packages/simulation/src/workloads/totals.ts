import { emptyCounts } from "../totals.ts";

/** The events that a set of seeds must cover. */
export const workloadEvents = [
  "starts",
  "moves",
  "deadlines",
  "powerLosses",
  "daemonKills",
  "plannedRestarts",
  "stalls",
  "daemonStalls",
  "cuts",
  "slowNetworks",
  "mistakes",
  "clockJumps",
  "elections",
  "dutyStarts",
  "updates",
  "scalings",
  "deletions",
  "forcedDeletions",
  "removals",
  "restores",
] as const;

export type WorkloadEvent = (typeof workloadEvents)[number];
export type WorkloadTotals = Record<WorkloadEvent, number>;

export function noWorkloadTotals(): WorkloadTotals {
  return emptyCounts(workloadEvents);
}
