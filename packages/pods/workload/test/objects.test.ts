import type { ResourceRef } from "@revoada/fabric";
import { foundWorkloads } from "@revoada/workload";
import type { KubernetesObject, OwnerReference, Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { refOf, valueOf } from "../src/helpers/objects.ts";
import type { ReplicaSet } from "../src/types/apps.ts";
import type { ConfigMap, Namespace } from "../src/types/core.ts";
import type { ObjectMeta } from "../src/types/meta.ts";
import type { Endpoints, EndpointSlice, Service } from "../src/types/service.ts";
import { deployment, refOfDeployment, TestCluster } from "./support.ts";

const nodes = [{ name: "one" }, { name: "two" }];
const deletionTimestamp = "2026-01-01T00:00:00Z";

function configMap(name: string, metadata: Partial<ObjectMeta> = {}): ConfigMap {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace: "default", uid: `uid-${name}`, ...metadata },
  };
}

function ownedBy(name: string, more: Partial<OwnerReference> = {}): Partial<ObjectMeta> {
  return { ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name, uid: `uid-${name}`, ...more }] };
}

async function started(): Promise<TestCluster> {
  const cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  return cluster;
}

async function names(cluster: TestCluster, kind: string): Promise<readonly string[]> {
  return (await cluster.list(kind)).map(({ metadata }) => metadata.name).toSorted();
}

async function remove(cluster: TestCluster, ref: ResourceRef): Promise<void> {
  await cluster.objects.write({ writes: [{ type: "delete", ref }] });
  await cluster.clock.advanceAsync(10);
}

test("an object is deleted only after its last owner", async () => {
  await using cluster = await started();
  const one = configMap("one");
  const two = configMap("two");
  await cluster.apply(one);
  await cluster.apply(two);
  const owners = [...(ownedBy("one").ownerReferences ?? []), ...(ownedBy("two").ownerReferences ?? [])];
  await cluster.apply(configMap("shared", { ownerReferences: owners }));
  await cluster.apply(configMap("stray", ownedBy("nobody")));
  await cluster.clock.advanceAsync(10);
  expect(await names(cluster, "ConfigMap")).toEqual(["one", "shared", "two"]);
  await remove(cluster, refOf(one));
  const shared = await cluster.get<ConfigMap>(refOf(configMap("shared")));
  expect(shared?.metadata.ownerReferences?.map(({ name }) => name)).toEqual(["two"]);
  await remove(cluster, refOf(two));
  expect(await names(cluster, "ConfigMap")).toEqual([]);
});

test("an owner that is deleted with `orphan` leaves its dependents without an owner", async () => {
  await using cluster = await started();
  await cluster.apply(configMap("owner"));
  await cluster.apply(configMap("child", ownedBy("owner")));
  await cluster.clock.advanceAsync(10);
  await cluster.apply(configMap("owner", { deletionTimestamp, deletionGracePeriodSeconds: 0, finalizers: ["orphan"] }));
  await cluster.clock.advanceAsync(10);
  expect(await names(cluster, "ConfigMap")).toEqual(["child"]);
  expect((await cluster.get(refOf(configMap("child"))))?.metadata.ownerReferences).toBeUndefined();
});

test("a foreground deletion waits for dependents with finalizers", async () => {
  await using cluster = await started();
  await cluster.apply(configMap("owner"));
  const held = { ...ownedBy("owner", { blockOwnerDeletion: true }), finalizers: ["example.com/hold"] };
  await cluster.apply(configMap("child", held));
  const finalizers = ["foregroundDeletion"];
  await cluster.apply(configMap("owner", { deletionTimestamp, deletionGracePeriodSeconds: 0, finalizers }));
  await cluster.clock.advanceAsync(10);
  const child = await cluster.get(refOf(configMap("child")));
  expect(child?.metadata).toMatchObject({ finalizers: ["example.com/hold"], deletionGracePeriodSeconds: 0 });
  expect(await names(cluster, "ConfigMap")).toEqual(["child", "owner"]);
  await remove(cluster, refOf(configMap("child")));
  expect(await names(cluster, "ConfigMap")).toEqual([]);
});

test("a deployment that is deleted takes its replica sets and pods with it", async () => {
  await using cluster = await started();
  await cluster.register();
  cluster.runAgents();
  await cluster.apply(deployment("web", 2));
  await cluster.until(async () => (await cluster.list<Pod>("Pod")).length === 2);
  await remove(cluster, refOfDeployment("web"));
  await cluster.until(async () => (await cluster.list<Pod>("Pod")).length === 0);
  expect(await cluster.list<ReplicaSet>("ReplicaSet")).toEqual([]);
});

