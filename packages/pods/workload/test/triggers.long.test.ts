import type { Random } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf, refText } from "../src/helpers/objects.ts";
import type { Node } from "../src/types/core.ts";
import type { Endpoints } from "../src/types/service.ts";
import { deployment, statefulSet, TestCluster } from "./support.ts";

const containers = [{ name: "main", command: ["serve"] }];
const storage = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };

function object(kind: string, name: string, spec: object, metadata: object = {}): KubernetesObject {
  const apiVersion = kind === "PodDisruptionBudget" ? "policy/v1" : "v1";
  const scope = kind === "PersistentVolume" ? {} : { namespace: "default" };
  return { apiVersion, kind, metadata: { name, ...scope, ...metadata }, spec } as KubernetesObject;
}

async function start(): Promise<TestCluster> {
  const cluster = new TestCluster([{ name: "a" }]);
  await cluster.register();
  await cluster.change<Node>({ kind: "Node", name: "a" }, (node) => ({
    ...node,
    metadata: { ...node.metadata, annotations: { ...node.metadata.annotations, "revoada.dev/pod-network": "{}" } },
  }));
  cluster.runAgents();
  return cluster;
}

function randomObject(random: Random): KubernetesObject {
  const pick = <Item>(...items: Item[]): Item => items[random.uint32() % items.length] as Item;
  const name = (): string => pick("x", "y");
  const labels = (): object => pick({ app: name() }, { app: name(), tier: name() }, { tier: name() });
  const selector = pick({ matchLabels: labels() }, { matchExpressions: [{ key: "app", operator: "Exists" }] }, {});
  const volumes = pick([], [{ name: "data", persistentVolumeClaim: { claimName: name() } }]);
  const claimRef = pick({}, { claimRef: { namespace: "default", name: name() } });
  const volume = { accessModes: storage.accessModes, capacity: { storage: "1Gi" }, hostPath: { path: "/data" } };
  const type = pick("ClusterIP", "LoadBalancer", "LoadBalancer");
  return pick(
    deployment(name(), pick(0, 1, 3), { paused: pick(true, false, false) }),
    object("Pod", name(), { containers, volumes }, { labels: labels() }),
    object("Service", name(), { type, selector: labels(), ports: [{ port: pick(80, 443) }] }),
    object("PodDisruptionBudget", name(), { selector, maxUnavailable: 1 }),
    object("PersistentVolumeClaim", name(), { ...storage, ...pick({}, { volumeName: name() }) }),
    object("PersistentVolume", name(), { ...volume, ...claimRef }),
  );
}

// A new holder of the duty reconciles every object, so it finds whatever a missing trigger left undone.
test.each(Array.from({ length: 8 }, (_, seed) => seed))(
  "after random changes, a full resync finds nothing to do (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    await using cluster = await start();
    let duty = await cluster.takeDuty();
    for (let step = 0; step < 60; step++) {
      const next = randomObject(random);
      const isDeleted = random.float() < 0.2;
      await (isDeleted ? cluster.change(refOf(next), () => undefined) : cluster.apply(next));
      await cluster.clock.advanceAsync(500);
      const settled = cluster.memory.revision();
      await duty[Symbol.asyncDispose]();
      duty = await cluster.takeDuty();
      await cluster.clock.advanceAsync(10);
      const changed = (await cluster.objects.list({})).items.filter(({ revision }) => revision > settled);
      expect(
        changed.map(({ ref }) => refText(ref)),
        JSON.stringify({ isDeleted, next }),
      ).toEqual([]);
    }
    expect(cluster.errors).toEqual([]);
  },
);

