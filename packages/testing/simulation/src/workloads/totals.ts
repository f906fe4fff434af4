import { emptyCounts } from "../totals.ts";

/** The events that a set of seeds must cover. */
export const workloadEvents = [
  "starts",
  "moves",
  "deadlines",
  "needlessRestarts",
  "resumed",
  "killedPaused",
  "powerLosses",
  "daemonKills",
  "plannedRestarts",
  "stalls",
  "daemonStalls",
  "cuts",
  "pathCuts",
  "networkOutages",
  "slowNetworks",
  "slowDisks",
  "shortFaults",
  "mistakes",
  "clockJumps",
  "elections",
  "dutyStarts",
  "updates",
  "scalings",
  "deletions",
  "forcedDeletions",
  "relabellings",
  "claimDeletions",
  "joins",
  "removals",
  "restores",
  "preemptors",
  "memoryShortages",
  "brokenMachines",
  "wrongClocks",
  "absences",
  "lostSessions",
] as const;

export type WorkloadEvent = (typeof workloadEvents)[number];
export type WorkloadTotals = Record<WorkloadEvent, number>;

export function noWorkloadTotals(): WorkloadTotals {
  return emptyCounts(workloadEvents);
}
