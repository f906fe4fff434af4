import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { ReplicaSet } from "../src/types/apps.ts";
import type { Job } from "../src/types/batch.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, statefulSet, TestCluster } from "./support.ts";

/** More objects than one transaction can change. */
const many = 1_030;
const nowhere = { nodeSelector: { disk: "none" } };
const { template } = deployment("web", 0, { pod: { schedulerName: "other" } }).spec;

async function start(): Promise<TestCluster> {
  const cluster = new TestCluster([{ name: "a" }, { name: "b" }]);
  await cluster.register();
  await cluster.takeDuty();
  return cluster;
}

async function settled(cluster: TestCluster): Promise<readonly Pod[]> {
  await cluster.clock.advanceAsync(3_000);
  expect(cluster.errors).toEqual([]);
  return cluster.list<Pod>("Pod");
}

async function addPods(cluster: TestCluster, spec: Partial<Pod["spec"]>): Promise<void> {
  for (let index = 0; index < many; index++) {
    const metadata = { ...template.metadata, namespace: "default", name: `pod-${index}`, uid: `uid-${index}` };
    await cluster.apply({ apiVersion: "v1", kind: "Pod", metadata, spec: { ...template.spec, ...spec } } as Pod);
  }
}

function replicaSet(): KubernetesObject {
  return { ...deployment("web", many, { template }), kind: "ReplicaSet" };
}

test("a lost node's pod is replaced although the reasons of many pending pods change", async () => {
  await using cluster = await start();
  await addPods(cluster, { ...nowhere, schedulerName: "default-scheduler" });
  await cluster.apply(deployment("api", 2));
  await settled(cluster);
  cluster.nodes.set("a", { isAlive: false });
  const pods = await settled(cluster);
  expect(pods.flatMap(({ spec }) => spec.nodeName ?? [])).toEqual(["b", "b"]);
  expect(pods.filter(({ status }) => status?.conditions?.[0]?.message?.includes("not ready"))).toHaveLength(many);
});

test.each([
  ["orphan", many],
  ["foregroundDeletion", 0],
])("an owner of many pods with the finalizer %s is deleted, and leaves %i", async (finalizer, left) => {
  await using cluster = await start();
  await cluster.apply(replicaSet());
  expect(await settled(cluster)).toHaveLength(many);
  await cluster.change(refOf(replicaSet()), (owner) => ({
    ...owner,
    metadata: { ...owner.metadata, finalizers: [finalizer], deletionTimestamp: "2026-01-01T00:00:00Z" },
  }));
  expect(await settled(cluster)).toHaveLength(left);
  expect(await cluster.list("ReplicaSet")).toEqual([]);
});

test("a ReplicaSet adopts many orphans and creates no pod", async () => {
  await using cluster = await start();
  await addPods(cluster, {});
  await cluster.apply(replicaSet());
  const pods = await settled(cluster);
  expect(pods.filter(({ metadata }) => metadata.ownerReferences?.length === 1)).toHaveLength(many);
  expect(await cluster.list("Event")).not.toContainEqual(expect.objectContaining({ reason: "SuccessfulCreate" }));
});

test("all pods of a removed node are deleted", async () => {
  await using cluster = await start();
  await addPods(cluster, { nodeName: "a" });
  await settled(cluster);
  cluster.nodes.remove("a");
  expect(await settled(cluster)).toHaveLength(0);
});

test("a NoExecute taint evicts all pods of a node", async () => {
  await using cluster = await start();
  await addPods(cluster, { nodeName: "a" });
  await settled(cluster);
  await cluster.change<Node>({ kind: "Node", name: "a" }, (node) => ({
    ...node,
    spec: { ...node.spec, taints: [{ key: "repair", effect: "NoExecute" }] },
  }));
  expect((await settled(cluster)).filter(({ metadata }) => metadata.deletionTimestamp !== undefined)).toHaveLength(
    many,
  );
});

const job: Job = {
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "work", namespace: "default" },
  spec: { parallelism: many, template },
};
const set = statefulSet(many, { podManagementPolicy: "Parallel", template, selector: { matchLabels: { app: "web" } } });

