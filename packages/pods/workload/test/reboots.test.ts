import type { KubernetesObject, Pod, PodSpec } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { leavingAnnotation, rebootingAnnotation } from "../src/contract/planned-reboot.ts";
import type { Deployment } from "../src/types/apps.ts";
import type { Node } from "../src/types/core.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const nodes = [{ name: "one" }, { name: "two" }, { name: "three" }];

/** Its pod goes to node `one` while that takes pods. */
function deployment(name: string, type: "Recreate" | "RollingUpdate", spec: Partial<PodSpec> = {}): Deployment {
  const labels = { app: name };
  const preference = {
    matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In" as const, values: ["one"] }],
  };
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] } };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: "main", command: [name] }], affinity, ...spec },
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "default" },
    spec: { replicas: 1, strategy: { type }, selector: { matchLabels: labels }, template },
  };
}

function nodesOf(cluster: VirtualMachines, name: string): readonly string[] {
  return cluster.runs.filter(({ pod, toMs }) => pod.startsWith(name) && toMs === undefined).map(({ node }) => node);
}

async function start(cluster: VirtualMachines, ...deployments: readonly Deployment[]): Promise<void> {
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(2_000);
  for (const one of deployments) await cluster.apply(one);
  await cluster.clock.advanceAsync(5_000);
  for (const { metadata } of deployments) expect(nodesOf(cluster, metadata.name)).toEqual(["one"]);
}

function annotated<Type extends KubernetesObject>(object: Type, annotations: Record<string, string>): Type {
  return { ...object, metadata: { ...object.metadata, annotations } };
}

describe("a shutdown", () => {
  const runsElsewhere = (cluster: VirtualMachines, name: string) => async () =>
    nodesOf(cluster, name).some((node) => node !== "one");

  test("replaces a singleton that has stopped while a slower pod still stops", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    await start(
      cluster,
      deployment("quick", "Recreate", { terminationGracePeriodSeconds: 1 }),
      deployment("slow", "Recreate", { terminationGracePeriodSeconds: 3600 }),
    );
    void cluster.machine("one").shutDown();
    // The removal of its files takes real time.
    await cluster.until(runsElsewhere(cluster, "quick"), { withinMs: 3_000_000 });
    expect([nodesOf(cluster, "quick").length, nodesOf(cluster, "slow")]).toEqual([1, ["one"]]);
  });

  test("ends the session, for which a pod that is not evicted would wait", async () => {
    await using cluster = new VirtualMachines(nodes);
    const tolerations = [{ key: "node.kubernetes.io/unreachable", operator: "Exists", tolerationSeconds: 0 } as const];
    await start(cluster, deployment("db", "Recreate", { tolerations }));
    void cluster.machine("one").shutDown();
    expect(await cluster.until(runsElsewhere(cluster, "db"))).toBeLessThan(3_000);
  });

  test("starts no second pod beside one that must not run twice, and is no singleton yet", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    await start(cluster, deployment("db", "RollingUpdate", { terminationGracePeriodSeconds: 3600 }));
    await cluster.change<Deployment>(
      { group: "apps", kind: "Deployment", namespace: "default", name: "db" },
      (now) => ({
        ...now,
        spec: { ...now.spec, strategy: { type: "Recreate" } },
      }),
    );
    await cluster.clock.advanceAsync(5_000);
    void cluster.machine("one").shutDown();
    await cluster.clock.advanceAsync(20_000);
    expect(nodesOf(cluster, "db")).toEqual(["one"]);
  });

  test("leaves a pod alone that no other node can run", async () => {
    await using cluster = new VirtualMachines(nodes);
    await start(cluster, deployment("db", "Recreate", { nodeSelector: { "kubernetes.io/hostname": "one" } }));
    const [before] = await cluster.list<Pod>("Pod");
    void cluster.machine("one").shutDown();
    await cluster.clock.advanceAsync(30_000);
    cluster.machine("one").boot();
    await cluster.until(async () => nodesOf(cluster, "db").length === 1);
    expect((await cluster.list<Pod>("Pod")).map(({ metadata }) => metadata.uid)).toEqual([before?.metadata.uid]);
  });
});

test("a pod with data in a hostPath waits for a node that reboots, and is replaced once that is given up", async () => {
  await using cluster = new VirtualMachines(nodes);
  const volumes = [{ name: "data", hostPath: { path: "/srv/photos" } }];
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(2_000);
  await cluster.apply(deployment("photos", "RollingUpdate", { volumes }));
  await cluster.clock.advanceAsync(5_000);
  const places = async () => (await cluster.list<Pod>("Pod")).map(({ spec }) => spec.nodeName);
  const mark = (annotations: Record<string, string>) =>
    cluster.change<Node>({ kind: "Node", name: "one" }, (node) => annotated(node, annotations));
  await mark({ [rebootingAnnotation]: "true" });
  void cluster.machine("one").shutDown();
  await cluster.clock.advanceAsync(120_000);
  expect(await places()).toEqual(["one"]);
  await mark({});
  await cluster.clock.advanceAsync(1_000);
  expect(await places()).toEqual([expect.stringMatching(/two|three/)]);
});

test("a pod that is leaving gets a replacement on the named node, which goes again with the mark", async () => {
  await using cluster = new VirtualMachines(nodes);
  await start(cluster, deployment("web", "RollingUpdate"));
  const [pod] = await cluster.list<Pod>("Pod");
  const mark = async (annotations: Record<string, string>) => {
    const ref = { kind: "Pod", namespace: "default", name: pod?.metadata.name ?? "" };
    await cluster.change<Pod>(ref, (now) => annotated(now, annotations));
    await cluster.clock.advanceAsync(5_000);
  };
  await mark({ [leavingAnnotation]: "three" });
  expect(nodesOf(cluster, "web")).toEqual(["one", "three"]);
  await mark({});
  expect(nodesOf(cluster, "web")).toEqual(["one"]);
});
