import { replicasOf } from "@revoada/fabric";
import { expect, test } from "vitest";
import { formed, type TestNode } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

/** A cluster with a voter that is off, and of which gossip knows nothing. */
async function afterPowerCut(...names: string[]) {
  const { kit, nodes } = await formed(...names);
  const { cluster } = kit.founder;
  const voters = () => replicasOf(cluster.formation(), "voter");
  const absent = nodes.find((node) => node !== kit.founder && voters().includes(nodeId(node.name))) as TestNode;
  const id = nodeId(absent.name);
  await kit.run(absent.cluster.shutdown());
  kit.gossip.erase(id);
  return { kit, cluster, absent, id, voters, state: () => cluster.formation().nodes.get(id)?.state };
}

test("a voter that stays off degrades health soon, is replaced after three minutes, and may return", async () => {
  const { kit, cluster, absent, id, voters, state } = await afterPowerCut("b", "c", "d");
  await kit.clock.advanceAsync(12_000);
  expect(cluster.health()).toMatchObject({ condition: "degraded", reason: "1 of 3 voters is down and not replaced" });
  await kit.clock.advanceAsync(165_000);
  expect(state()).toBe("active");
  await kit.clock.advanceAsync(20_000);
  expect(state()).toBe("failed");
  expect(voters()).not.toContain(id);
  expect(cluster.health().condition).toBe("healthy");
  await kit.run(absent.cluster.start());
  await kit.clock.advanceAsync(10_000);
  expect(state()).toMatch(/active|standby/);
});

test("a voter that boots slowly keeps its place, and time without a leader does not count", async () => {
  const { kit, cluster, absent, state } = await afterPowerCut("b", "c");
  await kit.clock.advanceAsync(10_000);
  kit.log.elect(undefined);
  await kit.clock.advanceAsync(180_000);
  kit.log.elect(nodeId("a"));
  await kit.clock.advanceAsync(20_000);
  expect(state()).toBe("active");
  await kit.run(absent.cluster.start());
  expect(cluster.health().condition).toBe("healthy");
});

test.each([
  ["no node", ["b", "c"]],
  ["another node", ["b", "c", "d"]],
])("a removal does not wait for the boot of a voter whose seat %s can take", async (_heir, names) => {
  const { kit, cluster, id } = await afterPowerCut(...names);
  await kit.run(cluster.remove(id, { timeoutMs: 20_000 }));
  expect(cluster.names().isRemoved(id) || cluster.formation().tombstones.has(id)).toBe(true);
});