function namespace(name: string, metadata: Partial<ObjectMeta> = {}): Namespace {
  return {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, uid: `uid-${name}`, ...metadata },
    spec: { finalizers: ["kubernetes"] },
    status: { phase: "Active" },
  };
}

test("a namespace gets its service account and the root certificate", async () => {
  await using cluster = new TestCluster(nodes, { certificateAuthority: "certificate" });
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.apply(namespace("shop"));
  await cluster.clock.advanceAsync(10);
  expect(await names(cluster, "ServiceAccount")).toEqual(["default"]);
  expect((await cluster.list<ConfigMap>("ConfigMap"))[0]?.data).toEqual({ "ca.crt": "certificate" });
  await remove(cluster, { kind: "ServiceAccount", namespace: "shop", name: "default" });
  expect(await names(cluster, "ServiceAccount")).toEqual(["default"]);
});

test("a deleted namespace reports its remaining content until it is empty", async () => {
  await using cluster = await started();
  await cluster.apply(namespace("life"));
  const inside = { namespace: "life" };
  await cluster.apply(configMap("held", { ...inside, finalizers: ["example.com/hold"] }));
  await cluster.apply(configMap("free", inside));
  await cluster.apply(namespace("life", { deletionTimestamp }));
  await cluster.clock.advanceAsync(10);
  expect(await names(cluster, "ConfigMap")).toEqual(["held"]);
  const found = await cluster.get<Namespace>({ kind: "Namespace", name: "life" });
  expect(found?.status?.phase).toBe("Terminating");
  expect(found?.status?.conditions?.find(({ type }) => type === "NamespaceFinalizersRemaining")).toMatchObject({
    status: "True",
    reason: "SomeFinalizersRemain",
    message: "Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances",
  });
  await remove(cluster, { kind: "ConfigMap", namespace: "life", name: "held" });
  expect(await names(cluster, "Namespace")).toEqual([]);
});

test("a service follows its ready pods to the ports that they got", async () => {
  await using cluster = await started();
  await cluster.register();
  cluster.runAgents();
  const service: Service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web", namespace: "default" },
    spec: { selector: { app: "web" }, ports: [{ name: "http", port: 80, targetPort: "http" }] },
  };
  await cluster.apply(service);
  const containers = [{ name: "main", command: ["serve"], ports: [{ name: "http", containerPort: 8080 }] }];
  await cluster.apply(deployment("web", 2, { pod: { containers } }));
  await cluster.until(async () => (await cluster.list<Pod>("Pod")).every((pod) => pod.status?.podIP !== undefined));
  await cluster.clock.advanceAsync(100);
  const [first, second] = (await cluster.list<Pod>("Pod")) as readonly [Pod, Pod];
  await cluster.change<Pod>(refOf(first), (pod) => ({
    ...pod,
    metadata: { ...pod.metadata, annotations: { "revoada.dev/ports": '{"8080/TCP":23456}' } },
  }));
  await cluster.clock.advanceAsync(10);
  const reached = async (): Promise<Readonly<Record<string, number | undefined>>> => {
    const [endpoints] = await cluster.list<Endpoints>("Endpoints");
    const entries = (endpoints?.subsets ?? []).flatMap(({ addresses = [], ports = [] }) =>
      addresses.map(({ targetRef }) => [targetRef?.name, ports[0]?.port]),
    );
    return Object.fromEntries(entries);
  };
  expect(await reached()).toEqual({ [first.metadata.name]: 23456, [second.metadata.name]: 8080 });
  const slices = await cluster.list<EndpointSlice>("EndpointSlice");
  expect(slices.map(({ ports }) => ports?.[0]?.port).toSorted((one = 0, other = 0) => one - other)).toEqual([
    8080, 23456,
  ]);
  await remove(cluster, refOf(service));
  expect([...(await names(cluster, "Endpoints")), ...(await names(cluster, "EndpointSlice"))]).toEqual([]);
  expect(cluster.errors).toEqual([]);
});

