import type { KubernetesObject, Pod, PodSpec } from "@revoada/workload/objects";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodeProblemKeys } from "../src/contract/node-problems.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { DaemonSet, Deployment, StatefulSet } from "../src/types/apps.ts";
import type { Event, Node } from "../src/types/core.ts";
import type { EndpointSlice } from "../src/types/service.ts";
import { deployment, refOfDeployment, statefulSet, TestCluster } from "./support.ts";

const stopMs = 5_000;
const stick = "example.org/stick";
let cluster: TestCluster;

beforeEach(async () => {
  cluster = new TestCluster([{ name: "one" }, { name: "two" }]);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents({ stopMs });
  await apply(priorityClass("low", 10), priorityClass("middle", 100), priorityClass("high", 1_000));
});
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
  expect(cluster.errors).toEqual([]);
});

function priorityClass(name: string, value: number, rest = {}): KubernetesObject {
  return { apiVersion: "scheduling.k8s.io/v1", kind: "PriorityClass", metadata: { name }, ...{ value }, ...rest };
}

function sized(priorityClassName: string, cpu: number): PodSpec {
  return { priorityClassName, containers: [{ name: "main", command: ["serve"], resources: { requests: { cpu } } }] };
}

function pod(name: string, spec: Partial<PodSpec>, metadata: Partial<Pod["metadata"]> = {}): Pod {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", labels: { app: name }, ...metadata },
    spec: { containers: [{ name: "main", command: ["serve"] }], ...spec },
  };
}

const on = (nodeName: string, name: string, priority: string, cpu: number, metadata = {}) =>
  pod(name, { ...sized(priority, cpu), nodeName }, metadata);
const podRef = (name: string) => ({ kind: "Pod", namespace: "default", name });
const stored = async (name: string) => (await cluster.get<Pod>(podRef(name))) as Pod;
const nodeOf = async (name: string) => (await stored(name)).spec.nodeName;
const deleted = async () =>
  (await cluster.list<Pod>("Pod"))
    .flatMap(({ metadata }) => (metadata.deletionTimestamp ? metadata.name : []))
    .toSorted();

async function apply(...objects: KubernetesObject[]): Promise<void> {
  for (const next of objects) await cluster.apply(next);
  await cluster.clock.advanceAsync(500);
}

async function setCapacity(change: (capacity: object) => object): Promise<void> {
  await cluster.change<Node>({ kind: "Node", name: "two" }, (node) => ({
    ...node,
    status: { ...node.status, capacity: change(node.status?.capacity ?? {}) as Record<string, string> },
  }));
  await apply();
}

test("an extended resource is allocatable while it is in a node's capacity, also after its agent has registered again", async () => {
  const containers = [{ name: "main", command: ["serve"], resources: { limits: { [stick]: 1 } } }];
  await setCapacity((capacity) => ({ ...capacity, [stick]: "1" }));
  await cluster.register();
  await apply(pod("first", { containers }));
  await apply(pod("second", { containers }));
  expect([await nodeOf("first"), await nodeOf("second")]).toEqual(["two", undefined]);
  await setCapacity((capacity) => Object.fromEntries(Object.entries(capacity).filter(([name]) => name !== stick)));
  expect((await cluster.get<Node>({ kind: "Node", name: "two" }))?.status?.allocatable).not.toHaveProperty([stick]);
});

