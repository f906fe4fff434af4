import {
  controllerReference,
  isPodReady,
  type KubernetesObject,
  type Pod,
  type PodSpec,
} from "@revoada/workload/objects";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodeProblemKeys, notReadyRuntimeKey } from "../src/contract/node-problems.ts";
import { withRuntimeProblem } from "../src/contract/registered-node.ts";
import { claimRange } from "../src/contract/session.ts";
import { refOf, valueOf } from "../src/helpers/objects.ts";
import type { Deployment } from "../src/types/apps.ts";
import type { Event, Node } from "../src/types/core.ts";
import { deployment, refOfDeployment, TestCluster } from "./support.ts";

let cluster: TestCluster;
let startMs: number;

beforeEach(async () => {
  cluster = new TestCluster([
    { name: "one", zone: "a" },
    { name: "two", zone: "b" },
  ]);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  startMs = 50;
  cluster.runAgents({ startMs: () => startMs });
});
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
  expect(cluster.errors).toEqual([]);
});

function object(kind: string, name: string, spec?: object, metadata: object = {}): KubernetesObject {
  return { apiVersion: "v1", kind, metadata: { name, namespace: "default", ...metadata }, ...(spec && { spec }) };
}

const containers = [{ name: "main", command: ["serve"] }];
const pod = (name: string, spec: Partial<PodSpec>, metadata?: object) =>
  object("Pod", name, { containers, ...spec }, metadata);
const podNames = async () => (await cluster.list("Pod")).map(({ metadata }) => metadata.name).toSorted();
const readyNodes = async () =>
  (await cluster.list<Pod>("Pod"))
    .filter(isPodReady)
    .map(({ spec }) => spec.nodeName ?? "")
    .toSorted();
const messages = async (reason: string) =>
  (await cluster.list<Event>("Event")).filter((event) => event.reason === reason).map(({ message }) => message);

async function apply(...objects: KubernetesObject[]): Promise<void> {
  for (const next of objects) await cluster.apply(next);
  await cluster.clock.advanceAsync(3_000);
}

async function taint(effect: "NoSchedule" | "NoExecute"): Promise<void> {
  await cluster.change<Node>({ kind: "Node", name: "one" }, (node) => ({
    ...node,
    spec: { ...node.spec, taints: [{ key: "repair", effect }] },
  }));
  await apply();
}

describe("a node that reports a problem", () => {
  const report = (problem: keyof typeof nodeProblemKeys, message: string) => {
    cluster.nodes.set("one", { facts: { [nodeProblemKeys[problem]]: message } });
    return apply();
  };
  const setStatus = async (status: object) => {
    for (const one of await cluster.list<Pod>("Pod"))
      await cluster.change<Pod>(refOf(one), (current) => ({ ...current, status: { ...current.status, ...status } }));
  };

  test.each([
    ["diskPressure", "DiskPressure", "True", "False"],
    ["notReady", "Ready", "False", "True"],
  ] as const)("with %s it keeps its pods, and gets new ones only afterwards", async (problem, type, during, after) => {
    const condition = async () =>
      (await cluster.list<Node>("Node"))[0]?.status?.conditions?.find((one) => one.type === type);
    await apply(deployment("web", 2));
    await report(problem, "the cause");
    await apply(deployment("web", 4), pod("waiting", { nodeSelector: { "kubernetes.io/hostname": "one" } }));
    expect(await readyNodes()).toEqual(["one", "two", "two", "two"]);
    expect(await condition()).toMatchObject({ status: during, message: "the cause" });
    await report(problem, "");
    expect([await readyNodes(), (await condition())?.status]).toEqual([["one", "one", "two", "two", "two"], after]);
  });

  test("when it is not ready, pending pods stay if no replacement could run elsewhere", async () => {
    startMs = 3_600_000;
    const pinned = { pod: { nodeName: "one" } };
    await apply(deployment("web", 1, pinned), pod("bare", pinned.pod));
    await report("notReady", "the cause");
    await cluster.clock.advanceAsync(120_000);
    expect(await messages("TaintManagerEviction")).toEqual([]);
  });

  test.each([
    ["40", 2, 0],
    ["20", 4, 1],
  ])("with %s CPUs for each of %i pending pods, %i fit elsewhere and are evicted", async (cpu, replicas, count) => {
    startMs = 3_600_000;
    const large = containers.map((one) => ({ ...one, resources: { requests: { cpu } } }));
    await apply(deployment("web", replicas, { pod: { containers: large } }));
    await report("notReady", "the cause");
    await cluster.clock.advanceAsync(30_000);
    expect(await messages("TaintManagerEviction")).toHaveLength(count);
  });

  test("when it is not ready, a pending pod stays until its init container has ended", async () => {
    startMs = 3_600_000;
    await apply(deployment("web", 2));
    await setStatus({ initContainerStatuses: [{ name: "restore", state: { running: {} } }] });
    await report("notReady", "the cause");
    expect(await messages("TaintManagerEviction")).toEqual([]);
    await setStatus({ initContainerStatuses: [{ name: "restore", state: { terminated: { exitCode: 0 } } }] });
    await apply();
    expect(await messages("TaintManagerEviction")).toHaveLength(1);
  });

  test.each([
    ["cri", ["one", "two"]],
    ["process", ["two", "two"]],
  ])("when only its runtime %s is broken, processes run on %j", async (runtime, expected) => {
    cluster.nodes.set("one", { facts: { [nodeProblemKeys.notReady]: "the cause", [notReadyRuntimeKey]: runtime } });
    await apply();
    await apply(deployment("web", 2));
    expect(await readyNodes()).toEqual(expected);
  });

  test("evicted pods are replaced, and the newest five of a ReplicaSet are kept", async () => {
    await apply(deployment("web", 4));
    for (let round = 0; round < 2; round++) {
      await setStatus({ phase: "Failed", reason: "Evicted", conditions: [] });
      await apply();
    }
    expect([(await readyNodes()).length, (await podNames()).length]).toEqual([4, 9]);
  });
});

