import { silentLogger } from "@revoada/fabric";
import { FailureMonitor } from "@revoada/utils";
import { afterEach, expect, test, vi } from "vitest";
import { ClusterKit, formed, type TestNode } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

afterEach(() => void vi.restoreAllMocks());

function planted(): never {
  throw new TypeError("planted");
}

function monitor({ layers }: TestNode): void {
  const failures = new FailureMonitor(silentLogger);
  Object.assign(layers, { logger: failures.logger, failingTasks: () => failures.failingTasks() });
}

test.for<[string, (node: TestNode) => void]>([
  [
    "reconciliation failed",
    ({ cluster }) => void vi.spyOn(cluster.running().activeDeclaration, "follows").mockImplementation(planted),
  ],
  [
    "head not sealed, retrying later",
    ({ cluster }) => void vi.spyOn(cluster.running().sealer, "isDue").mockImplementation(planted),
  ],
])("a defect shows in health as %j until the loop works again", async ([task, plant]) => {
  const kit = new ClusterKit();
  const { cluster } = kit.founder;
  monitor(kit.founder);
  await kit.run(cluster.start());
  await kit.clock.advanceAsync(5_000);
  plant(kit.founder);
  await kit.clock.advanceAsync(120_000);
  expect(cluster.health().failingTasks).toMatchObject([{ task, error: "planted" }]);
  vi.restoreAllMocks();
  await kit.clock.advanceAsync(120_000);
  expect(cluster.health().failingTasks).toBeUndefined();
});

test("other nodes name a failing task without its error", async () => {
  const { kit, nodes } = await formed("b", "c");
  const node = nodes[1] as TestNode;
  await kit.run(node.cluster.shutdown());
  monitor(node);
  Object.assign(node.layers, { freeBytes: planted });
  await kit.run(node.cluster.start());
  await kit.clock.advanceAsync(45_000);
  expect(kit.founder.cluster.health().failingTasks).toEqual([
    { node: nodeId(node.name), task: "free disk space is unknown" },
  ]);
});

test("a dead voter degrades the cluster at once, although the loop that would evict it has stopped", async () => {
  const { kit } = await formed("b", "c");
  const { cluster } = kit.founder;
  await kit.run(cluster.running().loop.stop());
  kit.gossip.say(nodeId("b"), { status: "dead", evidence: "closed" });
  expect(cluster.health()).toMatchObject({ condition: "degraded", states: { failed: 0 } });
});

test("a voter that announced a restart degrades the cluster only if it stays away", async () => {
  const { kit } = await formed("b", "c");
  const { cluster } = kit.founder;
  await kit.run(cluster.running().loop.stop());
  kit.gossip.say(nodeId("b"), { status: "dead", evidence: "closed", keys: new Map([["restarting", "1"]]) });
  await kit.clock.advanceAsync(5_000);
  expect(cluster.health().condition).toBe("healthy");
  await kit.clock.advanceAsync(10_000);
  expect(cluster.health()).toMatchObject({ reason: "1 of 3 voters is down and not replaced", states: { failed: 0 } });
});