describe("preemption", () => {
  test("is not begun by a pod that has been waiting since a release without it", async () => {
    await apply(on("one", "a", "low", 64), on("two", "b", "low", 64));
    const conditions = [
      { type: "PodScheduled", status: "False", reason: "Unschedulable", message: "no room" },
    ] as const;
    const old = pod(
      "old",
      { ...sized("high", 40), priority: 1_000 },
      { uid: "old", creationTimestamp: "2026-01-01T00:00:00Z" },
    );
    await apply({ ...old, status: { phase: "Pending", conditions } } as Pod);
    await setCapacity((capacity) => ({ ...capacity, [stick]: "1" }));
    expect(conditionOf((await stored("old")).status?.conditions, "PodScheduled")?.message).toContain(
      "Insufficient cpu",
    );
    expect(await deleted()).toEqual([]);
  });

  test("deletes as few pods of the lowest priority as needed, and keeps their room while they stop", async () => {
    await apply(
      on("one", "a", "middle", 64),
      on("two", "b", "low", 30),
      on("two", "c", "low", 4),
      on("two", "d", "middle", 20),
    );
    await apply(pod("urgent", sized("high", 40)));
    expect(await deleted()).toEqual(["b"]);
    expect(conditionOf((await stored("b")).status?.conditions, "DisruptionTarget")?.reason).toBe(
      "PreemptionByScheduler",
    );
    expect((await stored("urgent")).status?.nominatedNodeName).toBe("two");
    await apply(pod("small", sized("low", 10)));
    await cluster.clock.advanceAsync(stopMs);
    expect([await nodeOf("urgent"), await nodeOf("small"), await deleted()]).toEqual(["two", undefined, []]);
    expect((await stored("urgent")).status).not.toHaveProperty("nominatedNodeName");
    expect((await cluster.list<Event>("Event")).filter(({ reason }) => reason === "Preempted")).toHaveLength(1);
  });

  test("frees the reserved room if the waiting pod is deleted", async () => {
    await apply(on("one", "a", "high", 64), on("two", "b", "low", 30));
    await apply(pod("urgent", sized("high", 60)), pod("small", sized("low", 10)));
    expect(await nodeOf("small")).toBeUndefined();
    await cluster.change(podRef("urgent"), () => undefined);
    await apply();
    expect(await nodeOf("small")).toBe("two");
  });

  test("gives each of several pods room of its own", async () => {
    await apply(...["one", "two"].flatMap((node) => [1, 2].map((n) => on(node, `${node}-${n}`, "low", 32))));
    await apply(deployment("web", 3, { pod: sized("high", 32) }));
    expect(await deleted()).toHaveLength(3);
    await cluster.clock.advanceAsync(2 * stopMs);
    expect((await cluster.list<Pod>("Pod")).map(({ status }) => status?.phase)).toEqual(Array(4).fill("Running"));
  });

  test("prefers a victim of a higher priority to breaking a disruption budget, but breaks one if it must", async () => {
    const spec = { minAvailable: 1, selector: { matchLabels: { app: "a" } } };
    const budget = {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name: "a", namespace: "default" },
      spec,
    };
    await apply(on("one", "a", "low", 64), on("two", "b", "middle", 64), budget);
    await apply(pod("first", sized("high", 64)));
    expect(await deleted()).toEqual(["b"]);
    await apply(pod("second", sized("high", 64)));
    expect(await deleted()).toEqual(["a", "b"]);
  });

  test.each([
    ["the pod would not fit anyway", sized("high", 65), {}],
    ["the priorities are equal", sized("middle", 64), {}],
    ["its class forbids it", sized("polite", 64), {}],
    ["the node is not selected", { ...sized("high", 64), nodeSelector: { disk: "fast" } }, {}],
    ["the others are static", sized("high", 64), { annotations: { "kubernetes.io/config.mirror": "x" } }],
    ["the others belong to another face", sized("high", 64), { annotations: { "revoada.dev/worker": "systemd" } }],
  ])("deletes nothing if %s", async (_, spec, metadata) => {
    await apply(priorityClass("polite", 1_000, { preemptionPolicy: "Never" }));
    await apply(on("one", "a", "middle", 64, metadata), on("two", "b", "middle", 64, metadata));
    await apply(pod("urgent", spec));
    expect([await deleted(), (await stored("urgent")).status?.nominatedNodeName]).toEqual([[], undefined]);
  });

  test("spares a pod that its controller would put back on the node", async () => {
    await apply(on("one", "a", "high", 64), deployment("pinned", 1, { pod: { ...sized("low", 64), nodeName: "two" } }));
    await apply(pod("urgent", sized("high", 64)));
    expect(await deleted()).toEqual([]);
  });

  test("starts a singleton's replacement only after the victim has stopped", async () => {
    for (const node of ["one", "two"]) await cluster.openSession(node);
    const template = {
      metadata: { annotations: { "revoada.dev/singleton": "true" }, labels: { app: "db" } },
      spec: sized("low", 64),
    };
    await apply(deployment("db", 1, { template }));
    const [victim] = await cluster.list<Pod>("Pod");
    await apply(
      pod("urgent", { ...sized("high", 64), nodeSelector: { "kubernetes.io/hostname": victim?.spec.nodeName ?? "" } }),
    );
    const bound = async () => (await cluster.list<Pod>("Pod")).filter(({ spec }) => spec.nodeName !== undefined);
    expect((await bound()).map(({ metadata }) => metadata.name)).toEqual(await deleted());
    await cluster.clock.advanceAsync(stopMs);
    expect(await bound()).toHaveLength(2);
  });
});

