import type { WaitOptions } from "@revoada/harness";

/** The options of a wait for guests. A daemon that reboots fails to answer, so an error only counts at the deadline. */
export function patiently({ signal }: { readonly signal: AbortSignal }, withinMs = 180_000): WaitOptions {
  return { withinMs, intervalMs: 1_000, retriesErrors: true, signal };
}
