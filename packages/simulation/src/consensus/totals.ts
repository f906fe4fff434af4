import { emptyCounts } from "../totals.ts";

/** The events that a set of seeds must cover. */
export const consensusEvents = [
  "operations",
  "acknowledged",
  "refused",
  "unknown",
  "readIndexReads",
  "leaseReads",
  "elections",
  "terms",
  "commits",
  "membershipChanges",
  "jointChanges",
  "learnersAdded",
  "evenConfigurations",
  "leadersVotedOut",
  "transfers",
  "snapshotsSaved",
  "snapshotInstalls",
  "compactions",
  "truncations",
  "tornWrites",
  "bitFlips",
  "corruptLogs",
  "corruptRunFiles",
  "refills",
  "wipes",
  "rejoins",
  "copies",
  "copiesStoodDown",
  "syncFailures",
  "writeFailures",
  "fullDisks",
  "hungDisks",
  "slowDisks",
  "allDisksSlow",
  "unsyncedApplies",
  "storageFailures",
  "crashes",
  "powerCuts",
  "blackouts",
  "restarts",
  "partitions",
  "oneWayCuts",
  "outages",
  "halfHeardLeaders",
  "unsettledLeaders",
  "droppedMessages",
  "duplicatedMessages",
  "delayedMessages",
  "reorderedMessages",
  "stalls",
  "lateTicks",
  "frozenLeaders",
  "hungLeaders",
  "lastWords",
  "shortReigns",
  "suspends",
  "clockJumps",
  "sessionsOpened",
  "sessionsClosed",
  "sessionsExpired",
  "duplicatesFiltered",
  "durableMachines",
  "asynchronousApplies",
  "comparedStates",
  "checkedWrites",
  "checkedOperations",
] as const;

export type ConsensusEvent = (typeof consensusEvents)[number];
export type ConsensusTotals = Record<ConsensusEvent, number>;

export function noTotals(): ConsensusTotals {
  return emptyCounts(consensusEvents);
}

/** Kinds of fault, each with the event that shows that it happened. */
const faultEvents: readonly ConsensusEvent[] = [
  "crashes",
  "powerCuts",
  "blackouts",
  "restarts",
  "partitions",
  "oneWayCuts",
  "droppedMessages",
  "stalls",
  "frozenLeaders",
  "lastWords",
  "shortReigns",
  "clockJumps",
  "bitFlips",
  "corruptRunFiles",
  "wipes",
  "syncFailures",
  "writeFailures",
  "fullDisks",
  "hungDisks",
  "slowDisks",
  "allDisksSlow",
  "outages",
];

/** How many kinds of fault a run has seen. */
export function faultKindsSeen(totals: ConsensusTotals): number {
  return faultEvents.filter((event) => totals[event] > 0).length;
}
