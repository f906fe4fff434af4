import { standbyKind } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod, PodSpec } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import type { Layout } from "../src/moves/moves.ts";
import { HomeCluster } from "./home-cluster.ts";

const recreate = { strategy: { type: "Recreate" } };

function workload(kind: string, name: string, spec: object = {}, pod: Partial<PodSpec> = {}): KubernetesObject {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", command: [name] }], ...pod } };
  return {
    apiVersion: kind === "Job" ? "batch/v1" : "apps/v1",
    kind,
    metadata: { name, namespace: "default" },
    spec: { ...(kind !== "Job" && { selector: { matchLabels: labels } }), template, ...spec },
  } as KubernetesObject;
}

const deployment = (name: string, spec?: object, pod?: Partial<PodSpec>) => workload("Deployment", name, spec, pod);

function budget(app: string): KubernetesObject {
  const spec = { minAvailable: 1, selector: { matchLabels: { app } } };
  const metadata = { name: app, namespace: "default" };
  return { apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata, spec } as KubernetesObject;
}

async function setCordon(cluster: HomeCluster, name: string, unschedulable: boolean): Promise<void> {
  const node = await cluster.node(name);
  await cluster.apply({ ...node, spec: { ...node.spec, unschedulable } } as KubernetesObject);
}

/** Two machines and a board, with all these on `a`. */
async function allOnA(...objects: readonly KubernetesObject[]): Promise<HomeCluster> {
  const cluster = new HomeCluster("a", "b", "board");
  await cluster.start();
  await setCordon(cluster, "b", true);
  await cluster.apply(...objects);
  await setCordon(cluster, "b", false);
  cluster.interrupted.clear();
  return cluster;
}

const note = (cluster: HomeCluster) => cluster.finish(cluster.moves.note(cluster.options));

async function vacate(cluster: HomeCluster, node: string): Promise<void> {
  await cluster.finish(cluster.moves.vacate(node, await note(cluster), cluster.options));
}

async function admit(cluster: HomeCluster, node: string): Promise<void> {
  await cluster.finish(cluster.moves.admit(node, await note(cluster), cluster.options));
}

describe("vacate", () => {
  test("starts the new pod first where two may run, and else stops the old one first", async () => {
    await using cluster = await allOnA(
      deployment("web"),
      deployment("db", recreate),
      deployment("lean", { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } }),
      workload("StatefulSet", "queue", { serviceName: "queue" }),
    );
    await vacate(cluster, "a");
    expect(await cluster.places()).toEqual({ web: "b", db: "b", lean: "b", queue: "b" });
    expect([...cluster.interrupted].toSorted()).toEqual(["db", "lean", "queue"]);
  });

  test("leaves what cannot move, and says why", async () => {
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "files", namespace: "default" },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    };
    await using cluster = await allOnA(
      claim,
      deployment("local", {}, { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "files" } }] }),
      deployment("photos", {}, { volumes: [{ name: "data", hostPath: { path: "/srv/photos" } }] }),
      deployment("pinned", {}, { nodeSelector: { "kubernetes.io/hostname": "a" } }),
      workload("Job", "dump", {}, { restartPolicy: "Never" }),
      workload("DaemonSet", "proxy"),
    );
    const before = await cluster.all<Pod>("Pod");
    await vacate(cluster, "a");
    expect(await cluster.all<Pod>("Pod")).toEqual(before);
    expect(cluster.reports.filter((line) => line.includes("stays"))).toEqual([
      "Deployment default/local stays, and stops with the machine: its volume files is local",
      "Deployment default/photos stays, and stops with the machine: it uses /srv/photos of the machine",
      "Deployment default/pinned stays, and stops with the machine: no other node can run it now",
    ]);
  });

  test("moves pods that need each other together", async () => {
    const beside = { labelSelector: { matchLabels: { app: "db" } }, topologyKey: "kubernetes.io/hostname" };
    const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [beside] } };
    await using cluster = await allOnA(deployment("db"), deployment("web", {}, { affinity }));
    await vacate(cluster, "a");
    expect(await cluster.places()).toEqual({ db: "b", web: "b" });
  });

  test("keeps within a budget by starting first, and fails at one that allows no stop", async () => {
    await using cluster = await allOnA(deployment("app"), budget("app"), deployment("db", recreate), budget("db"));
    await expect(vacate(cluster, "a")).rejects.toThrow(
      "the PodDisruptionBudget default/db does not let its pods on a stop",
    );
    expect([await cluster.places(), cluster.interrupted.size]).toEqual([{ app: "b", db: "a" }, 0]);
  });

  test("keeps the old pod if the new one does not get ready", async () => {
    await using cluster = await allOnA(deployment("web"));
    cluster.broken.add("web");
    await expect(vacate(cluster, "a")).rejects.toThrow("a new pod of Deployment default/web was not ready");
    await cluster.pass(2_000);
    expect([await cluster.places(), cluster.interrupted.size]).toEqual([{ web: "a" }, 0]);
  });

  test("moves no second app to a machine on which the first does not start", async () => {
    await using cluster = await allOnA(deployment("db", recreate), deployment("mail", recreate));
    cluster.broken.add("db").add("mail");
    await expect(vacate(cluster, "a")).rejects.toThrow("of Deployment default/db to be ready on node b");
    expect([...cluster.interrupted]).toEqual(["db"]);
  });

  test("goes on where a call that was cut off has stopped", async () => {
    await using cluster = await allOnA(deployment("web"));
    const before = await note(cluster);
    const cut = new AbortController();
    cluster.broken.add("web");
    cluster.clock.schedule(3_000, () => cut.abort(new Error("cut off")));
    const first = cluster.moves.vacate("a", before, { ...cluster.options, signal: cut.signal });
    await expect(cluster.finish(first)).rejects.toThrow("cut off");
    cluster.broken.clear();
    await cluster.pass(1_000);
    await cluster.finish(cluster.moves.vacate("a", before, cluster.options));
    expect([await cluster.places(), cluster.interrupted.size]).toEqual([{ web: "b" }, 0]);
  });
});

