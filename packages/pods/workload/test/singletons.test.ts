import type { Lease } from "@revoada/fabric";
import { claimKey, epochKey, sessionKey } from "@revoada/workload/conventions";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { sessionRestartTtlMs, sessionTtlMs } from "../src/contract/session.ts";
import type { Event } from "../src/types/core.ts";
import { deployment, statefulSet, TestCluster } from "./support.ts";

const nodes = [{ name: "one" }, { name: "two" }, { name: "three" }];
const podRef = { kind: "Pod", namespace: "default", name: "db-0" };

async function start(cluster: TestCluster): Promise<AsyncDisposable> {
  const duty = await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  for (const { name } of nodes) await cluster.openSession(name);
  cluster.runAgents({ keepsClaims: true });
  return duty;
}

async function readyNames(cluster: TestCluster): Promise<readonly string[]> {
  return (await cluster.list<Pod>("Pod")).filter(isPodReady).map(({ metadata }) => metadata.name);
}

test("a pod of a dead node is replaced only once the node's session has ended, and says until when it waits", async () => {
  await using cluster = new TestCluster(nodes);
  await start(cluster);
  await cluster.apply(statefulSet(1));
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  const before = (await cluster.get<Pod>(podRef)) as Pod;
  const node = before.spec.nodeName ?? "";
  cluster.nodes.set(node, { isAlive: false });
  await cluster.clock.advanceAsync(9_000);
  const waiting = await cluster.get<Pod>(podRef);
  expect(waiting?.metadata.uid).toBe(before.metadata.uid);
  const ready = waiting?.status?.conditions?.find(({ type }) => type === "Ready");
  expect(ready).toMatchObject({ status: "False", reason: "WaitingForSessionEnd" });
  expect(ready?.message).toMatch(
    new RegExp(`^waiting for node ${node} until its session ends at 2026-01-01T00:00:1\\dZ$`),
  );
  expect((await cluster.list<Event>("Event")).map(({ reason }) => reason)).toContain("WaitingForSessionEnd");
  await cluster.endSession(node);
  await cluster.clock.advanceAsync(0);
  const after = await cluster.get<Pod>(podRef);
  expect(after?.metadata.uid).not.toBe(before.metadata.uid);
  expect(after?.spec.nodeName).not.toBe(node);
  expect(cluster.errors).toEqual([]);
});

test("a force-deleted pod does not run twice", async () => {
  await using cluster = new TestCluster(nodes);
  await start(cluster);
  await cluster.apply(statefulSet(1));
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  const before = (await cluster.get<Pod>(podRef)) as Pod;
  await cluster.objects.write({ writes: [{ type: "delete", ref: podRef }] });
  await cluster.clock.advanceAsync(20_000);
  const waiting = await cluster.get<Pod>(podRef);
  expect(waiting?.spec.nodeName).toBeUndefined();
  expect(waiting?.status?.conditions).toMatchObject([
    { type: "PodScheduled", status: "False", reason: "WaitingForFormerPod" },
  ]);
  await cluster.endClaim(before.metadata.uid ?? "");
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  expect(cluster.errors).toEqual([]);
});

test("a node that is removed permanently keeps its pod until its session has ended", async () => {
  await using cluster = new TestCluster(nodes);
  await start(cluster);
  await cluster.apply(statefulSet(1));
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  const before = (await cluster.get<Pod>(podRef)) as Pod;
  const node = before.spec.nodeName ?? "";
  cluster.nodes.remove(node);
  await cluster.clock.advanceAsync(5_000);
  expect((await cluster.get<Pod>(podRef))?.metadata.uid).toBe(before.metadata.uid);
  await cluster.endSession(node);
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  expect((await cluster.get<Pod>(podRef))?.spec.nodeName).not.toBe(node);
});

test("a deployment whose pods must not run twice is updated without a second copy", async () => {
  await using cluster = new TestCluster(nodes);
  await start(cluster);
  const annotated = (command: string): ReturnType<typeof deployment> => {
    const plain = deployment("queue", 1, { command });
    const metadata = { ...plain.spec.template.metadata, annotations: { "revoada.dev/singleton": "true" } };
    return { ...plain, spec: { ...plain.spec, template: { ...plain.spec.template, metadata } } };
  };
  await cluster.apply(annotated("work"));
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  const [before] = (await cluster.list<Pod>("Pod")) as readonly [Pod];
  await cluster.apply(annotated("work --faster"));
  await cluster.clock.advanceAsync(1_000);
  // The object is gone, but only the release of the claim proves that the pod has stopped.
  const [waiting, ...others] = await cluster.list<Pod>("Pod");
  expect(others).toEqual([]);
  expect(waiting?.spec.nodeName).toBeUndefined();
  await cluster.endClaim(before.metadata.uid ?? "");
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  expect((await cluster.list<Pod>("Pod"))[0]?.spec.containers[0]?.command).toEqual(["work --faster"]);
});