test("a namespaceSelector covers the namespaces with its labels, also once they get them", async () => {
  const namespace = (labels: Record<string, string>) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "shop", labels },
  });
  const term = {
    topologyKey: "kubernetes.io/hostname",
    labelSelector: { matchLabels: { app: "cache" } },
    namespaceSelector: { matchLabels: { team: "red" } },
  };
  await apply(namespace({ team: "blue" }), pod("cache", { nodeName: "two" }, { namespace: "shop" }));
  await apply(pod("web", { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }));
  expect(await nodeOf("web")).toBeUndefined();
  await apply(namespace({ team: "red" }));
  expect(await nodeOf("web")).toBe("two");
});

test("a pod that shrinks frees room only once its node has resized it", async () => {
  const resize = (cpu: number, inEffect: number) =>
    cluster.change<Pod>(podRef("b"), (now) => {
      const container = { name: "main", ready: true, restartCount: 0, image: "", imageID: "" };
      const containerStatuses = [{ ...container, resources: { requests: { cpu: inEffect } } }];
      return { ...now, spec: { ...now.spec, ...sized("low", cpu) }, status: { ...now.status, containerStatuses } };
    });
  await apply(on("one", "a", "low", 64), on("two", "b", "low", 64));
  await resize(10, 64);
  await apply(pod("next", sized("low", 50)));
  expect(await nodeOf("next")).toBeUndefined();
  await resize(10, 10);
  await apply();
  expect(await nodeOf("next")).toBe("two");
});

test("memory pressure keeps only BestEffort pods away", async () => {
  for (const node of ["one", "two"]) cluster.nodes.set(node, { facts: { [nodeProblemKeys.memoryPressure]: "low" } });
  await apply();
  await apply(pod("modest", sized("low", 1)), pod("vague", {}));
  expect([await nodeOf("modest"), await nodeOf("vague")]).toEqual([expect.any(String), undefined]);
  cluster.nodes.set("two", { facts: {} });
  await apply();
  expect(await nodeOf("vague")).toBe("two");
  const conditions = (await cluster.list<Node>("Node")).map(({ status }) =>
    conditionOf(status?.conditions, "MemoryPressure"),
  );
  expect(conditions).toMatchObject([{ status: "True" }, { status: "False" }]);
});

test("an ordered StatefulSet does not shrink while several of its pods are unready", async () => {
  const setReady = (name: string, status: "True" | "False") =>
    cluster.change<Pod>(podRef(name), (now) => ({
      ...now,
      status: { ...now.status, conditions: [{ type: "Ready", status }] },
    }));
  for (const node of ["one", "two"]) await cluster.openSession(node);
  await apply(statefulSet(3));
  for (const name of ["db-0", "db-1", "db-2"]) await setReady(name, "False");
  await cluster.change<StatefulSet>(refOf(statefulSet(0)), (set) => ({ ...set, spec: { ...set.spec, replicas: 0 } }));
  await apply();
  expect(await deleted()).toEqual([]);
  for (const name of ["db-0", "db-1"]) await setReady(name, "True");
  await apply();
  expect(await deleted()).toEqual(["db-2"]);
});

test("a Deployment counts revisions beyond 2^53", async () => {
  const key = "deployment.kubernetes.io/revision";
  const { spec } = deployment("web", 0, { command: "old" });
  const metadata = {
    name: "former",
    namespace: "default",
    labels: { app: "web" },
    annotations: { [key]: "9007199254740994" },
  };
  await apply({ apiVersion: "apps/v1", kind: "ReplicaSet", metadata, ...{ spec } });
  await apply(deployment("web", 0));
  expect((await cluster.get<Deployment>(refOfDeployment("web")))?.metadata.annotations?.[key]).toBe("9007199254740995");
});

