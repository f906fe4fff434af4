import type { Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { singletonAnnotation } from "../src/contract/pod-marks.ts";
import type { Deployment } from "../src/types/apps.ts";
import type { Service } from "../src/types/service.ts";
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

test("a singleton's successor is not bound while the deletion of the old pod keeps conflicting", async () => {
  await using cluster = new TestCluster([{ name: "a" }]);
  const { clock, memory } = cluster;
  await cluster.takeDuty();
  await cluster.register();
  await cluster.openSession("a");
  cluster.runAgents();
  const singleton = (command: string) => {
    const { spec, ...rest } = deployment("queue", 1, { command });
    const metadata = { ...spec.template.metadata, annotations: { [singletonAnnotation]: "true" } };
    return { ...rest, spec: { ...spec, template: { ...spec.template, metadata } } };
  };
  const bound = async () =>
    (await cluster.list<Pod>("Pod")).flatMap(({ spec }) => (spec.nodeName ? spec.containers[0]?.command : []));
  await cluster.apply(singleton("old"));
  await clock.advanceAsync(200);
  const [old] = await cluster.list<Pod>("Pod");
  const txn = memory.txn.bind(memory);
  const overtaking = vi.spyOn(memory, "txn").mockImplementation(async (...call) => {
    if (call[0].compare.length > 1) {
      await new Promise<void>((resolve) => clock.schedule(10, resolve));
      await cluster.apply(old as Pod);
    }
    return txn(...call);
  });
  await cluster.apply(singleton("new"));
  await clock.advanceAsync(200);
  const whileBusy = await bound();
  overtaking.mockRestore();
  await clock.advanceAsync(300);
  expect([whileBusy, await bound()]).toEqual([["old"], ["new"]]);
});

test("a large scale-up does not delay the binding or the Endpoints of another Deployment", async () => {
  await using cluster = new TestCluster([{ name: "a" }]);
  await cluster.takeDuty();
  await cluster.register();
  await cluster.clock.advanceAsync(50);
  await cluster.apply(deployment("large", 3_000, { pod: { nodeSelector: { disk: "none" } } }));
  await cluster.apply(deployment("web", 1));
  const spec = { selector: { app: "web" }, ports: [{ port: 80 }] };
  await cluster.apply({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web", namespace: "default" },
    spec,
  } as Service);
  await cluster.clock.advanceAsync(500);
  let podsMeanwhile = Infinity;
  await cluster.replay((objects) => {
    const all = [...objects.values()];
    const pods = all.filter(({ kind }) => kind === "Pod") as Pod[];
    if (pods.some((pod) => pod.spec.nodeName === "a") && all.some(({ kind }) => kind === "Endpoints"))
      podsMeanwhile = Math.min(podsMeanwhile, pods.length);
  });
  expect(podsMeanwhile).toBeLessThan(1_500);
  expect(await cluster.list("Pod")).toHaveLength(3_001);
});
