import type { Clock } from "@revoada/fabric";
import { sleep } from "../../helpers/retry.ts";

const pollMs = 50;
/** A Service that publishes addresses which are not ready never drops the pod. */
const maxRoutedMs = 4_000;

/** What decides how long a pod that is about to stop keeps serving. */
export interface Drain {
  /** How long the other nodes need to drop an endpoint, on a cluster that is not busy. */
  readonly drainMs: number;
  /** True while this node still sends new connections to the pod. */
  readonly isRouted: () => boolean;
  readonly limitMs: number;
}

/** Waits until no node should send new connections to a pod any more. Resolves with how long that took. */
export async function drain(
  { drainMs, isRouted, limitMs }: Drain,
  context: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<number> {
  if (drainMs <= 0) return 0;
  const startedMs = context.clock.monotonicMs();
  const passedMs = (): number => context.clock.monotonicMs() - startedMs;
  while (isRouted() && !context.signal.aborted && passedMs() < Math.min(maxRoutedMs, limitMs))
    await sleep(pollMs, context);
  // A cluster that was slow to tell this node is as slow to tell the others.
  const lagMs = isRouted() ? 0 : passedMs();
  await sleep(Math.max(0, Math.min(Math.max(drainMs, lagMs), limitMs - passedMs())), context);
  return Math.min(passedMs(), limitMs);
}