test("a DaemonSet keeps the conditions that others wrote", async () => {
  const set = { ...deployment("logs", 1), kind: "DaemonSet" };
  const conditions = [{ type: "Audited", status: "True" } as const];
  await apply(set);
  await cluster.change<DaemonSet>(
    refOf(set),
    (now) => ({ ...now, status: { ...now.status, conditions } }) as DaemonSet,
  );
  await apply();
  expect((await cluster.get<DaemonSet>(refOf(set)))?.status).toMatchObject({ conditions, numberReady: 2 });
});

test("a Service has an empty EndpointSlice exactly while it has no endpoints", async () => {
  const sizes = async () =>
    (await cluster.list<EndpointSlice>("EndpointSlice")).map(({ endpoints }) => endpoints?.length);
  const spec = { clusterIP: "None", selector: { app: "web" }, ports: [{ port: 80 }] };
  await apply({ apiVersion: "v1", kind: "Service", metadata: { name: "web", namespace: "default" }, ...{ spec } });
  expect(await sizes()).toEqual([0]);
  await apply(pod("web", {}));
  expect(await sizes()).toEqual([1]);
});

test("a RuntimeClass adds its overhead and scheduling, and pods of an unknown class are refused", async () => {
  const spec = { runtimeClassName: "sandboxed", containers: [{ name: "main", image: "app" }] };
  await cluster.register(["cri"]);
  await apply(deployment("web", 2, { pod: spec }));
  const events = await cluster.list<Event>("Event");
  expect(events.find(({ reason }) => reason === "FailedCreate")?.message).toContain(
    'RuntimeClass "sandboxed" not found',
  );
  const scheduling = {
    nodeSelector: { "kubernetes.io/hostname": "two" },
    tolerations: [{ key: "sandbox", operator: "Exists" }],
  };
  const settings = { handler: "runsc", overhead: { podFixed: { cpu: "40" } }, scheduling };
  await apply({ apiVersion: "node.k8s.io/v1", kind: "RuntimeClass", metadata: { name: "sandboxed" }, ...settings });
  await cluster.clock.advanceAsync(10_000);
  const pods = await cluster.list<Pod>("Pod");
  expect(pods).toMatchObject([{ spec: scheduling }, { spec: scheduling }]);
  expect(pods.flatMap((one) => one.spec.nodeName ?? [])).toEqual(["two"]);
});

test("the runtime of a plugin needs no RuntimeClass", async () => {
  await cluster.register(["wasm"]);
  await apply(deployment("web", 1, { pod: { runtimeClassName: "wasm" } }));
  expect(await cluster.list<Pod>("Pod")).toMatchObject([{ status: { phase: "Running" } }]);
});

test("an ephemeral volume gets a claim that ends with its pod, and that a successor of the same name does not inherit", async () => {
  const volumes = [
    { name: "scratch", ephemeral: { volumeClaimTemplate: { spec: { accessModes: ["ReadWriteOnce"] } } } },
  ];
  const set = statefulSet(1);
  const template = { ...set.spec.template, spec: { ...set.spec.template.spec, volumes } };
  const claims = async () => (await cluster.list("PersistentVolumeClaim")).map(({ metadata }) => metadata);
  for (const node of ["one", "two"]) await cluster.openSession(node);
  await apply(statefulSet(1, { template }));
  const [first] = await claims();
  await cluster.change<Pod>(podRef("db-0"), (now) => afterDeletion(now, cluster.clock.wallMs()));
  await cluster.clock.advanceAsync(2 * stopMs);
  const { metadata, status } = await stored("db-0");
  expect(await claims()).toMatchObject([{ name: "db-0-scratch", ownerReferences: [{ uid: metadata.uid }] }]);
  expect([status?.phase, first?.ownerReferences?.[0]?.uid === metadata.uid]).toEqual(["Running", false]);
  await cluster.change(refOf(set), () => undefined);
  await cluster.clock.advanceAsync(2 * stopMs);
  expect(await claims()).toEqual([]);
});
