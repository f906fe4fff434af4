import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { drain } from "../src/agent/pods/drain.ts";

test.for([
  ["is behind no Service", { drainMs: 0, routedMs: 0 }, 0],
  ["has been dropped already", { routedMs: 0 }, 1_000],
  ["is dropped soon", { routedMs: 200 }, 1_200],
  ["is dropped late, as on a busy cluster", { routedMs: 2_500 }, 5_000],
  ["is never dropped", { routedMs: Infinity }, 5_000],
  ["has a short grace period", { routedMs: 2_500, limitMs: 500 }, 500],
] as const)("a pod that %s keeps serving for as long as its endpoint may be used", async ([, given, expectedMs]) => {
  const { drainMs, routedMs, limitMs } = { drainMs: 1_000, limitMs: 15_000, ...given };
  const clock = virtualClock();
  const startedMs = clock.monotonicMs();
  const isRouted = () => clock.monotonicMs() - startedMs < routedMs;
  const draining = drain({ drainMs, isRouted, limitMs }, { clock, signal: new AbortController().signal });
  expect(await clock.run(draining)).toBe(expectedMs);
  expect(clock.monotonicMs() - startedMs).toBe(expectedMs);
});
