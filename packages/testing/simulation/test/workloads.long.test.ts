import { measureReplacement, runWorkloadSeed } from "@revoada/simulation";
import { expect, test } from "vitest";

/**
 * Regression seeds: unreleased claims, unreported exits, placements after a restored backup, and slightly late starts. In seed 14, an evicted singleton was claimed again without end.
 */
test.each([3, 14, 23, 55, 58, 1032, 1061])(
  "seed %i: no singleton runs twice, and all pods recover after healing",
  { timeout: 60_000 },
  async (seed) => {
    const { violation } = await runWorkloadSeed({ seed });
    expect(violation).toBeUndefined();
  },
);

test.each(["power", "network", "daemon", "stall"] as const)(
  "a program that must not run twice runs elsewhere within 15 s of a loss: %s",
  { timeout: 60_000 },
  async (loss) => {
    for (const seed of [1, 2, 3]) expect(await measureReplacement(seed, loss)).toBeLessThan(15_000);
  },
);

test("the trace depends on the seed alone", { timeout: 60_000 }, async () => {
  const traces: string[] = [];
  for (const seed of [7, 7, 8]) traces.push((await runWorkloadSeed({ seed, chaosMs: 15_000 })).traceHash);
  expect(traces[1]).toBe(traces[0]);
  expect(traces[2]).not.toBe(traces[0]);
});
