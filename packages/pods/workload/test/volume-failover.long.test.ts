import { hash } from "node:crypto";
import type { NodeId } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { encodePatience, patienceKey } from "../src/contract/patience.ts";
import { isSingletonPod } from "../src/contract/pod-marks.ts";
import { registeredNode } from "../src/contract/registered-node.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, statefulSet } from "./support.ts";
import {
  claim,
  csiDriver,
  driverName,
  fencing,
  nodeNames,
  pod,
  storageClass,
  StorageCluster,
  volume,
  volumes,
} from "./support/storage.ts";

const database = statefulSet(1, { template: { metadata: { labels: { app: "db" } }, spec: pod("").spec } });
const web = (replicas: number, command = "serve") => deployment("web", replicas, { command, pod: { volumes } });
const podRef = refOf(pod("db-0"));
const setups = {
  fenced: [storageClass({}, fencing("detach")), volume()],
  unfenced: [storageClass(), volume()],
  "without attach": [csiDriver({ attachRequired: false }), storageClass({}, fencing("detach")), volume()],
  nfs: [volume("disk", { nfs: { server: "files.example.org", path: "/db" } })],
};
const deleteGracefully = (cluster: StorageCluster, object: any) =>
  cluster.change(refOf(object), (now) => afterDeletion(now, cluster.clock.wallMs()));

test.each([
  ["class", setups.fenced],
  ["driver", [csiDriver({}, fencing("detach")), volume()]],
])("a volume whose %s allows it moves when the session ends, and not before", async (_, objects) => {
  await using cluster = await StorageCluster.start(...objects, claim(), database);
  expect(await cluster.list("VolumeAttachment")).toMatchObject([
    { metadata: { name: `csi-${hash("sha256", `disk${driverName}one`)}` } },
  ]);
  cluster.nodes.set("one", { isAlive: false });
  await cluster.change(podRef, () => undefined);
  await cluster.settle();
  expect([...cluster.access.keys()]).toEqual(["one"]);
  await cluster.endSession("one");
  await cluster.clock.advanceAsync(500);
  expect(await cluster.conditions()).toContain(`waiting for the attacher of ${driverName} to detach`);
  await cluster.settle();
  expect([...cluster.access.keys()]).toEqual(["three"]);
  expect(await cluster.events()).toContain("ForcedDetach");
  expect(cluster.counted).toContain("revoada_volume_forced_detaches_total");
});

describe.each([
  ["no revoada.dev/fencing=detach", setups.unfenced],
  ["has no detach", setups["without attach"]],
  ["an NFS mount cannot be revoked", setups.nfs],
  ['fencing is "none"', [csiDriver({}, fencing("detach")), storageClass({}, fencing("none")), volume()]],
  ['fencing is "nome"', [csiDriver({}, fencing("detach")), storageClass({}, fencing("nome")), volume()]],
])("a volume with the cause '%s'", (cause, objects) => {
  test.each<[string, (cluster: StorageCluster) => Promise<unknown>]>([
    ["nothing is deleted", async () => undefined],
    ["the pod is deleted", (cluster) => deleteGracefully(cluster, pod("db-0"))],
    ["the pod is force-deleted", (cluster) => cluster.change(podRef, () => undefined)],
    ["the Node is deleted", (cluster) => cluster.change({ kind: "Node", name: "one" }, () => undefined)],
  ])("waits for the out-of-service taint if %s", async (_, act) => {
    await using cluster = await StorageCluster.start(...objects, claim(), database);
    const value = encodePatience(new Map([[(await cluster.get(podRef))?.metadata.uid ?? "", Infinity]]));
    await cluster.keys.txn({ compare: [], then: [{ type: "put", key: patienceKey("one"), value }], else: [] });
    await cluster.lose("one");
    await act(cluster);
    await cluster.clock.advanceAsync(600_000);
    await cluster.settle();
    expect(await cluster.attachedNodes()).toEqual(["one"]);
    for (const text of [await cluster.conditions(), await cluster.events()])
      expect(text).toMatch(new RegExp(`${cause}.*revoada node remove one --gone`));
    await cluster.setOutOfService("one");
    await cluster.settle();
    expect(await cluster.attachedNodes()).toEqual(["three"]);
  });

  test("stays with a removed node until its attachment is deleted", async () => {
    await using cluster = await StorageCluster.start(...objects, claim(), database);
    await cluster.lose("one");
    cluster.nodes.remove("one");
    await cluster.settle();
    const [attachment] = await cluster.list("VolumeAttachment");
    expect(await cluster.conditions()).toContain("revoada node remove one --gone");
    await deleteGracefully(cluster, attachment);
    await cluster.settle();
    expect(await cluster.attachedNodes()).toEqual(["three"]);
  });
});

