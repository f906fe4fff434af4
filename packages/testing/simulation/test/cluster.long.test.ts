import { runSeed } from "@revoada/simulation";
import { expect, test } from "vitest";

// `pnpm test:long` runs enough seeds to cover every kind of fault.
test("a minute of faults violates no invariant", { timeout: 120_000 }, async () => {
  const result = await runSeed({ seed: 4 });
  expect(result.violation).toBeUndefined();
  expect(result.totals.operations).toBeGreaterThanOrEqual(1000);
  expect(result.totals.spaceWrites).toBeGreaterThan(20);
  expect(result.virtualMs).toBeGreaterThan(60_000);
});

test("the trace depends on the seed alone", { timeout: 60_000 }, async () => {
  const traces: string[] = [];
  for (const seed of [43, 43, 44]) traces.push((await runSeed({ seed, chaosMs: 5000 })).traceHash);
  expect(traces[1]).toBe(traces[0]);
  expect(traces[2]).not.toBe(traces[0]);
});

test.each([3, 7])("a cluster of %i nodes violates no invariant", { timeout: 120_000 }, async (nodes) => {
  const result = await runSeed({ seed: 45, nodes, chaosMs: 20_000 });
  expect(result.violation).toBeUndefined();
});
