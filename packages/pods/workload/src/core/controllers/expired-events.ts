import { isFromFuture } from "@revoada/utils";
import { timeOf } from "../../helpers/time.ts";
import type { Event } from "../../types/core.ts";
import { Plan, type Moment } from "./plan.ts";

/** How long an event is kept after it last happened, as kube-apiserver does. */
const defaultKeepMs = 3_600_000;
const pollMs = 60_000;
const maxBurst = 200;

/** Deletes expired events, and requeues at least every minute. */
export function reconcileEvents(events: Iterable<Event>, moment: Moment, keepMs: number = defaultKeepMs): Plan {
  const plan = new Plan(moment);
  let count = 0;
  for (const event of events) {
    const { series, lastTimestamp, eventTime, metadata } = event;
    const lastMs = timeOf(series?.lastObservedTime) ?? timeOf(lastTimestamp) ?? timeOf(eventTime);
    // A client may report something that happened long ago, or have a wrong clock.
    const times = [lastMs, timeOf(metadata.creationTimestamp)].filter((atMs) => atMs !== undefined);
    const isRecent = (atMs: number): boolean => moment.wallMs < atMs + keepMs && !isFromFuture(atMs, moment.wallMs);
    if (times.length === 0 || times.some(isRecent)) continue;
    plan.drop(event);
    count += 1;
    if (count >= maxBurst) break;
  }
  plan.again(moment.wallMs + (count >= maxBurst ? 1 : Math.min(pollMs, keepMs)));
  return plan;
}
