import type { Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { predict } from "../src/engine/predict.ts";
import { app, codec, downIn, TestCluster } from "./cluster.ts";

const web = "program/deployment/default/web";
const requesting = (requests: object) => ({ container: { resources: { requests, limits: requests } } });
const tolerating = (more: object) => ({
  pod: { tolerations: [{ key: "node.kubernetes.io/unreachable", operator: "Exists", ...more }] },
});

test("a pod moves once its node is dead, a singleton after the session, and a DaemonSet's pod ends", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web"), app("db", { kind: "StatefulSet", replicas: 2 }), app("agent", { kind: "DaemonSet" }));
  const revision = cluster.catalog.revision();
  const { survives, programs } = await cluster.lose("a");
  expect(survives).toBe(true);
  expect(programs.map(({ subject, outcome, awayMs }) => `${subject} ${outcome} ${awayMs}`).toSorted()).toEqual([
    "DaemonSet default/agent ends undefined",
    "Deployment default/web moves 2300",
    "StatefulSet default/db moves 10300",
    "StatefulSet default/db moves 10300",
  ]);
  expect(cluster.catalog.revision()).toBe(revision);
});

test("a toleration of five minutes delays the move", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web", tolerating({ effect: "NoExecute", tolerationSeconds: 300 })));
  const { awayMs } = (await cluster.lose("a")).programs[0] ?? {};
  expect(awayMs).toBeGreaterThan(300_000);
  expect(awayMs).toBeLessThan(335_000);
});

test.each([
  ["names its node", { pod: { nodeName: "a" } }, "not-replaced", "remove nodeName"],
  [
    "selects its node",
    { pod: { nodeSelector: { "kubernetes.io/hostname": "a" } } },
    "not-replaced",
    "from its nodeSelector",
  ],
  ["tolerates the loss for ever", tolerating({}), "not-replaced", "toleration"],
  [
    "has its host port on every node",
    { replicas: 3, container: { ports: [{ containerPort: 80, hostPort: 80 }] } },
    "unschedulable",
    "host port",
  ],
  [
    "needs a Secret that was deleted",
    { container: { envFrom: [{ secretRef: { name: "gone" } }] } },
    "configuration",
    "Secret default/gone",
  ],
  [
    "may not pull an image that the others lack",
    { container: { image: "own:1", imagePullPolicy: "Never" } },
    "image",
    "revoada image import",
  ],
])("a program that %s stays down", async (_, options, reason, remedy) => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web", options));
  expect((await cluster.lose("a")).outages).toMatchObject([
    { id: web, reason, remedy: expect.stringContaining(remedy) },
  ]);
});

const byKey = { name: "settings", key: "url" };
const items = [{ key: "url", path: "url" }];
const reading = (valueFrom: object) => ({ container: { env: [{ name: "URL", valueFrom }] } });
const mounting = (source: object) => ({ pod: { volumes: [{ name: "files", ...source }] } });

test.each([
  ["Secret", "a variable", reading({ secretKeyRef: byKey })],
  ["ConfigMap", "a variable", reading({ configMapKeyRef: byKey })],
  ["Secret", "a volume", mounting({ secret: { secretName: "settings", items } })],
  ["ConfigMap", "a projection", mounting({ projected: { sources: [{ configMap: { name: "settings", items } }] } })],
])("a program stays down once a %s has lost the key for %s", async (kind, _, options) => {
  const cluster = await TestCluster.of();
  const source = { apiVersion: "v1", kind, metadata: { name: "settings", namespace: "default" } };
  await cluster.apply({ ...source, data: { url: "eA==" } }, app("web", options));
  expect(downIn(await cluster.lose("a"))).toEqual([]);
  await cluster.put({ ...source, data: { renamed: "eA==" } });
  expect((await cluster.lose("a")).outages).toMatchObject([
    { id: web, reason: "configuration", remedy: `add the key url to the ${kind} default/settings` },
  ]);
});

test("a key in binaryData serves a volume, but no variable", async () => {
  const cluster = await TestCluster.of();
  const source = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings", namespace: "default" } };
  await cluster.apply(
    { ...source, data: { url: "x" } },
    app("web", reading({ configMapKeyRef: byKey })),
    app("files", mounting({ configMap: { name: "settings", items } })),
  );
  await cluster.put({ ...source, binaryData: { url: "eA==" } });
  expect(downIn(await cluster.lose("a"))).toEqual([`${web} configuration`]);
});

