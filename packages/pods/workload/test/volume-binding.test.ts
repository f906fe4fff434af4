import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { PersistentVolumeClaim } from "../src/types/volume.ts";
import { deployment, startedCluster, statefulSet, type TestCluster } from "./support.ts";

const hostname = "kubernetes.io/hostname";
const disks = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "disks" },
  provisioner: "kubernetes.io/no-provisioner",
  volumeBindingMode: "WaitForFirstConsumer",
};
const volume = (node: string, number: number) => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name: `${node}-${number}` },
  spec: {
    storageClassName: "disks",
    local: { path: `/mnt/${number}` },
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: hostname, operator: "In", values: [node] }] }] },
    },
  },
});
const claim = (name: string, spec: object = { storageClassName: "disks" }) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "default" },
  spec,
});
const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];

async function boundVolumes(cluster: TestCluster) {
  await cluster.clock.advanceAsync(500);
  return (await cluster.list<PersistentVolumeClaim>("PersistentVolumeClaim"))
    .flatMap(({ spec }) => spec?.volumeName ?? [])
    .toSorted();
}

const placed = async (cluster: TestCluster) => (await cluster.list<Pod>("Pod")).filter(({ spec }) => spec.nodeName);

test.each([{ nodeSelector: { [hostname]: "two" } }, { nodeName: "two" }])(
  "a claim waits for its pod with %j, and gets a volume of that node",
  async (pod) => {
    await using cluster = await startedCluster(disks, volume("one", 1), volume("two", 1), claim("data"));
    expect(await boundVolumes(cluster)).toEqual([]);
    await cluster.apply(deployment("web", 1, { pod: { ...pod, volumes } }));
    expect(await boundVolumes(cluster)).toEqual(["two-1"]);
  },
);

test("each pod gets all its volumes from one node, or waits for more", async () => {
  const set = statefulSet(2, { podManagementPolicy: "Parallel", volumeClaimTemplates: [claim("data"), claim("log")] });
  await using cluster = await startedCluster(disks, volume("one", 1), volume("two", 1), volume("two", 2), set);
  expect(await boundVolumes(cluster)).toEqual(["two-1", "two-2"]);
  expect(await placed(cluster)).toMatchObject([{ spec: { nodeName: "two" } }]);
  await cluster.apply(volume("one", 2));
  expect(await boundVolumes(cluster)).toEqual(["one-1", "one-2", "two-1", "two-2"]);
  expect(await placed(cluster)).toHaveLength(2);
});

test("a ReadWriteOncePod claim passes to the next pod once the first is gone", async () => {
  const exclusive = claim("data", { accessModes: ["ReadWriteOncePod"] });
  await using cluster = await startedCluster(exclusive, deployment("web", 2, { pod: { volumes } }));
  const first = await placed(cluster);
  expect(first).toHaveLength(1);
  await cluster.change(refOf(first[0] as Pod), () => undefined);
  await cluster.clock.advanceAsync(500);
  expect(await placed(cluster)).toHaveLength(1);
});

test("a hold without a lease, as from a snapshot, keeps no pod off its claim", async () => {
  const hold = { ...claim("data"), apiVersion: "volumes.revoada.dev/v1", kind: "VolumeHold" };
  await using cluster = await startedCluster(hold, claim("data", {}), deployment("web", 1, { pod: { volumes } }));
  await cluster.clock.advanceAsync(500);
  expect(await placed(cluster)).toHaveLength(1);
});
