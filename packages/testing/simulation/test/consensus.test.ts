import { runConsensusSeed } from "@revoada/simulation";
import { expect, test } from "vitest";

// The long tests run more seeds, and the other simulators.
test("a simulated minute of faults violates no invariant of the replicated log", async () => {
  const result = await runConsensusSeed({ seed: 5 });
  expect(result.violation).toBeUndefined();
  expect(result.totals.operations).toBeGreaterThanOrEqual(1000);
  expect(result.faultKinds).toBeGreaterThanOrEqual(5);
});
