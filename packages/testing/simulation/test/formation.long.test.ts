import { noFormationTotals, runFormationSeed, addCounts } from "@revoada/simulation";
import { describe, expect, test } from "vitest";

describe("a minute of chaos about a formation", () => {
  /** Each topology with six nodes. `pnpm test:long` covers all sizes and events. */
  const seeds = Array.from({ length: 9 }, (_, index) => 45 + index);

  test("violates no invariant under any topology", { timeout: 120_000 }, () => {
    const totals = noFormationTotals();
    for (const seed of seeds) {
      const { violation, totals: seen, scenario } = runFormationSeed({ seed });
      expect(violation, `seed ${seed}, ${scenario}`).toBeUndefined();
      addCounts(totals, seen);
    }
    const often = ["evictions", "readmissions", "replacements", "firstShapes"] as const;
    for (const event of [...often, "elections"] as const) expect(totals[event], event).toBeGreaterThan(0);
    expect(totals.chainsVerified).toBe(seeds.length);
  });

  test("gives a trace that depends on the seed alone", () => {
    const [first, second, third] = [33, 33, 42].map((seed) => runFormationSeed({ seed, chaosMs: 10_000 }).traceHash);
    expect(second).toBe(first);
    expect(third).not.toBe(first);
  });
});
