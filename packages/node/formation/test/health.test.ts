import { silentLogger, type Logger } from "@revoada/fabric";
import { expect, test } from "vitest";
import { ClusterKit, formed, type TestNode } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

test("a full disk makes the node degraded and its check fail until there is room again", async () => {
  const kit = new ClusterKit();
  let freeBytes = 1_000_000_000;
  Object.assign(kit.founder.layers, { freeBytes: async () => freeBytes });
  const { cluster } = kit.founder;
  await kit.run(cluster.start());
  expect(cluster.health().disk).toEqual({ freeBytes, isFull: false });
  expect(cluster.check()).toBeUndefined();
  freeBytes = 4096;
  await kit.clock.advanceAsync(5_000);
  expect(cluster.health().disk?.isFull).toBe(true);
  expect(cluster.check()).toEqual({
    name: "disk-space",
    message: "this node's disk is full: 4096 bytes are free",
  });
  freeBytes = 1_000_000_000;
  await kit.clock.advanceAsync(5_000);
  expect(cluster.check()).toBeUndefined();
});

test("a formed cluster whose node has a full disk is degraded", async () => {
  const { kit, nodes } = await formed("b", "c");
  const { cluster, layers } = nodes[1] as TestNode;
  await kit.run(cluster.shutdown());
  Object.assign(layers, { freeBytes: async () => 0 });
  await kit.run(cluster.start());
  expect(cluster.health()).toMatchObject({
    condition: "degraded",
    reason: "this node's disk is full: 0 bytes are free",
  });
  expect(kit.founder.cluster.health().condition).toBe("healthy");
});

test("a dead voter whose seat no node can take makes the cluster degraded", async () => {
  const { kit, nodes } = await formed("b", "c", "d", "e");
  const { cluster } = kit.founder;
  const { loop } = cluster.running();
  const isVoter = ({ name }: TestNode): boolean => cluster.formation().nodes.get(nodeId(name))?.replica === "voter";
  // Cordoned nodes serve, and are given no seat.
  const cordons = nodes
    .filter((node) => !isVoter(node))
    .map(({ name }) => ({ verb: "cordon", node: nodeId(name) }) as const);
  expect(cordons).toHaveLength(2);
  await kit.run(loop.commit(cordons, "maintenance"));
  expect(cluster.health().condition).toBe("healthy");
  const dead = nodes.find((node) => node !== kit.founder && isVoter(node)) as TestNode;
  kit.gossip.say(nodeId(dead.name), { status: "dead", evidence: "closed" });
  await kit.clock.advanceAsync(30_000);
  expect(cluster.health()).toMatchObject({
    condition: "degraded",
    reason: "1 of 3 voters is down and not replaced",
    states: { active: 4, failed: 1 },
  });
});

test("a cluster without a quorum is read-only", async () => {
  const { kit } = await formed("b", "c");
  kit.log.elect(undefined);
  expect(kit.founder.cluster.health()).toMatchObject({ condition: "no-quorum", mode: "read-only" });
});

test.each(["none", "voter"])(
  "a removed node that had the replica %s shows that it was removed, and logs it once",
  async (replica) => {
    const { kit, nodes } = await formed("b", "c", "d", "e", "f", "g");
    const records = kit.founder.cluster.formation().nodes;
    const gone = nodes.find((node) => node !== kit.founder && records.get(nodeId(node.name))?.replica === replica);
    const { cluster, layers, name } = gone as TestNode;
    const errors: string[] = [];
    const logger: Logger = { ...silentLogger, error: (message) => void errors.push(message) };
    await kit.run(cluster.shutdown());
    Object.assign(layers, { logger });
    await kit.run(cluster.start());
    expect(cluster.health().state).not.toBe("removed");
    await kit.run(kit.founder.cluster.remove(nodeId(name), { timeoutMs: 30_000 }));
    await kit.clock.advanceAsync(30_000);
    expect(cluster.health()).toMatchObject({
      state: "removed",
      condition: "degraded",
      reason: "this node was removed from the cluster",
    });
    expect(cluster.check()?.name).toBe("member");
    expect(errors.filter((message) => message.includes("removed from the cluster"))).toHaveLength(1);
  },
);