test.each([
  ["a suspended Job", job, { suspend: true }],
  ["a StatefulSet that is scaled to zero", set, { replicas: 0 }],
])("%s deletes all its pods", async (_, owner, change) => {
  await using cluster = await start();
  await cluster.apply(owner);
  expect(await settled(cluster)).toHaveLength(many);
  await cluster.change<ReplicaSet>(refOf(owner), (one) => ({ ...one, spec: { ...one.spec, ...change } }));
  expect(await settled(cluster)).toHaveLength(0);
});

test.each([
  ["none", -1, "Complete"],
  ["the first", 0, "Failed"],
  ["the last", many - 1, "Failed"],
])("a Job counts all pods that ended without a controller, if %s of them is fatal", async (_, fatal, type) => {
  await using cluster = new TestCluster([{ name: "a" }]);
  await cluster.register();
  const duty = await cluster.takeDuty();
  const podFailurePolicy = { rules: [{ action: "FailJob", onPodConditions: [{ type: "Fatal" }] }] };
  await cluster.apply({ ...job, spec: { ...job.spec, podFailurePolicy } } as Job);
  const pods = await settled(cluster);
  await duty[Symbol.asyncDispose]();
  const failed = { phase: "Failed", conditions: [{ type: "Fatal", status: "True" }] } as const;
  for (const [index, pod] of pods.entries())
    await cluster.change<Pod>(refOf(pod), (one) => ({
      ...one,
      status: index === fatal ? failed : { phase: "Succeeded" },
    }));
  await cluster.takeDuty();
  expect(await settled(cluster)).toHaveLength(many);
  const [{ status } = job] = await cluster.list<Job>("Job");
  expect(status?.succeeded).toBe(fatal < 0 ? many : many - 1);
  expect(status?.conditions?.at(-1)?.type).toBe(type);
});

test("pods that together exceed the size of a transaction are all created and bound", async () => {
  await using cluster = await start();
  cluster.maxTransactionBytes = 50_000;
  await cluster.apply(deployment("web", 20, { command: "x".repeat(10_000) }));
  expect((await settled(cluster)).flatMap(({ spec }) => spec.nodeName ?? [])).toHaveLength(20);
});

test("a write that can never fit is reported once, and other workloads still run", async () => {
  await using cluster = await start();
  cluster.maxTransactionBytes = 15_000;
  await cluster.apply({ ...deployment("huge", 1, { command: "x".repeat(10_000) }), kind: "ReplicaSet" });
  await cluster.apply(deployment("web", 1));
  await cluster.clock.advanceAsync(200);
  expect(cluster.errors).toEqual([expect.stringContaining("dropping an invalid controller write")]);
  expect(await cluster.list("Pod")).toMatchObject([{ spec: { nodeName: "a" } }]);
});

test("a new holder of the duty replaces lost pods before it has reconciled all other objects", async () => {
  await using cluster = new TestCluster([{ name: "a" }, { name: "b" }]);
  await cluster.register();
  const duty = await cluster.takeDuty();
  await settled(cluster);
  await cluster.apply(deployment("web", 2));
  await settled(cluster);
  await duty[Symbol.asyncDispose]();
  for (let index = 0; index < many; index++) {
    const idle = deployment(`idle-${index}`, 0);
    await cluster.apply({ ...idle, metadata: { ...idle.metadata, uid: `uid-${index}` } });
  }
  cluster.nodes.set("a", { isAlive: false });
  await cluster.takeDuty();
  expect((await settled(cluster)).map(({ spec }) => spec.nodeName)).toEqual(["b", "b"]);
  const revisions = async (kind: string) =>
    (await cluster.objects.list({ kind })).items.map(({ revision }) => revision);
  const replaced = Math.max(...(await revisions("Pod")));
  const sets = await revisions("ReplicaSet");
  expect(sets).toHaveLength(many + 1);
  expect(sets.filter((revision) => revision > replaced).length).toBeGreaterThan(many / 2);
});