function registerAs(cluster: StorageCluster, id: string, formerIds: readonly NodeId[] = []) {
  const capacity = { cpu: "1", memory: "1Gi", pods: "9" };
  const registration = { id: id as NodeId, formerIds, name: "one", capacity, runtimes: ["process"], addresses: [] };
  return cluster.change<Node>({ kind: "Node", name: "one" }, (node) => registeredNode(node, registration));
}

test.each(Object.entries(setups))(
  "a volume (%s) does not pass to another machine of its node's name",
  async (_, objects) => {
    await using cluster = await StorageCluster.start(...objects, claim(), database);
    await registerAs(cluster, "other");
    cluster.mounts.clear();
    await cluster.settle();
    await deleteGracefully(cluster, pod("db-0"));
    await cluster.settle();
    expect(cluster.mounts.size).toBe(0);
    const [attachment] = await cluster.list("VolumeAttachment");
    expect(await cluster.events()).toMatch(/revoada node remove [0-9a-f]{12} --gone/);
    await deleteGracefully(cluster, attachment);
    await cluster.settle();
    expect(cluster.mounts.size).toBe(1);
  },
);

test("a volume stays granted through key rotations", async () => {
  await using cluster = await StorageCluster.start(...setups.unfenced, claim(), database);
  await registerAs(cluster, "second", [cluster.nodes.idOf("one")]);
  await registerAs(cluster, "third", ["second" as NodeId]);
  await cluster.settle();
  expect((await cluster.get<Node>({ kind: "Node", name: "one" }))?.status?.volumesAttached).toHaveLength(1);
});

test("a fenced machine gets no new access when its Node, which lists its old mount, is deleted", async () => {
  await using cluster = await StorageCluster.start(...setups.fenced, claim(), pod("a", { nodeName: "one" }));
  await cluster.lose("one");
  await cluster.change(refOf(pod("a")), () => undefined);
  await cluster.settle();
  await cluster.change({ kind: "Node", name: "one" }, () => undefined);
  await cluster.settle(pod("b", { nodeName: "one" }));
  expect([cluster.mounts.size, cluster.access.size]).toEqual([1, 0]);
});

test("a detach that no attacher would confirm is not forced", async () => {
  await using cluster = await StorageCluster.start(...setups.fenced, claim(), database);
  const [attachment] = await cluster.list<any>("VolumeAttachment");
  await cluster.apply({ ...attachment, metadata: { ...attachment.metadata, finalizers: [] } });
  await cluster.lose("one");
  expect(await cluster.conditions()).toContain("no attacher would confirm a detach");
});

test("pods that share a single-writer volume are singletons on one node, and one on another node is refused", async () => {
  await using cluster = await StorageCluster.start(...setups.fenced, claim(), web(2));
  await cluster.settle(pod("x", { nodeName: "two" }));
  const pods = await cluster.list<Pod>("Pod");
  expect(
    pods
      .filter(isSingletonPod)
      .map(({ spec }) => spec.nodeName ?? "")
      .toSorted(),
  ).toEqual(["one", "one", "two"]);
  expect(await cluster.events()).toContain('Multi-Attach error for volume "disk": node one uses');
  await cluster.settle(web(0));
  expect([...cluster.mounts.keys()]).toEqual(["two"]);
});

test("a rolling update stops the pod with a single-writer volume before it places the next", async () => {
  await using cluster = await StorageCluster.start(...setups.fenced, claim());
  cluster.runAgents();
  await cluster.settle(web(1));
  await cluster.settle(web(1, "new"));
  expect(await cluster.list("Pod")).toMatchObject([{ spec: { containers: [{ command: ["new"] }] } }]);
  await cluster.replay((objects) => {
    expect([...objects.values()].filter((one: any) => one.kind === "Pod" && one.spec.nodeName).length).toBeLessThan(2);
  });
});

test("pods with a ReadWriteMany volume spread, and are replaced without waiting", async () => {
  const shared = { accessModes: ["ReadWriteMany"] };
  await using cluster = await StorageCluster.start(volume("disk", shared), claim("data", shared), web(2));
  expect(cluster.mounts.size).toBe(2);
  cluster.nodes.set("one", { isAlive: false });
  await cluster.settle();
  expect(cluster.mounts.size).toBe(3);
});

