import { emptyCounts } from "../totals.ts";

/** The events that a set of seeds must cover. */
export const countedEvents = [
  "operations",
  "acknowledged",
  "refused",
  "unknown",
  "spaceWrites",
  "spaceCompactions",
  "elections",
  "membershipChanges",
  "promotions",
  "readmissions",
  "seals",
  "snapshotInstalls",
  "truncations",
  "tornWrites",
  "crashes",
  "restarts",
  "partitions",
  "oneWayCuts",
  "outages",
  "slowDisks",
  "droppedMessages",
  "duplicatedMessages",
  "delayedMessages",
  "stalls",
  "clockJumps",
  "syncFailures",
  "takeovers",
  "fencedWrites",
  "fencedRefusals",
  "rotations",
  "removals",
  "newcomers",
  "limitedNodes",
  "recoveries",
  "archives",
] as const;

export type CountedEvent = (typeof countedEvents)[number];
export type Totals = Record<CountedEvent, number>;

export function emptyTotals(): Totals {
  return emptyCounts(countedEvents);
}
