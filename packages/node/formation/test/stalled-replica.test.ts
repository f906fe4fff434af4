import type { ConsensusStatus } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { formed } from "./doubles/cluster-kit.ts";

/** Overrides part of the status of a node with the given role. */
async function setUp(role: string, override: (status: ConsensusStatus) => object) {
  const { kit, nodes } = await formed("b", "c");
  const { cluster } = nodes.find((one) => one.cluster.running().consensus.status().role === role)!;
  const node = cluster.running();
  const status = node.consensus.status.bind(node.consensus);
  const fault = vi.spyOn(node.consensus, "status").mockImplementation(() => ({ ...status(), ...override(status()) }));
  const isStalledAfter = async (ms: number) => {
    await kit.clock.advanceAsync(ms);
    return node.isStalled();
  };
  return { cluster, node, fault, isStalledAfter };
}

test.each([
  ["cannot apply", { appliedIndex: 1 }],
  ["cannot persist", { appliedIndex: 1, commitIndex: 1, durableIndex: 1 }],
  ["has a failed log", { appliedIndex: 1, commitIndex: 1, storage: "failed" }],
])("a follower that %s is stalled until it has caught up with the leader", async (_name, status) => {
  const { node, fault, isStalledAfter } = await setUp("follower", () => status);
  expect([await isStalledAfter(3_000), await isStalledAfter(3_000)]).toEqual([false, true]);
  const behind = vi.spyOn(node.consensus, "readBarrier").mockRejectedValue(new Error("timed out"));
  fault.mockRestore();
  expect(await isStalledAfter(5_000)).toBe(true);
  behind.mockRestore();
  expect(await isStalledAfter(2_000)).toBe(false);
});

test("health says that a stalled replica has no count of resources", async () => {
  const { cluster, isStalledAfter } = await setUp("follower", () => ({ appliedIndex: 1 }));
  expect(cluster.health()).not.toHaveProperty("uncounted");
  await isStalledAfter(6_000);
  expect(cluster.health().uncounted).toBe("a stalled replica");
});

let applied = 0;

test.each([
  ["an idle follower", "follower", () => ({})],
  ["a follower that lags but advances", "follower", () => ({ appliedIndex: ++applied, commitIndex: applied + 100 })],
  ["a stuck leader, which has no better replica,", "leader", () => ({ appliedIndex: 1 })],
])("%s is not stalled", async (_name, role, override) => {
  const { isStalledAfter } = await setUp(role, override);
  for (let second = 0; second < 10; second++) expect(await isStalledAfter(1_000)).toBe(false);
});