test.for([
  { eventKeepMs: undefined, keptMs: 59 * 60_000, goneMs: 62 * 60_000 },
  { eventKeepMs: 10_000, keptMs: 9_000, goneMs: 21_000 },
])(
  "events are deleted an hour after they last happened, or as configured: %o",
  async ({ eventKeepMs, keptMs, goneMs }) => {
    await using cluster = new TestCluster(nodes);
    cluster.eventKeepMs = eventKeepMs;
    await cluster.takeDuty();
    const event: KubernetesObject & { readonly lastTimestamp: string } = {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name: "old.1", namespace: "default" },
      lastTimestamp: new Date(cluster.clock.wallMs()).toISOString(),
    };
    await cluster.apply(event);
    await cluster.clock.advanceAsync(keptMs);
    expect(await names(cluster, "Event")).toContain("old.1");
    await cluster.clock.advanceAsync(goneMs - keptMs);
    expect(await names(cluster, "Event")).not.toContain("old.1");
  },
);

/** Plain data that takes several pages to scan, and sorts before the names that the tests use. */
async function storePlainData(cluster: TestCluster): Promise<void> {
  const objects = Array.from({ length: 2_000 }, (_, index) => configMap(`${index}`));
  await cluster.objects.write({
    writes: objects.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) })),
  });
}

/** Calls `intercept` before each page of a list of all objects. */
function beforeScannedPage(cluster: TestCluster, intercept: (page: number) => Promise<void>): void {
  const range = cluster.memory.range.bind(cluster.memory);
  let pages = 0;
  cluster.memory.range = async (request) => {
    if (request.end?.length === 1 && request.limit === 500) await intercept(++pages);
    return range(request);
  };
}

test("a new holder of the duty creates pods before it has scanned the plain data", async () => {
  await using cluster = new TestCluster(nodes);
  await foundWorkloads(cluster.keys);
  await storePlainData(cluster);
  await cluster.apply(deployment("web", 2));
  const podsAtPage: number[] = [];
  beforeScannedPage(cluster, async () => void podsAtPage.push((await cluster.list("Pod")).length));
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  expect(podsAtPage).toEqual([0, 2, 2, 2, 2]);
});

test("an `orphan` deletion waits for a dependent that the scan has not reached", async () => {
  await using cluster = new TestCluster(nodes);
  await foundWorkloads(cluster.keys);
  await storePlainData(cluster);
  await cluster.apply(configMap("a", { deletionTimestamp, finalizers: ["orphan"] }));
  await cluster.apply(configMap("dependent", ownedBy("a")));
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  expect(await cluster.get(refOf(configMap("a")))).toBeUndefined();
  expect(await cluster.get(refOf(configMap("dependent")))).toEqual(configMap("dependent"));
});

test("a dependent that the scan finds before the watch has delivered its owner is kept", async () => {
  await using cluster = new TestCluster(nodes);
  await foundWorkloads(cluster.keys);
  const owner = { apiVersion: "v1", kind: "ServiceAccount", name: "robot", uid: "uid-robot" };
  const dependent = configMap("dependent", { ownerReferences: [owner] });
  beforeScannedPage(cluster, async () => {
    await cluster.apply({ ...configMap("robot"), kind: owner.kind });
    await cluster.apply(dependent);
  });
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  expect(await cluster.get(refOf(dependent))).toEqual(dependent);
  await remove(cluster, { kind: owner.kind, namespace: "default", name: owner.name });
  expect(await cluster.get(refOf(dependent))).toBeUndefined();
});

test("a large namespace is emptied page by page, and goes last", async () => {
  await using cluster = await started();
  const ref = { kind: "Namespace", name: "default" };
  await cluster.apply(namespace(ref.name));
  await storePlainData(cluster);
  await cluster.apply(configMap("blocked-last", { finalizers: ["example.com/hold"] }));
  await cluster.clock.advanceAsync(100);
  const range = vi.spyOn(cluster.memory, "range");
  const txn = vi.spyOn(cluster.memory, "txn");
  await cluster.change<Namespace>(ref, () => namespace(ref.name, { deletionTimestamp }));
  await cluster.clock.advanceAsync(100);
  const firstDeletion = txn.mock.invocationCallOrder[1]!;
  expect(range.mock.invocationCallOrder.filter((order) => order < firstDeletion).length).toBeLessThan(4);
  expect(await names(cluster, "ConfigMap")).toEqual(["blocked-last"]);
  expect(await cluster.get(ref)).toBeDefined();
  await remove(cluster, refOf(configMap("blocked-last")));
  expect(await cluster.get(ref)).toBeUndefined();
});