test("a ReadWriteOnce volume stays on one node even if its claim is changed to ReadWriteMany", async () => {
  await using cluster = await StorageCluster.start(...setups["without attach"], claim(), web(1));
  await cluster.settle(claim("data", { accessModes: ["ReadWriteMany"] }), web(2), pod("x", { nodeName: "two" }));
  expect([...cluster.mounts.keys()]).toEqual(["one"]);
});

test("a volume and its claim that are applied again stay bound, though a smaller volume is free", async () => {
  const manifests = [claim(), volume("disk", { capacity: { storage: "2Gi" } })];
  await using cluster = await StorageCluster.start(...manifests);
  await cluster.settle(volume("spare"));
  await Promise.all(manifests.map((one) => cluster.apply(one)));
  await cluster.settle();
  expect(await cluster.list("PersistentVolumeClaim")).toMatchObject([{ spec: { volumeName: "disk" } }]);
});

test("a ReadWriteOncePod volume of a force-deleted pod passes on only after its unmount", async () => {
  const exclusive = { accessModes: ["ReadWriteOncePod"] };
  await using cluster = await StorageCluster.start(
    volume("disk", exclusive),
    claim("data", exclusive),
    pod("a"),
    pod("b"),
  );
  await cluster.change(refOf(pod("a")), () => undefined);
  await cluster.clock.advanceAsync(500);
  expect(await cluster.conditions()).toContain("node one uses");
  await cluster.settle();
  expect((await cluster.get<Pod>(refOf(pod("b"))))?.spec.nodeName).toBeDefined();
});

/** What can happen to a node. An operator taints it only once its machine is off. */
function faultsOf(cluster: StorageCluster, node: string, isFenced: boolean): readonly (() => unknown)[] {
  const onPods = (act: (one: Pod) => Promise<void>) => async () => {
    for (const one of await cluster.list<Pod>("Pod")) if (one.spec.nodeName === node) await act(one);
  };
  const cut = () => cluster.nodes.set(node, { isAlive: false });
  const expire = () => (cut(), cluster.endSession(node));
  const kill = () => (cluster.mounts.delete(node), expire());
  const revive = () => cluster.setOutOfService(node, false).then(() => cluster.revive(node));
  return [
    ...[cut, expire, expire, kill, revive, revive, revive, revive],
    () => kill().then(() => cluster.setOutOfService(node)),
    onPods((one) => cluster.change(refOf(one), () => undefined)),
    onPods((one) => deleteGracefully(cluster, one)),
    () => cluster.apply(pod(`on-${node}`, { nodeName: node })),
    // Unlike an agent, `register` does not report a revoked mount.
    () =>
      (cluster.mounts.get(node) === undefined || !isFenced) &&
      cluster.change({ kind: "Node", name: node }, () => undefined).then(() => cluster.register()),
    () => cluster.apply(claim()),
    () => cluster.takeDuty(),
  ];
}

test.each(Object.entries(setups))("a volume (%s) never has two writers in random histories", async (kind, objects) => {
  let moves = 0;
  for (let seed = 0; seed < 5; seed += 1) {
    await using cluster = await StorageCluster.start(...objects, claim(), seed % 2 === 0 ? database : web(2));
    const random = seededRandom(seed);
    const pick = <Item>(items: readonly Item[]) => items[Math.floor(random.float() * items.length)] as Item;
    const writers = () => [...cluster.mounts.keys()].filter((node) => kind !== "fenced" || cluster.access.has(node));
    let [last] = writers();
    for (let step = 0; step < 300; step += 1) {
      const node = pick(nodeNames);
      const work = [() => cluster.stepAgent(node), () => cluster.stepAttacher(), () => cluster.clock.advanceAsync(300)];
      await pick(random.float() < 0.2 ? faultsOf(cluster, node, kind === "fenced") : work)();
      const [writer, second] = writers();
      const isStale = writer !== undefined && cluster.mounts.get(writer) !== cluster.access.get(writer);
      if (second !== undefined || isStale)
        expect.fail(`seed ${seed}, step ${step}: ${writers().join()}, stale: ${isStale}`);
      if (writer !== undefined && writer !== last) [last, moves] = [writer, moves + 1];
    }
    for (const node of nodeNames) await cluster.setOutOfService(node, false).then(() => cluster.revive(node));
    await cluster.settle();
    await cluster.settle();
    expect(writers(), `seed ${seed}: ${await cluster.conditions()}`).toHaveLength(1);
  }
  expect(moves).toBeGreaterThan(4);
});
