import type { Pod, PodSpec } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { encodePathReport, type PathOutcome, podPathsKey } from "../src/contract/path-report.ts";
import { PodPaths } from "../src/contract/pod-paths.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import type { Job } from "../src/types/batch.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, TestCluster, TestNodes } from "./support.ts";

const responderOf = (name: string) => `10.244.${name.codePointAt(0)}.254`;

/** `failing` has paths such as `ab`, as `a` reports them. `aa` is its own forwarding. */
function report(nodes: TestNodes, failing: string): void {
  const names = nodes.list().map(({ name }) => name);
  for (const from of names) {
    const outcomes = names.map((to): [string, PathOutcome] => {
      const lost = from === to ? "local" : "direct";
      return [responderOf(to), failing.split(" ").includes(from + to) ? lost : "works"];
    });
    const value = encodePathReport({
      responder: { address: responderOf(from), mtu: 1450 },
      outcomes: new Map(outcomes),
    });
    nodes.set(from, { facts: { [podPathsKey]: value } });
  }
}

function pathsOf(names: string, failing: string, { workers = "", dead = "" } = {}): PodPaths {
  const nodes = new TestNodes(names.split("").map((name) => ({ name })));
  report(nodes, failing);
  for (const name of dead) nodes.set(name, { isAlive: false });
  const records = new Map(nodes.formation().nodes);
  for (const name of workers) records.set(nodes.idOf(name), { limitedTo: "worker" } as never);
  return new PodPaths(nodes.list(), { nodes: records });
}

describe("blame", () => {
  test.for([
    ["nobody while all paths work", "abc", "", {}, ""],
    ["a node that the others do not reach while they reach each other", "abc", "ab ba bc cb", {}, "b"],
    ["nobody for one cut pair", "abc", "ab ba", {}, ""],
    ["nobody if all paths fail", "abc", "ab ba ac ca bc cb", {}, ""],
    ["nobody of two nodes that both forward", "ab", "ab ba", {}, ""],
    ["the one of two nodes that does not forward", "ab", "ab ba bb", {}, "b"],
    ["nobody if no node forwards", "ab", "ab ba aa bb", {}, ""],
    ["nobody of two halves", "abcd", "ac ad bc bd ca cb da db", {}, ""],
    ["nobody by the word of workers", "abc", "ab ba bc cb", { workers: "ac" }, ""],
    ["nobody by the last report of a dead node", "abc", "ab ba bc cb", { dead: "c" }, ""],
  ] as const)("falls on %s", ([, names, failing, options, blamed]) => {
    const paths = pathsOf(names, failing, options);
    expect(paths.names.filter((name) => paths.blameOf(name) !== undefined).join("")).toBe(blamed);
  });

  test("one worker's report cuts no path until the other end agrees", () => {
    expect(pathsOf("abc", "ba", { workers: "b" }).isCut("a", "b")).toBe(false);
    expect(pathsOf("abc", "ba ab", { workers: "ab" }).isCut("a", "b")).toBe(true);
    expect(pathsOf("abc", "ab", { workers: "b" }).cutsOf("b")).toEqual(["a"]);
  });

  test("the paths of an earlier release, and of a report that makes no sense, are not known", () => {
    const nodes = new TestNodes([{ name: "a" }, { name: "b" }, { name: "c" }]);
    report(nodes, "");
    nodes.set("b", { facts: {} });
    nodes.set("c", { facts: { [podPathsKey]: "what\n=== x=+\n\u001B" } });
    const paths = new PodPaths(nodes.list(), nodes.formation());
    expect(["b", "c"].flatMap((other) => paths.outcome("a", other) ?? paths.outcome(other, "a") ?? [])).toEqual([]);
    expect(paths.isWhole).toBe(true);
  });
});

