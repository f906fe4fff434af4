/** How long a container waits between its runs. */
export interface BackOffLimits {
  readonly firstMs: number;
  readonly lastMs: number;
  /** A run that lasts this long resets the back-off. */
  readonly resetAfterMs: number;
}

/**
 * Kubelet's back-off: the first restart is immediate, then 10 s, doubling up to 5 minutes. It resets after a run of 10
 * minutes.
 */
export const defaultBackOff: BackOffLimits = { firstMs: 10_000, lastMs: 300_000, resetAfterMs: 600_000 };

/** The delay before the next run. `previousMs` is the previous delay, or undefined before the first restart. */
export function nextPauseMs(previousMs: number | undefined, lastedMs: number, limits: BackOffLimits): number {
  if (previousMs === undefined || lastedMs >= limits.resetAfterMs) return 0;
  return previousMs === 0 ? limits.firstMs : Math.min(2 * previousMs, limits.lastMs);
}