test("a Secret that exists or is optional is no obstacle, and an image to pull is named", async () => {
  const cluster = await TestCluster.of();
  const envFrom = [{ secretRef: { name: "here" } }, { secretRef: { name: "gone", optional: true } }];
  await cluster.apply(
    { apiVersion: "v1", kind: "Secret", metadata: { name: "here", namespace: "default" } },
    app("web", { container: { envFrom, image: "web:1" } }),
  );
  const prediction = await cluster.lose("a");
  expect(prediction).toMatchObject({ survives: true, programs: [{ pulls: ["web:1"] }] });
  expect(prediction.unknowns.join()).toContain("registry of web:1");
});

test.each<[string, (node: Node) => object, string]>([
  ["are cordoned", (node) => ({ ...node, spec: { ...node.spec, unschedulable: true } }), "kubectl uncordon b"],
  [
    "are tainted",
    (node) => ({ ...node, spec: { ...node.spec, taints: [{ key: "own", effect: "NoSchedule" }] } }),
    "toleration",
  ],
  [
    "lack its runtime",
    (node) => ({ ...node, status: { ...node.status, runtimeHandlers: [{ name: "cri" }] } }),
    "runtime process",
  ],
])("a program stays down if the other nodes %s", async (_, change, remedy) => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web"));
  for (const name of ["b", "c"]) await cluster.changeNode(name, change);
  expect((await cluster.lose("a")).outages).toMatchObject([{ id: web, remedy: expect.stringContaining(remedy) }]);
});

test("a program stays down if only its machine has its device", async () => {
  const cluster = await TestCluster.of();
  const device = { "example.com/stick": "1" };
  await cluster.changeNode("a", (node) => ({
    ...node,
    status: {
      ...node.status,
      capacity: { ...node.status?.capacity, ...device },
      allocatable: { ...node.status?.allocatable, ...device },
    },
  }));
  await cluster.apply(app("web", requesting(device)));
  expect((await cluster.lose("a")).outages[0]?.remedy).toContain("device");
});

test("a pod without a controller stays down", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "bare", namespace: "default" },
    spec: app("bare").spec.template.spec,
  });
  expect(downIn(await cluster.lose("a"))).toEqual(["program/pod/default/bare not-replaced"]);
});

test("the pod of a command, which a ConfigMap controls, gets no advice to run twice", async () => {
  const cluster = await TestCluster.of();
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "task", uid: "task", controller: true }];
  const metadata = { name: "task", namespace: "default" };
  await cluster.apply(
    { apiVersion: "v1", kind: "ConfigMap", metadata: { ...metadata, uid: "task" } },
    { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, ownerReferences }, spec: app("task").spec.template.spec },
  );
  expect((await cluster.lose("a")).outages[0]?.remedy).toContain("wait for its end");
});

test("of two pods that need the same room one stays down, whichever loss was predicted before", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(
    app("web", { replicas: 2, ...requesting({ cpu: "2" }) }),
    app("half", { on: "b", ...requesting({ cpu: "2" }) }),
    app("full", { on: "c", ...requesting({ cpu: "4" }) }),
  );
  const [first, , again] = await predict(await cluster.snapshot(), [["a"], ["b"], ["a"]], { codec });
  expect(first?.programs.map(({ outcome }) => outcome)).toEqual(["moves", "down"]);
  expect(first?.outages[0]?.cause).toContain("Insufficient cpu");
  expect(again).toEqual(first);
});

test("a pod that a replacement preempts is an outage", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(
    { apiVersion: "scheduling.k8s.io/v1", kind: "PriorityClass", metadata: { name: "high" }, value: 100 },
    app("vital", { pod: { priorityClassName: "high" }, ...requesting({ cpu: "3" }) }),
  );
  await cluster.apply(app("web", { replicas: 2, ...requesting({ cpu: "3" }) }));
  expect(downIn(await cluster.lose("a"))).toEqual([`${web} preempted`]);
});

