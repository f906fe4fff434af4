import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { selectedNodeAnnotation } from "../src/contract/local-volume.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { refOf } from "../src/helpers/objects.ts";
import { claim, pod, storage, storageClass, StorageCluster, volume } from "./support/storage.ts";

const hostname = "kubernetes.io/hostname";
const betaClass = "volume.beta.kubernetes.io/storage-class";
const local = { provisioner: "revoada.dev/local-path", volumeBindingMode: "WaitForFirstConsumer" };
const reserved = { claimRef: { namespace: "default", name: "data" } };
const unstated = { storageClassName: undefined };

const annotated = (object: any, annotations: object) => ({ ...object, metadata: { ...object.metadata, annotations } });
const share = (spec: object = {}) => volume("disk", { nfs: { server: "nas", path: "/" }, ...spec });
const directory = (spec: object = {}) => volume("disk", { csi: undefined, hostPath: { path: "/srv" }, ...spec });
const on = (operator: string, ...values: string[]) => ({
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: hostname, operator, values }] }] } },
});

const storedClaim = (cluster: StorageCluster) => cluster.get<any>(refOf(claim()));
const boundVolume = async (cluster: StorageCluster) => (await storedClaim(cluster)).spec.volumeName;
const home = async (cluster: StorageCluster) =>
  (await storedClaim(cluster)).metadata.annotations?.[selectedNodeAnnotation];
const phases = async (cluster: StorageCluster) =>
  (await cluster.list<any>("PersistentVolume")).map(({ status }) => status.phase);

async function remove(cluster: StorageCluster, object: any): Promise<void> {
  await cluster.change(refOf(object), () => undefined);
  await cluster.settle();
}

const setPhase = (cluster: StorageCluster, phase: "Running" | "Succeeded") =>
  cluster.change<Pod>(refOf(pod("a")), (one) => ({ ...one, status: { ...one.status, phase } }));

describe("binding", () => {
  test.each([
    [{ storageClassName: "local-path" }, "", undefined],
    [{ storageClassName: "" }, "local-path", undefined],
    [unstated, "", undefined],
    [{ storageClassName: "" }, "", "disk"],
    [{ ...unstated, selector: {} }, "", "disk"],
    [{ volumeName: "" }, "disks", "disk"],
  ])("the claim %j and a volume of the class %j give %s", async (spec, storageClassName, bound) => {
    await using cluster = await StorageCluster.start(share({ storageClassName }), claim("data", spec), pod("a"));
    expect(await boundVolume(cluster)).toBe(bound);
  });

  test("a volume whose class is an annotation goes to a claim of that class only", async () => {
    const offered = annotated(share(unstated), { [betaClass]: "disks" });
    await using cluster = await StorageCluster.start(offered, claim("other", { storageClassName: "" }));
    await cluster.settle(claim());
    expect(await boundVolume(cluster)).toBe("disk");
  });

  test("without a default class, a claim gets a volume without a class, or else a directory", async () => {
    const builtIn = storage("StorageClass", "local-path", local);
    await using cluster = await StorageCluster.start(builtIn, share(unstated), claim("data", unstated), pod("a"));
    expect(await boundVolume(cluster)).toBe("disk");
    await using without = await StorageCluster.start(builtIn, claim("data", unstated), pod("a"));
    expect(await home(without)).toBeDefined();
  });

  test("a claim leaves a shared volume to others if one with fewer access modes fits", async () => {
    const shared = share({ accessModes: ["ReadWriteOnce", "ReadWriteMany"] });
    await using cluster = await StorageCluster.start(shared, volume("own", { capacity: { storage: "9Gi" } }), claim());
    expect(await boundVolume(cluster)).toBe("own");
  });

  test.each([
    [{ capacity: { storage: "1Mi" } }, "is too small"],
    [{ volumeMode: "Block" }, "has the volumeMode Block"],
    [{ accessModes: ["ReadOnlyMany"] }, "lacks the access mode ReadWriteOnce"],
  ])("a claim whose reserved volume has %j gets neither it nor an empty one", async (spec, reason) => {
    const offered = volume("disk", { ...reserved, ...spec });
    await using cluster = await StorageCluster.start(storageClass(local), offered, claim(), pod("a"));
    expect(await cluster.conditions()).toContain(reason);
    expect((await storedClaim(cluster)).status.phase).toBe("Pending");
  });

  test("a volume that loses its claimRef goes back to its claim, and not to a waiting one", async () => {
    await using cluster = await StorageCluster.start(share({ ...reserved, storageClassName: "other" }), claim());
    await cluster.settle(claim("a-waiting", { storageClassName: "other" }));
    await cluster.change<any>(refOf(share()), (one) => ({ ...one, spec: { ...one.spec, claimRef: undefined } }));
    await cluster.settle();
    expect(await cluster.get(refOf(share()))).toMatchObject({ spec: reserved });
  });

  test("a released volume that is applied again goes to no other claim", async () => {
    await using cluster = await StorageCluster.start(share(), claim());
    await remove(cluster, claim());
    await cluster.settle(claim("other"), share());
    expect(await phases(cluster)).toEqual(["Released"]);
  });

  test("a local claim whose volume is deleted is lost", async () => {
    await using cluster = await StorageCluster.start(directory(on("In", "two")), claim());
    await remove(cluster, directory());
    await cluster.settle(pod("a"));
    expect((await storedClaim(cluster)).status.phase).toBe("Lost");
    expect(await cluster.conditions()).toContain("is missing or invalid");
  });
});

