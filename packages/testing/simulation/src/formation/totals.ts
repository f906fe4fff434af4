import { emptyCounts } from "../totals.ts";

/** The events that a set of seeds must cover. */
export const formationEvents = [
  "decisions",
  "evictions",
  "readmissions",
  "replacements",
  "firstShapes",
  "grownQuorums",
  "givenUp",
  "forcedOut",
  "stepsBack",
  "relocations",
  "migrations",
  "standbys",
  "forgotten",
  "elections",
  "lostQuorums",
  "voterChanges",
  "inheritedChanges",
  "inheritedJointChanges",
  "refusedCommands",
  "kills",
  "wipes",
  "stalls",
  "partitions",
  "blinks",
  "slowReplicas",
  "flaps",
  "upgrades",
  "demotions",
  "quarantines",
  "departures",
  "switches",
  "confirmedSwitches",
  "revertedSwitches",
  "archives",
  "chainsVerified",
] as const;

export type FormationEvent = (typeof formationEvents)[number];
export type FormationTotals = Record<FormationEvent, number>;

export function noFormationTotals(): FormationTotals {
  return emptyCounts(formationEvents);
}
