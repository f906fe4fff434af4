import { emptyCounts } from "../totals.ts";

/** The events that a set of seeds must cover. */
export const gossipEvents = [
  "rounds",
  "frames",
  "lostFrames",
  "duplicatedFrames",
  "digests",
  "exchanges",
  "suspicions",
  "deaths",
  "refutations",
  "stalls",
  "kills",
  "restarts",
  "partitions",
  "leaves",
] as const;

export type GossipEvent = (typeof gossipEvents)[number];
export type GossipTotals = Record<GossipEvent, number>;

export function noGossipTotals(): GossipTotals {
  return emptyCounts(gossipEvents);
}

/** Frame bytes by purpose: heartbeats and state. */
export interface GossipTraffic {
  liveness: number;
  state: number;
}
