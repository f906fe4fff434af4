import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { referenceTo, refOf } from "../src/helpers/objects.ts";
import { statefulSet } from "./support.ts";
import {
  claim,
  csiDriver,
  csiNode,
  driverName,
  nodeNames,
  pod,
  storage,
  storageClass,
  StorageCluster,
  volume,
} from "./support/storage.ts";

const provisioner = "volume.kubernetes.io/storage-provisioner";
const selectedNode = "volume.kubernetes.io/selected-node";
const hostname = "kubernetes.io/hostname";
const late = { volumeBindingMode: "WaitForFirstConsumer" };
const onTwo = {
  nodeAffinity: {
    required: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: hostname, operator: "NotIn", values: ["one", "three"] }] }],
    },
  },
};

const storedClaim = async (cluster: StorageCluster) => (await cluster.list<any>("PersistentVolumeClaim"))[0];
const selection = async (cluster: StorageCluster) => (await storedClaim(cluster)).metadata.annotations?.[selectedNode];
const nodesOfPods = async (cluster: StorageCluster) =>
  (await cluster.list<Pod>("Pod")).map(({ spec }) => spec.nodeName);
const provision = async (cluster: StorageCluster, name = "disk") =>
  cluster.settle({
    ...volume(name, { claimRef: referenceTo(await storedClaim(cluster)) }),
    metadata: { name, annotations: { "pv.kubernetes.io/provisioned-by": driverName } },
  });

test("a claim goes to the provisioner of a class that comes later, is bound to its volume, and releases it", async () => {
  await using cluster = await StorageCluster.start(claim(), pod("a"));
  await cluster.settle(storageClass());
  expect((await storedClaim(cluster)).metadata.annotations[provisioner]).toBe(driverName);
  expect(await cluster.conditions()).toContain(`waits for the provisioner ${driverName}`);
  await provision(cluster);
  expect(await storedClaim(cluster)).toMatchObject({ spec: { volumeName: "disk" }, status: { phase: "Bound" } });
  expect(await selection(cluster)).toBeUndefined();
  for (const one of [claim(), pod("a")]) await cluster.change(refOf(one), (now) => afterDeletion(now, 0));
  await cluster.settle();
  expect(await cluster.list("PersistentVolume")).toMatchObject([{ status: { phase: "Released" } }]);
  expect(await cluster.attachedNodes()).toEqual([]);
});

const template = claim("data", { storageClassName: undefined });
test.each([
  ["a StatefulSet", statefulSet(1, { volumeClaimTemplates: [template] })],
  [
    "an ephemeral volume",
    pod("a", { volumes: [{ name: "x", ephemeral: { volumeClaimTemplate: { spec: template.spec } } }] }),
  ],
])("the claim of %s gets the default class", async (_, owner) => {
  await using cluster = await StorageCluster.start(
    storageClass(late, { "storageclass.kubernetes.io/is-default-class": "true" }),
    owner,
  );
  expect((await storedClaim(cluster)).spec.storageClassName).toBe("disks");
  expect(await nodesOfPods(cluster)).toEqual([undefined]);
  await provision(cluster);
  expect(await cluster.attachedNodes()).toEqual(["one"]);
});

const capacity = (node: string, size: string) =>
  storage("CSIStorageCapacity", node, {
    storageClassName: "disks",
    nodeTopology: { matchLabels: { [hostname]: node } },
    capacity: size,
  });
const withoutDriver = ["one", "three"].map((name) => storage("CSINode", name, { spec: { drivers: null } }));

test.each([
  [
    "allowedTopologies",
    [storageClass({ ...late, allowedTopologies: [{ matchLabelExpressions: [{ key: hostname, values: ["two"] }] }] })],
    {},
  ],
  ["capacity", [csiDriver({ storageCapacity: true }), capacity("one", "1Mi"), capacity("two", "1Gi")], {}],
  ["the driver's presence", withoutDriver, {}],
  ["nodeName", [], { nodeName: "two" }],
])("the node of a new volume is selected by %s", async (_, objects, spec) => {
  await using cluster = await StorageCluster.start(storageClass(late), ...objects, claim());
  expect((await storedClaim(cluster)).metadata.annotations).toBeUndefined();
  await cluster.settle(pod("a", spec));
  expect((await storedClaim(cluster)).metadata.annotations).toMatchObject({
    [provisioner]: driverName,
    [selectedNode]: "two",
  });
  await provision(cluster);
  expect(await cluster.attachedNodes()).toEqual(["two"]);
});

