/** The start of 2025. A machine without a battery boots with an earlier time. */
const earliestSetMs = 1_735_689_600_000;
/** Far more than the nodes of a cluster differ by. */
const futureToleranceMs = 60_000;

/** False for a time that a clock shows only before it is set, such as 1970. */
export function isClockSet(wallMs: number): boolean {
  return wallMs >= earliestSetMs;
}

/** True if the time of a past event is over a minute ahead, so that a wrong clock must have stored it. A clock that is not set cannot tell. */
export function isFromFuture(storedMs: number, nowMs: number): boolean {
  return storedMs > nowMs + futureToleranceMs && isClockSet(nowMs);
}

/** The time of a past event, or undefined if it is {@link isFromFuture | from the future}. */
export function unlessFromFuture(storedMs: number | undefined, nowMs: number): number | undefined {
  return storedMs !== undefined && isFromFuture(storedMs, nowMs) ? undefined : storedMs;
}