test("a planned restart leaves the pods where they are until the node's time is up", async () => {
  await using cluster = new TestCluster(nodes);
  await start(cluster);
  await cluster.apply(deployment("web", 1));
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  const [before] = (await cluster.list<Pod>("Pod")) as readonly [Pod];
  const node = before.spec.nodeName ?? "";
  await cluster.openSession(node, cluster.clock.wallMs() + 120_000);
  cluster.nodes.set(node, { isAlive: false });
  await cluster.clock.advanceAsync(100_000);
  expect((await cluster.list<Pod>("Pod"))[0]?.metadata.uid).toBe(before.metadata.uid);
  await cluster.clock.advanceAsync(25_000);
  expect((await cluster.list<Pod>("Pod"))[0]?.metadata.uid).not.toBe(before.metadata.uid);
});

/** A running pod, and no holder of the duty. */
async function runningPod(cluster: TestCluster): Promise<{ readonly uid: string; readonly node: string }> {
  await using _duty = await start(cluster);
  await cluster.apply(statefulSet(1));
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  const { metadata, spec } = (await cluster.get<Pod>(podRef)) as Pod;
  return { uid: metadata.uid ?? "", node: spec.nodeName ?? "" };
}

/** Gives all private keys one new revision, as a restore does. */
async function restore({ keys }: TestCluster): Promise<number> {
  const { entries } = await keys.range({ start: Buffer.from("a"), end: Buffer.from("z") });
  const then = entries.map(({ key, value }) => ({ type: "put", key, value }) as const);
  return (await keys.txn({ compare: [], then, else: [] })).revision;
}

test("the next holder of the duty releases a claim that is all that is left of a removed node", async () => {
  await using cluster = new TestCluster(nodes);
  const { uid, node } = await runningPod(cluster);
  cluster.nodes.remove(node);
  await cluster.objects.write({
    writes: [podRef, { kind: "Node", name: node }].map((ref) => ({ type: "delete", ref })),
  });
  await cluster.endSession(node);
  await cluster.takeDuty();
  await cluster.until(async () => (await readyNames(cluster)).length === 1);
  expect(await cluster.keys.get(claimKey(uid))).toBeUndefined();
});

test.each([
  { seconds: 12, ttlMs: sessionTtlMs },
  { seconds: 122, ttlMs: sessionRestartTtlMs },
])(
  "restored claims become valid after $seconds s if all members answer and a lease of $ttlMs ms remains",
  async ({ seconds, ttlMs }) => {
    await using cluster = new TestCluster(nodes);
    cluster.listedLeases.push({ ttlMs, holder: "removed" } as Lease);
    const { uid } = await runningPod(cluster);
    const restored = await restore(cluster);
    await cluster.takeDuty();
    for (const { name } of nodes) await cluster.openSession(name);
    const tookMs = await cluster.until(async () => (await cluster.keys.get(claimKey(uid)))?.modRevision !== restored, {
      withinMs: 130_000,
      stepMs: 100,
    });
    expect(tookMs).toBeGreaterThanOrEqual(seconds * 1000);
    expect(tookMs).toBeLessThan(seconds * 1000 + 500);
  },
);

test("after a restore, a pod of a silent node names the restore as the reason for its wait", async () => {
  await using cluster = new TestCluster(nodes);
  const { node } = await runningPod(cluster);
  cluster.nodes.set(node, { isAlive: false });
  await restore(cluster);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(30_000);
  const ready = (await cluster.get<Pod>(podRef))?.status?.conditions?.find(({ type }) => type === "Ready");
  expect(ready?.message).toMatch(/for up to two minutes after the restore$/);
});

test("the next holder of the duty finishes a restore that was interrupted after the new epoch", async () => {
  await using cluster = new TestCluster(nodes);
  const { uid, node } = await runningPod(cluster);
  await restore(cluster);
  const { revision } = await cluster.keys.txn({
    compare: [],
    then: [{ type: "put", key: epochKey, value: Buffer.from("2") }],
    else: [],
  });
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  expect((await cluster.keys.get(claimKey(uid)))?.modRevision).toBeGreaterThan(revision);
  expect(await cluster.keys.get(sessionKey(node))).toBeUndefined();
});
