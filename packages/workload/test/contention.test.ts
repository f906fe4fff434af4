import type { Deployment, Pod } from "@revoada/workload";
import { expect, test, vi } from "vitest";
import { deployment, refOfDeployment, TestCluster } from "./support.ts";

test.each([1, 20])(
  "%i Deployments that change before every commit do not hold up another, and converge later",
  async (count) => {
    await using cluster = new TestCluster([{ name: "a" }]);
    const { clock, memory } = cluster;
    await cluster.takeDuty();
    await cluster.register();
    const busy = Array.from({ length: count }, (_, index) => `busy-${index}`);
    for (const name of busy) await cluster.apply(deployment(name, 0));
    await clock.advanceAsync(50);
    const boundPods = async () => (await cluster.list<Pod>("Pod")).filter(({ spec }) => spec.nodeName === "a").length;
    const changeAll = async () => {
      for (const name of busy)
        await cluster.change<Deployment>(refOfDeployment(name), ({ metadata, spec, ...rest }) => ({
          ...rest,
          metadata: { ...metadata, generation: (metadata.generation ?? 0) + 1 },
          spec: { ...spec, replicas: 1 },
        }));
    };
    const txn = memory.txn.bind(memory);
    const overtaking = vi.spyOn(memory, "txn").mockImplementation(async (...call) => {
      // Only the controllers compare more than one key.
      if (call[0].compare.length > 1) {
        await new Promise<void>((resolve) => clock.schedule(10, resolve));
        await changeAll();
      }
      return txn(...call);
    });
    await changeAll();
    await clock.advanceAsync(200);
    await cluster.apply(deployment("quiet", 50));
    await clock.advanceAsync(100);
    const whileBusy = await boundPods();
    overtaking.mockRestore();
    await clock.advanceAsync(200);
    expect([whileBusy, await boundPods(), cluster.errors]).toEqual([50, 50 + count, []]);
  },
);

test("a scale-down whose large transactions always conflict finishes in small ones", async () => {
  await using cluster = new TestCluster([{ name: "a" }]);
  const { clock, memory } = cluster;
  await cluster.takeDuty();
  await cluster.register();
  await cluster.apply(deployment("web", 20, { pod: { nodeSelector: { disk: "none" } } }));
  await clock.advanceAsync(50);
  expect(await cluster.list("Pod")).toHaveLength(20);
  const txn = memory.txn.bind(memory);
  vi.spyOn(memory, "txn").mockImplementation(async (...call) => {
    if (call[0].then.length > 8) {
      await new Promise<void>((resolve) => clock.schedule(10, resolve));
      for (const pod of await cluster.list("Pod")) await cluster.apply(pod);
    }
    return txn(...call);
  });
  await cluster.change<Deployment>(refOfDeployment("web"), (web) => ({ ...web, spec: { ...web.spec, replicas: 0 } }));
  await clock.advanceAsync(300);
  const left = await cluster.list("Pod");
  vi.restoreAllMocks();
  await clock.advanceAsync(50);
  expect(left).toEqual([]);
});