test.for([false, true])("after admit, a node is cordoned only if its owner had done that: %s", async (isCordoned) => {
  await using cluster = await allOnA();
  await setCordon(cluster, "a", isCordoned);
  const before = await cluster.node("a");
  await vacate(cluster, "a");
  await vacate(cluster, "a");
  expect((await cluster.node("a")).spec?.unschedulable).toBe(true);
  await admit(cluster, "a");
  const { metadata, spec } = await cluster.node("a");
  expect([metadata.annotations, spec]).toEqual([before.metadata.annotations, before.spec]);
});

test("a pod with a hostPath stays on a machine whose daemon answers before the controllers know that", async () => {
  const volumes = [{ name: "data", hostPath: { path: "/srv/photos" } }];
  await using cluster = await allOnA(deployment("photos", {}, { volumes }));
  const before = await note(cluster);
  await vacate(cluster, "a");
  cluster.setAlive("a", false);
  await cluster.setSession("a", false);
  await cluster.pass(5_000);
  const admitting = cluster.moves.admit("a", before, cluster.options);
  await cluster.pass(2_000);
  cluster.setAlive("a", true);
  await cluster.finish(admitting);
  expect([await cluster.places(), (await cluster.node("a")).spec?.unschedulable]).toEqual([{ photos: "a" }, undefined]);
});

test("missing names the node, its log, its pods and the apps in turn, but nothing that was broken", async () => {
  await using cluster = await allOnA(workload("DaemonSet", "proxy"));
  cluster.broken.add("wreck");
  await cluster.apply(deployment("wreck"));
  const apps = (shop: "up" | "down") => [
    { id: "shop", name: "shop", state: shop },
    { id: "wreck", name: "wreck", state: "down" } as const,
  ];
  cluster.apps = apps("up");
  const before = await note(cluster);
  const missing = async () => {
    await cluster.pass(1_000);
    return cluster.finish(cluster.moves.missing(before, cluster.options));
  };
  cluster.apps = apps("down");
  cluster.broken.add("proxy");
  cluster.setAlive("a", false);
  await cluster.setSession("a", false);
  expect(await missing()).toEqual(["node a to answer"]);
  cluster.setAlive("a", true);
  expect(await missing()).toEqual(["node a to catch up"]);
  await cluster.setSession("a", true);
  expect(await missing()).toEqual([
    expect.stringMatching(/^pod proxy-\w+ of DaemonSet default\/proxy to be ready on node a$/),
  ]);
  cluster.broken.delete("proxy");
  expect(await missing()).toEqual(["app shop to answer"]);
  cluster.apps = apps("up");
  expect(await missing()).toEqual([]);
});