test("a pod without requests stays down if it uses more memory than its new node has free", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web"));
  const pods = new Map((await cluster.list<Pod>("Pod")).map(({ metadata }) => [metadata.uid ?? "", 2 ** 30]));
  const free = (availableBytes: number) => ({
    usage: new Map(["a", "b", "c"].map((name) => [name, { availableBytes, pods }])),
  });
  expect(downIn(await cluster.lose("a", free(2 ** 29)))).toEqual([`${web} memory`]);
  expect(downIn(await cluster.lose("a", free(2 ** 31)))).toEqual([]);
  expect((await cluster.lose("a")).unknowns.join()).toContain("how much memory is free");
});

test("a full quota lets a pod be replaced, and one that was lowered does not", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web"), app("other", { on: "b" }));
  const quota = (pods: string) => ({
    apiVersion: "v1",
    kind: "ResourceQuota",
    metadata: { name: "pods", namespace: "default" },
    spec: { hard: { pods } },
    status: { hard: { pods }, used: { pods: "2" } },
  });
  await cluster.put(quota("2"));
  expect(downIn(await cluster.lose("a"))).toEqual([]);
  await cluster.put(quota("1"));
  expect(downIn(await cluster.lose("a"))).toEqual([`${web} admission`]);
});

test.each([
  ["moves with it", {}, []],
  [
    "stays down",
    { nodeSelector: { "kubernetes.io/hostname": "a" } },
    [expect.stringContaining("starts after default/z-db")],
  ],
])("a program shares the fate of a dependency that %s", async (_, pod, causes) => {
  const cluster = await TestCluster.of();
  const dependant = app("web");
  const annotations = { "revoada.dev/start-after": JSON.stringify([{ name: "z-db", condition: "healthy" }]) };
  Object.assign(dependant.spec.template.metadata, { annotations });
  const spec = { clusterIP: "None", selector: { app: "z-db" } };
  const service = { apiVersion: "v1", kind: "Service", metadata: { name: "z-db", namespace: "default" }, spec };
  await cluster.apply(dependant, app("z-db", { pod }), service);
  const { outages } = await cluster.lose("a");
  expect(outages.filter(({ id }) => id === web).map(({ cause }) => cause)).toEqual(causes);
});

test.each([
  ["healthy", "true", true],
  ["started", "false", true],
  ["started", "true", false],
])(
  "a dependency that is unready today, awaited as %s with publish-started %s, blocks: %s",
  async (condition, publishes, blocks) => {
    const cluster = await TestCluster.of();
    const dependant = app("web");
    const annotations = { "revoada.dev/start-after": JSON.stringify([{ name: "db", condition }]) };
    Object.assign(dependant.spec.template.metadata, { annotations });
    const metadata = { name: "db", namespace: "default", annotations: { "revoada.dev/publish-started": publishes } };
    const spec = { clusterIP: "None", selector: { app: "db" } };
    await cluster.apply(dependant, app("db"), { apiVersion: "v1", kind: "Service", metadata, spec });
    const db = (await cluster.list<Pod>("Pod")).find((pod) => pod.metadata.labels?.["app"] === "db");
    await cluster.put({ ...db, status: { phase: "Running", conditions: [{ type: "Ready", status: "False" }] } });
    expect(downIn(await cluster.lose("a")).includes(`${web} configuration`)).toBe(blocks);
  },
);

test("a service of a project survives although its dependency is stopped", async () => {
  const cluster = await TestCluster.of();
  const dependant = app("web");
  const { template } = dependant.spec;
  const annotations = { "revoada.dev/start-after": JSON.stringify([{ name: "init", condition: "started" }]) };
  const labels = { ...template.metadata.labels, "compose.revoada.dev/project": "default" };
  Object.assign(template.metadata, { annotations, labels });
  const metadata = { name: "init", namespace: "default" };
  const spec = { clusterIP: "None", selector: { app: "init" } };
  const init = app("init");
  await cluster.apply(
    dependant,
    { ...init, spec: { ...init.spec, replicas: 0 } },
    { apiVersion: "v1", kind: "Service", metadata, spec },
  );
  expect(downIn(await cluster.lose("a"))).toEqual([]);
});
