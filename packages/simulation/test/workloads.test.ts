import { measureReplacement, runWorkloadSeed } from "@revoada/simulation";
import { expect, test } from "vitest";

/** Seeds that found a bug each: claims that nobody gave up, ends that nobody heard of, placements after a restored backup, starts that were due a moment too late. */
test.each([3, 23, 55, 58, 1032, 1061])(
  "seed %i: no program runs twice, and everything runs again once all is mended",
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

test("one seed gives one trace, and another another", { timeout: 60_000 }, async () => {
  const traces: string[] = [];
  for (const seed of [7, 7, 8]) traces.push((await runWorkloadSeed({ seed, chaosMs: 15_000 })).traceHash);
  expect(traces[1]).toBe(traces[0]);
  expect(traces[2]).not.toBe(traces[0]);
});