describe("placement", () => {
  test("a NoExecute taint evicts each pod when its toleration ends", async () => {
    await apply(
      pod("none", { nodeName: "one" }),
      pod("brief", { nodeName: "one", tolerations: [{ key: "repair", tolerationSeconds: 60 }] }),
      pod("forever", { nodeName: "one", tolerations: [{ key: "repair" }] }),
    );
    await taint("NoExecute");
    expect(await podNames()).toEqual(["brief", "forever"]);
    await cluster.clock.advanceAsync(60_000);
    expect(await podNames()).toEqual(["forever"]);
  });

  test.each([
    ["matchLabelKeys", "2", 2],
    ["matchLabelKeys", "1", 1],
    ["mismatchLabelKeys", "1", 2],
    ["mismatchLabelKeys", "2", 1],
  ])("with anti-affinity by %s, pods of versions 1 and %s run %i to a zone", async (field, version, count) => {
    const topologyKey = "topology.kubernetes.io/zone";
    const term = { topologyKey, labelSelector: {}, [field]: ["version"] };
    const spec = {
      nodeSelector: { [topologyKey]: "a" },
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
    };
    await apply(pod("old", spec, { labels: { version: "1" } }), pod("new", spec, { labels: { version } }));
    expect(await readyNodes()).toHaveLength(count);
  });

  test("a NoSchedule taint leaves a DaemonSet's pod running", async () => {
    await apply({ ...deployment("agent", 1), kind: "DaemonSet" });
    await taint("NoSchedule");
    expect(await readyNodes()).toEqual(["one", "two"]);
  });

  test("a dead zone does not block replacements under a hard spread constraint", async () => {
    const constraint = {
      maxSkew: 1,
      topologyKey: "topology.kubernetes.io/zone",
      whenUnsatisfiable: "DoNotSchedule",
      labelSelector: {},
    } as const;
    await apply(deployment("web", 2, { pod: { topologySpreadConstraints: [constraint] } }));
    cluster.nodes.set("one", { isAlive: false });
    await apply();
    expect(await readyNodes()).toEqual(["two", "two"]);
  });

  test("a live node whose runtime does not start loses its pods, until its agent registers", async () => {
    const node = async () => (await cluster.list<Node>("Node"))[0] as Node;
    const ready = async () => (await node()).status?.conditions?.find(({ type }) => type === "Ready");
    await apply(deployment("web", 2));
    const marked = withRuntimeProblem(await node(), "no containerd", "2026-01-01T00:00:00Z");
    await cluster.objects.write({ writes: [{ type: "put", ref: refOf(marked), value: valueOf(marked) }] });
    await apply();
    expect([await readyNodes(), await ready()]).toMatchObject([
      ["two", "two"],
      { status: "False", message: "no containerd" },
    ]);
    await cluster.register();
    await apply();
    await apply(deployment("web", 3));
    expect([await readyNodes(), await ready()]).toMatchObject([["one", "two", "two"], { status: "True" }]);
  });

  test("a singleton created with a nodeName gets a claim", async () => {
    await apply(pod("pinned", { nodeName: "two" }, { annotations: { "revoada.dev/singleton": "true" } }));
    const { entries } = await cluster.keys.range(claimRange);
    expect(entries.map(({ value }) => JSON.parse(Buffer.from(value).toString()) as unknown)).toMatchObject([
      { node: "two" },
    ]);
  });

  test("a pod bound to an unknown node is deleted after 40 s, unless a Node object exists", async () => {
    await apply({ apiVersion: "v1", kind: "Node", metadata: { name: "virtual" } });
    await apply(pod("kept", { nodeName: "virtual" }), pod("lost", { nodeName: "nowhere" }));
    expect(await podNames()).toEqual(["kept", "lost"]);
    await cluster.clock.advanceAsync(40_000);
    expect(await podNames()).toEqual(["kept"]);
  });

  test("a ReplicationController keeps its replicas", async () => {
    await apply(object("ReplicationController", "old", { replicas: 2, template: deployment("old", 2).spec.template }));
    expect(await readyNodes()).toEqual(["one", "two"]);
  });

  test("a quota limits a Deployment until it is deleted", async () => {
    const hard = { pods: "1" };
    const quota = { ...object("ResourceQuota", "small", { hard }), status: { hard, used: { pods: "0" } } };
    await apply(quota, deployment("web", 3));
    expect(await podNames()).toHaveLength(1);
    const { status } = (await cluster.get<Deployment>(refOfDeployment("web"))) ?? {};
    expect(status?.conditions?.find(({ type }) => type === "ReplicaFailure")?.message).toContain("exceeded quota");
    await cluster.change(refOf(quota), () => undefined);
    await apply();
    expect(await podNames()).toHaveLength(3);
  });
});