test("missing waits for the copy of a volume, but not of a pool that a restore has replaced", async () => {
  await using cluster = await allOnA();
  const pool = (id: string) => ({
    apiVersion: `${standbyKind.group}/v1`,
    kind: standbyKind.kind,
    metadata: { name: id },
    spec: {
      ...{ id, claim: { namespace: "default", name: id }, sizeBytes: 2 ** 24, primary: "b", term: 1, since: 1 },
      ...{ isStopping: false, isSearching: false, isLossAccepted: false, isDeleted: false },
      ...{ standbys: [{ node: "a" }], forks: [], retired: [], problems: [] },
      settings: { copies: 1, intervalMs: 10_000, maxLossMs: 60_000 },
    },
  });
  const volume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "restored" },
    spec: { flexVolume: { driver: "revoada.dev/standby", options: { id: "restored" } } },
  };
  await cluster.apply(pool("former"), pool("restored"), volume);
  const before = await note(cluster);
  expect(await cluster.finish(cluster.moves.missing(before, cluster.options))).toEqual([
    "the copy of default/restored on node a to catch up",
  ]);
});

describe("spread", () => {
  /** Resolves with the layout from before. */
  async function rebootInTurn(cluster: HomeCluster, ...nodes: readonly string[]): Promise<Layout> {
    const first = await note(cluster);
    for (const node of nodes) {
      await vacate(cluster, node);
      await admit(cluster, node);
    }
    cluster.interrupted.clear();
    cluster.reports.length = 0;
    return first;
  }

  const loads = async (cluster: HomeCluster) =>
    Object.values(await cluster.places())
      .toSorted()
      .join(" ");

  test("shares the apps of two machines and a board, and moves those first that have no outage", async () => {
    await using cluster = await allOnA(
      ...["db", "mail", "queue", "wiki"].map((name) => deployment(name, recreate)),
      ...["shop", "web"].map((name) => deployment(name)),
    );
    const first = await rebootInTurn(cluster, "a", "b", "board");
    expect(await loads(cluster)).toBe("a a a a a a");
    await cluster.finish(cluster.moves.spread(first, cluster.options));
    expect([await loads(cluster), cluster.interrupted.size]).toEqual(["a a a b b b", 1]);
    expect((await cluster.node("a")).spec?.unschedulable).toBeUndefined();
  });

  test("parts the replicas that a run has put on one machine", async () => {
    await using cluster = new HomeCluster("a", "b", "board");
    await cluster.start(deployment("web", { replicas: 2 }));
    await cluster.finish(cluster.moves.spread(await rebootInTurn(cluster, "a", "b"), cluster.options));
    expect([await cluster.places(), cluster.interrupted.size]).toEqual([{ web: "ab" }, 0]);
  });

  test("refills the machine that was last, with no more moves than it needs", async () => {
    await using cluster = new HomeCluster("a", "b", "c");
    await cluster.start(...["db", "mail", "queue", "shop", "web", "wiki"].map((name) => deployment(name)));
    await cluster.finish(cluster.moves.spread(await rebootInTurn(cluster, "a", "b", "c"), cluster.options));
    expect([await loads(cluster), cluster.reports.length]).toEqual(["a a b b c c", 2]);
  });

  test.for([1, 2])("fails at an app that does not start, and moves no other of %i", async (count) => {
    const names = ["db", "mail", "queue", "wiki"].slice(0, 2 * count);
    await using cluster = await allOnA(...names.map((name) => deployment(name, recreate)));
    for (const name of names) cluster.broken.add(name);
    const spreading = cluster.moves.spread(await note(cluster), cluster.options);
    await expect(cluster.finish(spreading)).rejects.toMatchObject({ code: "REBOOT_MOVE_FAILED" });
    expect(cluster.interrupted.size).toBe(1);
  });

  test.for(["undo", "spread"])("leaves its cordon to %s when it is cut off, also on a dead node", async (next) => {
    await using cluster = await allOnA(deployment("db", recreate), deployment("mail", recreate));
    const before = await note(cluster);
    const cut = new AbortController();
    cluster.broken.add("db").add("mail");
    cluster.clock.schedule(3_000, () => cut.abort(new Error("cancelled")));
    const spreading = cluster.moves.spread(before, { ...cluster.options, signal: cut.signal });
    await expect(cluster.finish(spreading)).rejects.toThrow("cancelled");
    expect((await cluster.node("a")).spec?.unschedulable).toBe(true);
    cluster.broken.clear();
    cluster.setAlive("a", false);
    const { moves, options } = cluster;
    await cluster.finish(next === "undo" ? moves.undo(options) : moves.spread(before, options));
    expect((await cluster.node("a")).spec?.unschedulable).toBeUndefined();
  });

  test("moves nothing to a machine that its owner has cordoned", async () => {
    await using cluster = await allOnA(deployment("shop"), deployment("web"));
    await setCordon(cluster, "b", true);
    await cluster.finish(cluster.moves.spread(await note(cluster), cluster.options));
    expect(await loads(cluster)).toBe("a a");
  });
});