test("a Service with a new selector follows the pods that match all its labels", async () => {
  await using cluster = await start();
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  const steps = [
    object("Service", "web", { selector: { app: "old" }, ports: [{ port: 80 }] }),
    object("Service", "web", { selector: { tier: "front", app: "web" }, ports: [{ port: 80 }] }),
    object("Pod", "one", { containers }, { labels: { app: "web" } }),
    object("Pod", "other", { containers }, { labels: { tier: "front" } }),
    object("Pod", "both", { containers }, { labels: { app: "web", tier: "front", zone: "a" } }),
  ];
  for (const step of steps) {
    await cluster.apply(step);
    await cluster.clock.advanceAsync(100);
  }
  expect(await cluster.list<Endpoints>("Endpoints")).toMatchObject([
    { subsets: [{ addresses: [{ targetRef: { name: "both" } }] }] },
  ]);
});

test("a pod that lacked its ServiceAccount is created as soon as that exists", async () => {
  await using cluster = await start();
  await cluster.takeDuty();
  await cluster.apply(deployment("web", 1, { pod: { serviceAccountName: "robot" } }));
  for (const [account, pods] of [
    ["other", 0],
    ["robot", 1],
  ] as const) {
    await cluster.clock.advanceAsync(100);
    await cluster.apply(object("ServiceAccount", account, {}));
    await cluster.clock.advanceAsync(100);
    expect(await cluster.list("Pod")).toHaveLength(pods);
  }
});

test("a StatefulSet with dashes in its names creates its pod once the old claim is gone", async () => {
  await using cluster = await start();
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  const terminating = { uid: "old", finalizers: ["test/hold"], deletionTimestamp: "2026-01-01T00:00:00Z" };
  const claim = object("PersistentVolumeClaim", "raft-log-main-db-0", storage, terminating);
  await cluster.apply(claim);
  const set = statefulSet(1, { volumeClaimTemplates: [object("PersistentVolumeClaim", "raft-log", storage)] });
  await cluster.apply({ ...set, metadata: { ...set.metadata, name: "main-db" } });
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("Pod")).toHaveLength(0);
  await cluster.change(refOf(claim), () => undefined);
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("Pod")).toHaveLength(1);
});

test("room that is freed while a new pod arrives goes to the waiting pod of a higher priority", async () => {
  await using cluster = await start();
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  const large = [{ ...containers[0], resources: { requests: { cpu: "40" } } }];
  const pod = (name: string, priority: number): KubernetesObject =>
    object("Pod", name, { containers: large, priority }, { uid: name });
  await cluster.apply(pod("running", 20));
  await cluster.apply(pod("waiting", 10));
  await cluster.clock.advanceAsync(100);
  await cluster.apply(pod("new", 0));
  await cluster.change(refOf(pod("running", 20)), () => undefined);
  await cluster.clock.advanceAsync(100);
  const bound = (await cluster.list<Pod>("Pod")).filter(({ spec }) => spec.nodeName !== undefined);
  expect(bound.map(({ metadata }) => metadata.name)).toEqual(["waiting"]);
});

test("indexed fields of the wrong type do not stop other workloads", async () => {
  await using cluster = await start();
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(100);
  await cluster.apply({ ...object("Service", "odd", {}), status: { conditions: 7 } } as KubernetesObject);
  await cluster.apply(object("PersistentVolume", "odd", { claimRef: { name: [], namespace: {} } }));
  await cluster.apply(deployment("web", 1));
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("Pod")).toMatchObject([{ spec: { nodeName: "a" } }]);
});

test("no event about a waiting claim outlives its namespace", async () => {
  await using cluster = await start();
  await cluster.takeDuty();
  const shop = {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "shop" },
    spec: { finalizers: ["kubernetes"] },
  };
  const events = async () => (await cluster.list("Event")).filter(({ metadata }) => metadata.namespace === "shop");
  await cluster.apply(shop);
  const spec = { ...storage, storageClassName: "missing" };
  await cluster.apply(object("PersistentVolumeClaim", "data", spec, { namespace: "shop" }));
  await cluster.clock.advanceAsync(500);
  expect(await events()).toMatchObject([{ reason: "ProvisioningFailed", count: 1 }]);
  await cluster.apply({ ...shop, metadata: { ...shop.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
  await cluster.clock.advanceAsync(5_000);
  expect(await cluster.list("PersistentVolumeClaim")).toEqual([]);
  expect(await events()).toEqual([]);
});
