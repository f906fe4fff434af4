import { runStandbySeed } from "@revoada/simulation";
import { expect, test } from "vitest";

test.each([1, 2])("seed %i: a standby volume loses no more than it may and says, and fails over", async (seed) => {
  const { violation, totals } = await runStandbySeed({ seed });
  expect(violation).toBeUndefined();
  expect(totals.writes).toBeGreaterThan(100);
  expect(totals.points).toBeGreaterThan(10);
});
