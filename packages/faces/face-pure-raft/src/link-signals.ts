import { whenAborted } from "@revoada/utils";

/**
 * Returns a signal that aborts with any of the given ones. `release` removes the listeners, which would otherwise
 * accumulate on a long-lived signal.
 */
export function linkSignals(...signals: readonly (AbortSignal | undefined)[]): {
  readonly signal: AbortSignal;
  readonly release: () => void;
} {
  const controller = new AbortController();
  const releases = signals.map((signal) => signal && whenAborted(signal, () => controller.abort(signal.reason)));
  return { signal: controller.signal, release: () => releases.forEach((release) => release?.()) };
}
