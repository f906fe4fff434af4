import { foundWorkloads } from "@revoada/workload";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import type { Deployment, ReplicaSet } from "../src/types/apps.ts";
import type { Event, Node } from "../src/types/core.ts";
import { deployment, refOfDeployment, TestCluster } from "./support.ts";

const threeNodes = [{ name: "one" }, { name: "two" }, { name: "three" }];

async function readyPods(cluster: TestCluster): Promise<readonly Pod[]> {
  return (await cluster.list<Pod>("Pod")).filter(isPodReady);
}

test("a Deployment without defaults runs, spread over the nodes", async () => {
  await using cluster = new TestCluster(threeNodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  await cluster.register();
  cluster.runAgents();
  await cluster.apply(deployment("web", 3));
  const tookMs = await cluster.until(async () => (await readyPods(cluster)).length === 3);
  expect(tookMs).toBeLessThan(200);
  const pods = await readyPods(cluster);
  expect(new Set(pods.map(({ spec }) => spec.nodeName)).size).toBe(3);
  await cluster.clock.advanceAsync(100);
  const found = await cluster.get<Deployment>(refOfDeployment("web"));
  expect(found?.status).toMatchObject({ replicas: 3, readyReplicas: 3, availableReplicas: 3, updatedReplicas: 3 });
  expect(found?.metadata.uid).toMatch(/^[0-9a-f-]{36}$/);
  const [replicaSet] = await cluster.list<ReplicaSet>("ReplicaSet");
  expect(replicaSet?.metadata.ownerReferences?.[0]).toMatchObject({
    kind: "Deployment",
    name: "web",
    controller: true,
  });
  expect((await cluster.list<Node>("Node")).length).toBe(3);
  expect(cluster.errors).toEqual([]);
});

/** A running deployment of `replicas` pods. */
async function running(cluster: TestCluster, replicas: number): Promise<void> {
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents();
  await cluster.apply(deployment("web", replicas));
  await cluster.until(async () => (await readyPods(cluster)).length === replicas);
  await cluster.clock.advanceAsync(50);
}

test("a rolling update never has fewer available pods than it may", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 5);
  const next = deployment("web", 5, {
    command: "serve --new",
    strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } },
  });
  await cluster.apply(next);
  const counts: number[] = [];
  const totals: number[] = [];
  await cluster.until(async () => {
    const pods = await cluster.list<Pod>("Pod");
    counts.push(pods.filter((pod) => isPodReady(pod) && pod.metadata.deletionTimestamp === undefined).length);
    totals.push(pods.filter((pod) => pod.metadata.deletionTimestamp === undefined).length);
    const found = await cluster.get<Deployment>(refOfDeployment("web"));
    const { updatedReplicas, availableReplicas, replicas } = found?.status ?? {};
    return updatedReplicas === 5 && availableReplicas === 5 && replicas === 5;
  });
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(4);
  expect(Math.max(...totals)).toBeLessThanOrEqual(6);
  const pods = await cluster.list<Pod>("Pod");
  expect(pods.map(({ spec }) => spec.containers[0]?.command?.[0])).toEqual(Array(5).fill("serve --new"));
  expect((await cluster.list<ReplicaSet>("ReplicaSet")).length).toBe(2);
  expect(cluster.errors).toEqual([]);
});

test("pods of a dead node are replaced at once", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 3);
  cluster.nodes.set("two", { isAlive: false });
  await cluster.clock.advanceAsync(0);
  const pods = await cluster.list<Pod>("Pod");
  expect(pods.map(({ spec }) => spec.nodeName ?? "").toSorted()).not.toContain("two");
  expect(pods.length).toBe(3);
  await cluster.until(async () => (await readyPods(cluster)).length === 3);
  const node = await cluster.get<Node>({ kind: "Node", name: "two" });
  expect(node?.status?.conditions?.find(({ type }) => type === "Ready")?.status).toBe("Unknown");
  cluster.nodes.set("two", { isAlive: true });
  await cluster.clock.advanceAsync(50);
  const back = await cluster.get<Node>({ kind: "Node", name: "two" });
  expect(back?.status?.conditions?.find(({ type }) => type === "Ready")?.status).toBe("True");
  expect(back?.spec?.taints ?? []).toEqual([]);
  expect((await cluster.list<Pod>("Pod")).length).toBe(3);
});

test("a previous holder of the duty is fenced", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 2);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.apply(deployment("web", 4));
  await cluster.until(async () => (await readyPods(cluster)).length === 4);
  expect((await cluster.list<Pod>("Pod")).length).toBe(4);
  expect(cluster.fencedWrites).toBeGreaterThan(0);
  expect(cluster.errors).toEqual([]);
});

test("an object that is applied again stays the same object, with its pods", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 2);
  const before = await cluster.get<Deployment>(refOfDeployment("web"));
  const pods = (await cluster.list<Pod>("Pod")).map(({ metadata }) => metadata.uid ?? "").toSorted();
  await cluster.apply(deployment("web", 2));
  await cluster.clock.advanceAsync(100);
  const after = await cluster.get<Deployment>(refOfDeployment("web"));
  expect(after?.metadata.uid).toBe(before?.metadata.uid);
  expect(after?.status).toEqual(before?.status);
  expect((await cluster.list<Pod>("Pod")).map(({ metadata }) => metadata.uid ?? "").toSorted()).toEqual(pods);
  await cluster.apply(deployment("web", 3));
  await cluster.until(async () => (await readyPods(cluster)).length === 3);
  const scaled = await cluster.get<Deployment>(refOfDeployment("web"));
  expect(scaled?.metadata.generation).toBe((before?.metadata.generation ?? 0) + 1);
});

