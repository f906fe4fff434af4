/** Counts the work of a failover, which must not grow with the rest of the cluster. */
import { findResourceRef } from "@revoada/fabric/internal";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { afterEach, expect, test, vi } from "vitest";
import { imageResultsAnnotation } from "../src/contract/image-requests.ts";
import { controllers } from "../src/core/engine/controllers.ts";
import type { Controller } from "../src/core/engine/tasks.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Event, Node } from "../src/types/core.ts";
import { deployment, refOfDeployment, TestCluster } from "./support.ts";

const podsPerNode = 10;

afterEach(() => vi.restoreAllMocks());

function runsOf(controller: string): readonly unknown[] {
  return vi.spyOn(controllers.get(controller) as Controller, "reconcile").mock.calls;
}

/** As many Deployments as nodes. */
async function filled(size: number): Promise<{ cluster: TestCluster; duty: AsyncDisposable }> {
  const cluster = new TestCluster(Array.from({ length: size }, (_, at) => ({ name: `node-${at}` })));
  const duty = await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents();
  for (let at = 0; at < size; at += 1) await cluster.apply(deployment(`app-${at}`, podsPerNode));
  await cluster.clock.advanceAsync(2_000);
  return { cluster, duty };
}

test.for([10, 60])("the loss of one of %i nodes reconciles only the owners of its pods", async (size) => {
  await using cluster = (await filled(size)).cluster;
  const runs = ["replica-set", "deployment", "scheduler"].map(runsOf);
  cluster.nodes.set("node-1", { isAlive: false });
  await cluster.clock.advanceAsync(1_000);
  const pods = await cluster.list<Pod>("Pod");
  expect(pods.filter((pod) => isPodReady(pod) && pod.spec.nodeName !== "node-1")).toHaveLength(size * podsPerNode);
  for (const { length } of runs) expect(length).toBeLessThanOrEqual(6 * podsPerNode);
});

test("among many pods, a burst of changes shares one pass over the spare images", async () => {
  await using cluster = (await filled(60)).cluster;
  const passes = runsOf("image-copies");
  for (const { name } of cluster.nodes.list()) {
    await cluster.change<Node>({ kind: "Node", name }, (node) => {
      const annotations = { ...node.metadata.annotations, [imageResultsAnnotation]: "{}" };
      return { ...node, metadata: { ...node.metadata, annotations } };
    });
    await cluster.clock.advanceAsync(2);
  }
  await cluster.clock.advanceAsync(1_000);
  expect(passes).toHaveLength(1);
});

test("controllers that have moved act before they have read all events, and still count and expire those", async () => {
  const started = await filled(2);
  await using cluster = started.cluster;
  const scale = (replicas: number): Promise<void> =>
    cluster.change<ReturnType<typeof deployment>>(refOfDeployment("app-0"), (one) => ({
      ...one,
      spec: { ...one.spec, replicas },
    }));
  for (const replicas of [podsPerNode + 1, podsPerNode]) {
    await scale(replicas);
    await cluster.clock.advanceAsync(1_000);
  }
  await started.duty[Symbol.asyncDispose]();
  const events = await cluster.list<Event>("Event");
  const scaledUp = events.find(({ message }) => message?.endsWith(`to ${podsPerNode + 1}`)) as Event;
  // Shorter names come first in the catalog.
  for (let at = 0; at < 3_000; at += 1)
    await cluster.apply({ ...scaledUp, metadata: { ...scaledUp.metadata, name: `e${at}` } });
  await scale(podsPerNode + 1);

  const { memory } = cluster;
  const movedRevision = memory.revision();
  const range = memory.range.bind(memory);
  let readBeforeWrite = 0;
  vi.spyOn(memory, "range").mockImplementation(async (...call) => {
    const page = await range(...call);
    if (memory.revision() === movedRevision)
      readBeforeWrite += page.entries.filter(({ key }) => findResourceRef(key)?.kind === "Event").length;
    return page;
  });
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(1_000);
  expect(readBeforeWrite).toBeLessThanOrEqual(1_000);
  expect(await cluster.get<Event>(refOf(scaledUp))).toMatchObject({ count: 2 });
  await cluster.clock.advanceAsync(62 * 60_000);
  expect(await cluster.list("Event")).toEqual([]);
  expect(cluster.errors).toEqual([]);
});
