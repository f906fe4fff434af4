import { bestConsistency } from "@revoada/service-kit/internal";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";

test.for([
  [300, "linearizable"],
  [3_000, "stale"],
] as const)("a read on a node that misses its leader for %i ms is %s", async ([missingMs, expected]) => {
  await using cluster = await new TestCluster({ services: [] }).start();
  cluster.setQuorum(false);
  const consistency = bestConsistency(cluster.node("b").host);
  await cluster.pass(missingMs);
  cluster.setQuorum(true);
  await cluster.pass(200);
  expect(await consistency).toBe(expected);
});