test.each([
  ["a bound volume's affinity", [volume("disk", onTwo), claim(), pod("a")]],
  [
    "an available volume's affinity",
    [storageClass({ ...late, provisioner: "kubernetes.io/no-provisioner" }), volume("disk", onTwo), claim(), pod("a")],
  ],
  [
    "the driver of an inline volume",
    [...withoutDriver, pod("a", { volumes: [{ name: "x", csi: { driver: driverName } }] })],
  ],
])("a pod is placed by %s", async (_, objects) => {
  await using cluster = await StorageCluster.start(...objects);
  expect(await nodesOfPods(cluster)).toEqual(["two"]);
});

test("a provisioner that refuses nodes gets each in turn, and after a pause the first again", async () => {
  await using cluster = await StorageCluster.start(storageClass(late), claim(), pod("a"));
  for (const node of ["one", "three", "two", undefined]) {
    const stored = await storedClaim(cluster);
    expect(stored.metadata.annotations[selectedNode]).toBe(node);
    const annotations = { ...stored.metadata.annotations, [selectedNode]: undefined };
    await cluster.settle({ ...stored, metadata: { ...stored.metadata, annotations } });
  }
  await cluster.clock.advanceAsync(10_000);
  expect(await selection(cluster)).toBe("one");
  await cluster.lose("one");
  expect(await selection(cluster)).toBe("three");
});

test("a node gets no more volumes than its driver's limit", async () => {
  const limits = nodeNames.map((name) => csiNode(name, { allocatable: { count: 1 } }));
  const set = statefulSet(4, { podManagementPolicy: "Parallel", volumeClaimTemplates: [claim()] });
  await using cluster = await StorageCluster.start(...limits, ...["a", "b", "c", "d"].map((name) => volume(name)), set);
  expect((await cluster.attachedNodes()).toSorted()).toEqual(nodeNames.toSorted());
  expect(await cluster.conditions()).toContain("3 node(s) exceed max volume count");
});

test("a claim keeps its capacity when its volume grows, and is lost without it", async () => {
  await using cluster = await StorageCluster.start(volume(), claim());
  await cluster.settle(volume("disk", { capacity: { storage: "2Gi" } }));
  expect((await storedClaim(cluster)).status).toMatchObject({ phase: "Bound", capacity: { storage: "1Gi" } });
  await cluster.change(refOf(volume()), () => undefined);
  await cluster.settle();
  expect((await storedClaim(cluster)).status.phase).toBe("Lost");
});

test("a volume that is created for a claim that has found another one is released", async () => {
  await using cluster = await StorageCluster.start(storageClass(), claim(), volume());
  await provision(cluster, "late");
  expect((await cluster.list<any>("PersistentVolume")).map(({ status }) => status.phase)).toEqual([
    "Bound",
    "Released",
  ]);
});

test("a claim that names the volume of another claim gets no attachment", async () => {
  await using cluster = await StorageCluster.start(volume(), claim("first"));
  await cluster.settle(claim("data", { volumeName: "disk" }), pod("a", { nodeName: "one" }));
  expect(await cluster.attachedNodes()).toEqual([]);
});

test.each([
  ["applied again", "Bound"],
  ["deleted and created", "Released"],
])("a claim that is %s while the controllers move leaves its volume %s", async (change, phase) => {
  await using cluster = await StorageCluster.start(volume(), claim());
  await (await cluster.takeDuty())[Symbol.asyncDispose]();
  if (change !== "applied again") await cluster.change(refOf(claim()), () => undefined);
  await cluster.apply(claim());
  await cluster.takeDuty();
  await cluster.settle();
  expect(await cluster.list("PersistentVolume")).toMatchObject([{ status: { phase } }]);
});

test.each([
  ["spread", 3, {}],
  ["keep to the volume limit", 4, { allocatable: { count: 1 } }],
])("pods that wait for new volumes at the same time %s", async (_, replicas, entry) => {
  const set = statefulSet(replicas, { podManagementPolicy: "Parallel", volumeClaimTemplates: [claim()] });
  await using cluster = await StorageCluster.start(
    ...nodeNames.map((name) => csiNode(name, entry)),
    storageClass(late),
    set,
  );
  const selected = (await cluster.list("PersistentVolumeClaim")).flatMap(
    ({ metadata }) => metadata.annotations?.[selectedNode] ?? [],
  );
  expect(selected.toSorted()).toEqual(nodeNames.toSorted());
});