test("a new pod that draws the name of a running one gets another, and replaces nothing", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 0);
  const float = vi.spyOn(cluster.random, "float");
  const scaleWithSameSuffix = async (replicas: number) => {
    for (let letter = 0; letter < 5; letter++) float.mockReturnValueOnce(0);
    await cluster.apply(deployment("web", replicas));
    await cluster.until(async () => (await readyPods(cluster)).length === replicas);
    return (await readyPods(cluster)).map(({ metadata }) => `${metadata.name} ${metadata.uid}`);
  };
  const [first] = await scaleWithSameSuffix(1);
  expect(first).toMatch(/-(\w)\1{4} /);
  expect(await scaleWithSameSuffix(2)).toContain(first);
});

test("dormant objects start once they are applied again, even unchanged", async () => {
  await using cluster = new TestCluster(threeNodes);
  await cluster.apply(deployment("old", 1));
  await cluster.apply(deployment("older", 1));
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  await cluster.register();
  await cluster.apply(deployment("new", 1));
  await cluster.until(async () => (await cluster.list<Pod>("Pod")).length === 1);
  await cluster.clock.advanceAsync(1000);
  const owners = async (): Promise<readonly string[]> =>
    (await cluster.list<Pod>("Pod")).map(({ metadata }) => metadata.labels?.["app"] ?? "").toSorted();
  expect(await owners()).toEqual(["new"]);
  await cluster.apply(deployment("old", 1));
  await cluster.clock.advanceAsync(100);
  expect(await owners()).toEqual(["new", "old"]);
  // The state survives a change of master.
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(1000);
  expect(await owners()).toEqual(["new", "old"]);
});

test("a newly founded cluster has no dormant objects", async () => {
  await using cluster = new TestCluster(threeNodes);
  await cluster.apply(deployment("early", 1));
  await foundWorkloads(cluster.keys);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  expect((await cluster.list<Pod>("Pod")).length).toBe(1);
});

test("an object starts if it was applied, and controllers ran, before the founder marked the cluster as new", async () => {
  await using cluster = new TestCluster(threeNodes);
  await cluster.apply(deployment("early", 1));
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list<Pod>("Pod")).toEqual([]);
  await foundWorkloads(cluster.keys);
  await cluster.clock.advanceAsync(500);
  expect(await cluster.list<Pod>("Pod")).toHaveLength(1);
  expect(JSON.stringify(await cluster.get<Deployment>(refOfDeployment("early")))).not.toContain("dormant");
});

test("a pod that fits nowhere says why, and is placed once it fits", async () => {
  await using cluster = new TestCluster(threeNodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.nodes.set("one", { isCordoned: true });
  await cluster.apply(deployment("web", 1, { pod: { nodeSelector: { disk: "fast" } } }));
  await cluster.clock.advanceAsync(50);
  const [pod] = await cluster.list<Pod>("Pod");
  const message =
    "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match Pod's node affinity/selector.";
  expect(pod?.status?.conditions).toMatchObject([
    { type: "PodScheduled", status: "False", reason: "Unschedulable", message },
  ]);
  expect((await cluster.list<Event>("Event")).map((event) => event.message)).toContain(message);
  await cluster.change<Node>({ kind: "Node", name: "two" }, (node) => ({
    ...node,
    metadata: { ...node.metadata, labels: { ...node.metadata.labels, disk: "fast" } },
  }));
  await cluster.clock.advanceAsync(50);
  expect((await cluster.list<Pod>("Pod"))[0]?.spec.nodeName).toBe("two");
});

/** Applies a pod that must run beside a pod with these labels, and returns a function that reads its node. */
async function follower(cluster: TestCluster, matchLabels: Record<string, string>) {
  const term = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels } };
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  await cluster.apply(deployment("follower", 1, { pod: { affinity } }));
  return async () => {
    await cluster.clock.advanceAsync(2000);
    return (await cluster.list<Pod>("Pod")).find(({ metadata }) => metadata.name.startsWith("follower"))?.spec.nodeName;
  };
}

test("a pod with a required affinity is placed when a younger matching pod is bound", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 1);
  const node = await follower(cluster, { app: "cache" });
  expect(await node()).toBeUndefined();
  await cluster.apply(deployment("cache", 1, { pod: { nodeSelector: { "kubernetes.io/hostname": "two" } } }));
  expect(await node()).toBe("two");
});

test("a pod with a required affinity is placed when a running pod gets the matching label", async () => {
  await using cluster = new TestCluster(threeNodes);
  await running(cluster, 1);
  const { metadata, spec } = (await readyPods(cluster))[0]!;
  const node = await follower(cluster, { role: "primary" });
  expect(await node()).toBeUndefined();
  await cluster.change<Pod>({ kind: "Pod", namespace: metadata.namespace!, name: metadata.name }, (pod) => ({
    ...pod,
    metadata: { ...pod.metadata, labels: { ...pod.metadata.labels, role: "primary" } },
  }));
  expect(await node()).toBe(spec.nodeName);
});

test("an invalid object gets an event and does not affect others", async () => {
  await using cluster = new TestCluster(threeNodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  const broken = { ...deployment("broken", 1), spec: { replicas: "two", selector: 5 } } as unknown as Deployment;
  await cluster.apply(broken);
  await cluster.apply(deployment("web", 1));
  await cluster.clock.advanceAsync(100);
  expect((await cluster.list<Pod>("Pod")).length).toBe(1);
  const events = await cluster.list<Event>("Event");
  expect(events.find(({ reason }) => reason === "InvalidObject")).toMatchObject({
    involvedObject: { kind: "Deployment", name: "broken" },
    message: "spec.selector is 5, expected a map",
  });
  expect(cluster.errors).toEqual([]);
});