describe("an object stored without validation", () => {
  test.for([
    [
      'spec.containers[0].command is "serve", expected a list',
      object("Pod", "bad", { containers: [{ name: "main", command: "serve" }] }),
    ],
    [
      "spec.topologySpreadConstraints is {}, expected a list",
      object("Pod", "bad", { containers, topologySpreadConstraints: {} }),
    ],
    [
      "spec.selector does not match spec.template.metadata.labels",
      deployment("bad", 1, { selector: { matchLabels: { app: "other" } } }),
    ],
    ['metadata.uid is "../x", expected letters, digits and hyphens', pod("bad", {}, { uid: "../x" })],
  ] as const)("is reported without blocking others: %s", async ([message, bad]) => {
    await apply(bad, pod("good", {}));
    expect(await messages("InvalidObject")).toEqual([message]);
    expect(await readyNodes()).toHaveLength(1);
  });

  test("runs despite empty keys, and unknown fields are reported", async () => {
    await apply(
      object("Pod", "typo", { containers: [{ ...containers[0], resources: null, arg: [] }], nodeSelector: null }),
    );
    expect(await messages("UnknownField")).toEqual(['unknown field "spec.containers[0].arg" is ignored']);
    expect(await readyNodes()).toHaveLength(1);
  });
});

describe("garbage collection", () => {
  const [first, second] = ["first", "second"].map((name) => object("Widget", name, {}, { uid: name })) as [
    KubernetesObject,
    KubernetesObject,
  ];

  test("a dependent lives as long as an owner that no controller reads", async () => {
    await apply(first);
    await apply(pod("owned", {}, { ownerReferences: [controllerReference(first)] }));
    expect(await podNames()).toEqual(["owned"]);
    await cluster.change(refOf(first), () => undefined);
    await apply();
    expect(await podNames()).toEqual([]);
  });

  test("a foreground deletion spares a dependent with another owner", async () => {
    await apply(first, second, pod("shared", {}, { ownerReferences: [first, second].map(controllerReference) }));
    const deletion = { deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: ["foregroundDeletion"] };
    await apply({ ...first, metadata: { ...first.metadata, ...deletion } });
    expect(await podNames()).toEqual(["shared"]);
    expect(await cluster.get(refOf(first))).toBeUndefined();
  });
});
