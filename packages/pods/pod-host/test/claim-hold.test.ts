import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";
import { holdClaims } from "../src/volumes/claim-hold.ts";

test("a hold outlasts an election, and is given up after 30 s without a renewal", async () => {
  await using cluster = await new TestCluster({ services: [] }).start();
  const { host } = cluster.leader;
  await using hold = await holdClaims(host, [], { reason: "being moved", target: "b", signal: host.signal });
  cluster.setQuorum(false);
  await cluster.pass(25_000);
  expect(hold.signal.aborted).toBe(false);
  await cluster.pass(6_000);
  expect(hold.signal.reason).toMatchObject({ code: "VOLUME_INTERRUPTED" });
});
