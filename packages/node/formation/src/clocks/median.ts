import { isClockSet } from "@revoada/utils";

/** What one node says about the time. */
export interface ClockReading {
  readonly machineMs: number;
  /** Undefined until the node has learned the cluster's time. */
  readonly clusterMs: number | undefined;
}

/**
 * The median of the machines' clocks, of which those that are not set count only if none is. Undefined without readings.
 *
 * Of two middle clocks one is chosen, since their mean would keep half of an error: the one nearer to the cluster's time so far. If nobody knows that,
 * it is the earlier one, which expires nothing too soon, unless only the later one has reached the time of the last formation change.
 */
export function medianTime(readings: readonly ClockReading[], committedMs: number): number | undefined {
  const all = readings.map(({ machineMs }) => machineMs).toSorted((a, b) => a - b);
  const times = all.some(isClockSet) ? all.filter(isClockSet) : all;
  const earlierMs = times[Math.ceil(times.length / 2) - 1];
  const laterMs = times[Math.floor(times.length / 2)];
  if (earlierMs === undefined || laterMs === undefined) return undefined;
  const knownMs = knownTime(readings);
  if (knownMs !== undefined) return Math.abs(laterMs - knownMs) < Math.abs(earlierMs - knownMs) ? laterMs : earlierMs;
  return earlierMs < committedMs && committedMs <= laterMs ? laterMs : earlierMs;
}

/** The cluster's time according to the first node that knows it. */
export function knownTime(readings: readonly ClockReading[]): number | undefined {
  return readings.find(({ clusterMs }) => clusterMs !== undefined)?.clusterMs;
}
