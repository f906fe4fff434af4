import { readFileSync } from "node:fs";
import { runConsensusSeed, type ConsensusRunOptions } from "@revoada/simulation";
import { describe, expect, test } from "vitest";

// `seeds.long.test.ts` runs enough seeds to cover every kind of event.
const corpus = [1, 2, 3, 4];

/** Runs that have failed once. */
const kept = JSON.parse(
  readFileSync(new URL("../src/consensus/corpus.json", import.meta.url), "utf8"),
) as ConsensusRunOptions[];

describe("a simulated minute of the replicated log", () => {
  test.each(corpus)("violates no invariant from seed %i", { timeout: 60_000 }, async (seed) => {
    const result = await runConsensusSeed({ seed });
    expect(result.violation).toBeUndefined();
    expect(result.totals.operations).toBeGreaterThanOrEqual(1000);
    expect(result.faultKinds).toBeGreaterThanOrEqual(5);
    expect(result.virtualMs).toBeGreaterThanOrEqual(60_000);
  });

  test.runIf(kept.length > 0).each(kept)("passes the regression case %j", { timeout: 60_000 }, async (options) => {
    expect((await runConsensusSeed(options)).violation).toBeUndefined();
  });
});

test("one seed run twice gives one trace", { timeout: 60_000 }, async () => {
  const first = await runConsensusSeed({ seed: 42 });
  const second = await runConsensusSeed({ seed: 42 });
  expect(second.traceHash).toBe(first.traceHash);
  expect(second.totals).toEqual(first.totals);
});

test("two seeds give two traces", { timeout: 60_000 }, async () => {
  const first = await runConsensusSeed({ seed: 43 });
  const second = await runConsensusSeed({ seed: 44 });
  expect(second.traceHash).not.toBe(first.traceHash);
});

test("a subset of the planned events gives a distinct, deterministic run", { timeout: 60_000 }, async () => {
  const options: ConsensusRunOptions = { seed: 45, only: [0, 1, 2, 30, 31] };
  const first = await runConsensusSeed(options);
  const second = await runConsensusSeed(options);
  expect(second.traceHash).toBe(first.traceHash);
  expect(first.violation).toBeUndefined();
  expect(first.totals.operations).toBeLessThan(1000);
});

test.each([1, 2, 7])("%i nodes violate no invariant", { timeout: 60_000 }, async (nodes) => {
  expect((await runConsensusSeed({ seed: 46, nodes })).violation).toBeUndefined();
});