describe("a node that is blamed", () => {
  const containers = [{ name: "main", image: "shop" }];
  const onB = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["b"] }] } as const;
  const affinity = {
    nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: onB }] },
  };
  const app = (name: string, pod: Partial<PodSpec> = {}) =>
    deployment(name, 1, { pod: { containers, affinity, ...pod } });
  const onlyB = "ab ba bc cb";

  async function setUp(...objects: readonly object[]) {
    const cluster = new TestCluster([{ name: "a" }, { name: "b" }, { name: "c" }]);
    await cluster.takeDuty();
    await cluster.register(["process", "cri"]);
    cluster.runAgents();
    for (const object of objects) await cluster.apply(object as Pod);
    const pass = async (seconds: number) => {
      for (let second = 0; second < seconds; second += 1) await cluster.clock.advanceAsync(1_000);
    };
    const places = async () =>
      (await cluster.list<Pod>("Pod"))
        .filter(isPodActive)
        .toSorted((one, other) => one.metadata.name.localeCompare(other.metadata.name))
        .map(({ spec }) => spec.nodeName ?? "-")
        .join("");
    await pass(2);
    return Object.assign(cluster, { pass, places });
  }

  test("gets no pods at once, loses them after 30 s, and takes pods again once its paths work", async () => {
    await using cluster = await setUp(app("old"));
    report(cluster.nodes, onlyB);
    await cluster.pass(1);
    await cluster.apply(app("new"));
    await cluster.pass(27);
    expect(await cluster.places()).toMatch(/^[ac]b$/);
    await cluster.pass(5);
    expect(await cluster.places()).toMatch(/^[ac]{2}$/);

    report(cluster.nodes, "");
    await cluster.pass(1);
    await cluster.apply(app("later"));
    await cluster.pass(1);
    expect(await cluster.places()).toMatch(/^b[ac]{2}$/);
    const node = await cluster.get<Node>({ kind: "Node", name: "b" });
    expect(node?.status?.conditions).toContainEqual(
      expect.objectContaining({ type: "NetworkUnavailable", status: "False" }),
    );
  });

  test("keeps its pods twice as long if pods have just moved for that reason, and not after a short fault", async () => {
    await using cluster = await setUp();
    for (const seconds of [20, 20, 40]) {
      report(cluster.nodes, onlyB);
      await cluster.pass(seconds);
      report(cluster.nodes, "");
      await cluster.pass(1);
    }
    await cluster.apply(app("shop"));
    await cluster.pass(1);
    report(cluster.nodes, onlyB);
    await cluster.pass(57);
    expect(await cluster.places()).toBe("b");
    await cluster.pass(6);
    expect(await cluster.places()).toMatch(/^[ac]$/);
  });

  const job: Job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "sum", namespace: "default" },
    spec: { template: { spec: { restartPolicy: "Never", containers, affinity } } },
  };
  test.for([
    ["a process", app("shop", { containers: [{ name: "main", command: ["serve"] }] })],
    ["a pod in the host's network", app("shop", { hostNetwork: true })],
    ["a pod that no other node may run", app("shop", { nodeSelector: { "kubernetes.io/hostname": "b" } })],
    [
      "a pod that tolerates the taint",
      app("shop", { tolerations: [{ key: "node.kubernetes.io/network-unavailable", operator: "Exists" }] }),
    ],
    ["the pod of a Job", job],
  ] as const)("keeps %s", async ([, object]) => {
    await using cluster = await setUp(object);
    const [before] = await cluster.list<Pod>("Pod");
    report(cluster.nodes, onlyB);
    await cluster.pass(60);
    expect(await cluster.list<Pod>("Pod")).toEqual([before]);
    expect(before?.spec.nodeName).toBe("b");
  });

  test("keeps a pod that shares its claim with one that stays", async () => {
    const storage = { accessModes: ["ReadWriteMany"], storageClassName: "" };
    const volume = {
      ...{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "data" } },
      spec: { ...storage, capacity: { storage: "1Gi" }, nfs: { server: "192.0.2.9", path: "/srv" } },
    };
    const claim = {
      ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace: "default" } },
      spec: { ...storage, resources: { requests: { storage: "1Gi" } } },
    };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
    const placesBeside = async (partner: Partial<PodSpec>) => {
      await using cluster = await setUp(volume, claim, app("shop", { volumes }), app("tool", { volumes, ...partner }));
      expect(await cluster.places()).toBe("bb");
      report(cluster.nodes, onlyB);
      await cluster.pass(40);
      return await cluster.places();
    };
    expect(await placesBeside({ nodeSelector: { "kubernetes.io/hostname": "b" } })).toBe("bb");
    expect(await placesBeside({ hostNetwork: true })).toBe("bb");
    expect(await placesBeside({})).toMatch(/^[ac]{2}$/);
  });

  test("keeps the pods beside a database that cannot move, unless they do not reach it there either", async () => {
    const service = {
      ...{ apiVersion: "v1", kind: "Service", metadata: { name: "db", namespace: "default" } },
      spec: { selector: { app: "db" }, ports: [{ port: 5432 }] },
    };
    await using cluster = await setUp(
      service,
      app("db", { nodeSelector: { "kubernetes.io/hostname": "b" } }),
      app("web"),
    );
    report(cluster.nodes, onlyB);
    await cluster.pass(60);
    expect(await cluster.places()).toBe("bb");
    report(cluster.nodes, `bb ${onlyB}`);
    await cluster.pass(6);
    expect(await cluster.places()).toMatch(/^b[ac]$/);
  });

  test("a taint of that key that somebody else has set stays", async () => {
    await using cluster = await setUp();
    const taints = [{ key: "node.kubernetes.io/network-unavailable", effect: "NoSchedule" }] as const;
    await cluster.change<Node>({ kind: "Node", name: "b" }, (node) => ({ ...node, spec: { ...node.spec, taints } }));
    await cluster.pass(1);
    expect((await cluster.get<Node>({ kind: "Node", name: "b" }))?.spec?.taints).toEqual(taints);
  });
});
