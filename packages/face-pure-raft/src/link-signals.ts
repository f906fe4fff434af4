/**
 * Returns a signal that aborts with any of the given ones. `release` removes the listeners, which would otherwise
 * accumulate on a long-lived signal.
 */
export function linkSignals(...signals: readonly (AbortSignal | undefined)[]): {
  readonly signal: AbortSignal;
  readonly release: () => void;
} {
  const controller = new AbortController();
  const releases: (() => void)[] = [];
  for (const signal of signals) {
    if (signal === undefined) continue;
    const abort = (): void => controller.abort(signal.reason);
    if (signal.aborted) abort();
    else {
      signal.addEventListener("abort", abort, { once: true });
      releases.push(() => signal.removeEventListener("abort", abort));
    }
  }
  return {
    signal: controller.signal,
    release() {
      for (const release of releases.splice(0)) release();
    },
  };
}
