/** When to renew by the authority's renewal information (ARI, RFC 9773). */
import { dayMs, isFromFuture } from "@revoada/utils";
import type { Advice, Certificate, History } from "./facts.ts";

/** The time in which the authority wants a certificate renewed. After a revocation it is in the past. */
export interface RenewalWindow {
  readonly startMs: number;
  readonly endMs: number;
}

/** A time in the window (section 4.2), by a `random` number below 1. An earlier choice stays while it fits, so that nothing is written. */
export function chooseTimeMs(
  { startMs, endMs }: RenewalWindow,
  earlier: Advice | undefined,
  random: number,
  nowMs: number,
): number {
  if (earlier !== undefined && earlier.atMs >= startMs && earlier.atMs <= Math.max(endMs, nowMs)) return earlier.atMs;
  // A time in the past would make the renewal overdue before it was tried.
  return Math.max(nowMs, Math.round(startMs + random * (endMs - startMs)));
}

/** Follows an authority that always wants a renewal at most twice a day. */
export function advisedTimeMs(
  { atMs }: Advice,
  { notBeforeMs, notAfterMs }: Certificate,
  { issued }: History,
  nowMs: number,
): number {
  const lifetimeMs = notAfterMs - notBeforeMs;
  const previousMs = issued.filter((one) => !isFromFuture(one.atMs, nowMs)).at(-2)?.atMs ?? -Infinity;
  return Math.round(Math.max(atMs, previousMs + Math.min(dayMs, lifetimeMs / 2)));
}