describe("the node of a directory", () => {
  const onlyTwo = { allowedTopologies: [{ matchLabelExpressions: [{ key: hostname, values: ["two"] }] }] };

  test.each([
    ["allowedTopologies", storageClass({ ...local, ...onlyTwo }), {}],
    ["an affinity that names no host", directory(on("NotIn", "one", "three")), {}],
    ["the pod, among several hosts", directory(on("In", "one", "two")), { nodeSelector: { [hostname]: "two" } }],
    ["nodeName, for a volume without an affinity", directory(), { nodeName: "two" }],
  ])("follows %s, and stays when the claim is applied again", async (_, object, spec) => {
    await using cluster = await StorageCluster.start(object, claim());
    await cluster.settle(pod("a", spec));
    expect(await home(cluster)).toBe("two");
    await remove(cluster, pod("a"));
    await cluster.settle(claim());
    expect(await home(cluster)).toBe("two");
  });

  test("is not a nodeName that the volume's affinity excludes", async () => {
    await using cluster = await StorageCluster.start(directory(on("NotIn", "one")), claim());
    await cluster.settle(pod("a", { nodeName: "one" }));
    expect(await home(cluster)).toBeUndefined();
  });

  test("can be selected by another scheduler, which then finds a default class and a bound claim", async () => {
    await using cluster = await StorageCluster.start(claim("data", unstated), pod("a", { schedulerName: "second" }));
    expect((await storedClaim(cluster)).spec.storageClassName).toBe("local-path");
    expect(await cluster.get(refOf(storage("StorageClass", "local-path", {})))).toMatchObject(local);
    await cluster.settle(annotated(await storedClaim(cluster), { [selectedNodeAnnotation]: "two" }));
    expect((await storedClaim(cluster)).metadata.annotations["pv.kubernetes.io/bind-completed"]).toBe("yes");
    expect(await cluster.list("PersistentVolume")).toMatchObject([{ spec: on("In", "two") }]);
    await remove(cluster, claim());
    expect(await phases(cluster)).toEqual([]);
  });
});

test.each([
  [{ provisioner: "rancher.io/local-path", parameters: { nodePath: "/ssd" } }, {}, "parameters.nodePath"],
  [{ mountOptions: ["noexec"] }, {}, "mountOptions"],
  [{}, { dataSource: { kind: "PersistentVolumeClaim", name: "old" } }, "has a data source"],
])("the class %j and the claim %j give no empty directory, even with a selected node", async (fields, spec, reason) => {
  const copied = annotated(claim("data", spec), { [selectedNodeAnnotation]: "two" });
  await using cluster = await StorageCluster.start(storageClass({ ...local, ...fields }), copied, pod("a"));
  expect(await cluster.conditions()).toContain(reason);
});

describe("a volume is released only after its pod", () => {
  test.each([
    ["has finished, and the claim was deleted", "Succeeded", (one: any) => afterDeletion(one, 0)],
    ["runs, and the claim was removed despite its finalizer", "Running", () => undefined],
  ] as const)("that %s", async (_, phase, deletion) => {
    await using cluster = await StorageCluster.start(directory(), claim(), pod("a"));
    await setPhase(cluster, phase);
    await cluster.change(refOf(claim()), deletion);
    await cluster.clock.advanceAsync(500);
    expect(await phases(cluster)).toEqual(["Bound"]);
    await remove(cluster, pod("a"));
    expect(await phases(cluster)).toEqual(["Released"]);
  });
});
