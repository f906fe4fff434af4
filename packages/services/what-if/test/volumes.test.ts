import {
  asStandbyVolume,
  parseStandbySettings,
  type PersistentVolume,
  refOf,
  standbyKind,
  standbyProvisioner,
  type VolumeAttachment,
} from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { assess, reportOf } from "../src/risks/report.ts";
import type { SnapshotSource } from "../src/snapshot.ts";
import { app, downIn, TestCluster } from "./cluster.ts";

const db = app("db", {
  kind: "StatefulSet",
  pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] },
});
const metadata = { name: "data", namespace: "default", uid: "claim-uid" };
const accessModes = ["ReadWriteOnce"];
const claim = (spec: object = {}) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata,
  spec: { accessModes, resources: { requests: { storage: "1Gi" } }, ...spec },
});
const bothDown = (reason: string) => [`volume/default/data ${reason}`, `program/statefulset/default/db ${reason}`];

function volumeWith(source: object): PersistentVolume {
  const spec = { accessModes, capacity: { storage: "1Gi" }, storageClassName: "own", claimRef: metadata, ...source };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "pv", uid: "volume-uid" },
    spec,
  };
}

/** The database has mounted the volume on node a. */
async function mounted(...objects: readonly object[]): Promise<TestCluster> {
  const cluster = await TestCluster.of();
  await cluster.apply(...objects, claim({ volumeName: "pv", storageClassName: "own" }), db);
  const waiting = (await cluster.list<VolumeAttachment>("VolumeAttachment", "storage.k8s.io")).filter(
    ({ status }) => !status?.attached,
  );
  await cluster.apply(
    ...waiting.map((one) => ({
      ...one,
      metadata: { ...one.metadata, finalizers: ["attacher"] },
      status: { attached: true },
    })),
  );
  await cluster.changeNode("a", (node) => ({
    ...node,
    status: { ...node.status, volumesInUse: node.status?.volumesAttached?.map(({ name }) => name) },
  }));
  return cluster;
}

function onDriver(fencing: string, ...others: readonly object[]): Promise<TestCluster> {
  const apiVersion = "storage.k8s.io/v1";
  return mounted(
    {
      apiVersion,
      kind: "CSIDriver",
      metadata: { name: "san", annotations: { "revoada.dev/fencing": fencing } },
      spec: {},
    },
    ...["a", "b", "c"].map((name) => ({
      apiVersion,
      kind: "CSINode",
      metadata: { name },
      spec: { drivers: [{ name: "san", nodeID: name }] },
    })),
    volumeWith({ csi: { driver: "san", volumeHandle: "1" } }),
    ...others,
  );
}

const snapshot = "1-1-0a0a0a0a";

/** By default, node c has the copy. */
function onStandby(maxLoss: string, standbys = [{ node: "c", snapshot }], copies = "1"): Promise<TestCluster> {
  const id = "0123456789abcdef";
  const parameters = { interval: "10s", maxLoss, copies };
  const volume = volumeWith({ flexVolume: { driver: standbyProvisioner, options: { id, ...parameters } } });
  const spec = {
    ...{
      id,
      claim: { namespace: "default", name: "data" },
      sizeBytes: 2 ** 30,
      settings: parseStandbySettings(parameters),
    },
    ...{ primary: "a", term: 1, since: 1, standbys, forks: [], retired: [], problems: [] },
    ...{ isStopping: false, isSearching: false, isLossAccepted: false, isDeleted: false },
  };
  return mounted(asStandbyVolume(volume, { id, primary: "a", nodes: ["a", ...standbys.map(({ node }) => node)] }), {
    apiVersion: `${standbyKind.group}/v1`,
    kind: standbyKind.kind,
    metadata: { name: id },
    spec,
  });
}

function copyOfAge(ageMs: number, standbys = [{ node: "c", snapshot }]): Partial<SnapshotSource> {
  const idle = { hasPool: true, isInUse: false, isWanted: false, isStopping: false, isCaughtUp: false, setAside: [] };
  return {
    standbyReports: async () =>
      new Map(
        standbys.map((one) => [
          one.node,
          { ...idle, term: 1, snapshots: [one.snapshot], copy: { since: 1, snapshot: one.snapshot }, ageMs },
        ]),
      ),
  };
}

test("a local volume stays down, and is the cause of its program's outage", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(claim(), db);
  expect((await cluster.lose("a")).outages).toMatchObject([
    { reason: "local-volume", remedy: expect.stringContaining("revoada volume convert default/data") },
    { kind: "program", causedBy: "volume/default/data" },
  ]);
  expect((await cluster.lose("b")).survives).toBe(true);
});

test("the remedy for a local volume names a standby class that exists, or says to create one", async () => {
  const cluster = await TestCluster.of();
  const remedy = async () => (await cluster.lose("a")).outages[0]?.remedy;
  const standbyClass = (name: string, parameters: object) => ({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: standbyProvisioner,
    parameters,
  });
  await cluster.apply(claim(), db);
  expect(await remedy()).toMatch(/^create the StorageClass/);
  await cluster.put(standbyClass("manual", {}), standbyClass("safe", { maxLoss: "1m" }));
  expect(await remedy()).toBe("revoada volume convert default/data --class safe");
});

test("a CSI volume moves only if a detach fences the lost node", async () => {
  expect(await (await onDriver("detach")).lose("a")).toMatchObject({
    outages: [],
    volumes: [{ type: "shared", outcome: "moves", lostWritesMs: 0 }],
  });
  expect(downIn(await (await onDriver("none")).lose("a"))).toEqual(bothDown("shared-volume"));
});

test("a CSI volume does not move if its attacher stays down", async () => {
  const cluster = await onDriver(
    "detach",
    app("driver", { pod: { nodeName: "a" }, container: { name: "csi-attacher" } }),
  );
  expect((await cluster.lose("a")).programs.map(({ outcome }) => outcome)).toEqual(["down", "down"]);
});

test("a fresh standby takes over with its pod, a stale one needs consent, and a silent one is no copy", async () => {
  const cluster = await onStandby("1m");
  expect(await cluster.lose("a", copyOfAge(3_000))).toMatchObject({
    outages: [],
    programs: [{ to: "c" }],
    volumes: [{ to: "c", lostWritesMs: 20_300 }],
  });
  // Within maxLoss now, but not once the session has ended.
  expect(downIn(await cluster.lose("a", copyOfAge(55_000)))).toEqual(bothDown("needs-consent"));
  expect(downIn(await cluster.lose("a"))).toEqual(bothDown("no-copy"));
});

test("a standby volume without copies stays down like a local one", async () => {
  expect(downIn(await (await onStandby("0s", [], "0")).lose("a"))).toEqual(bothDown("local-volume"));
});

test("a copy that is within maxLoss only if the failover is punctual needs consent", async () => {
  const cluster = await onStandby("1m");
  expect(downIn(await cluster.lose("a", copyOfAge(49_000)))).toEqual(bothDown("needs-consent"));
});

test.each(["b", "c"])("a pod comes back if the standby on %s is one copy behind the other", async (behind) => {
  const standbys = ["b", "c"].map((node) => ({ node, snapshot: node === behind ? snapshot : "1-2-0b0b0b0b" }));
  const cluster = await onStandby("1m", standbys);
  const { outages, programs, volumes } = await cluster.lose("a", copyOfAge(3_000, standbys));
  expect(outages).toEqual([]);
  expect(volumes).toMatchObject([{ to: programs[0]?.to, lostWritesMs: 20_300 }]);
});

test("a class without maxLoss needs consent", async () => {
  const { outages } = await (await onStandby("0s")).lose("a", copyOfAge(0));
  expect(outages).toMatchObject([
    { reason: "needs-consent", cause: expect.stringMatching(/up to \d+ s of writes.*no maxLoss/), isIntended: true },
    { kind: "program", causedBy: "volume/default/data" },
  ]);
});

test("the wait of a volume without maxLoss is listed as an accepted risk, and that for an old copy is open", async () => {
  const riskOf = async (maxLoss: string) => {
    const prediction = await (await onStandby(maxLoss)).lose("a", copyOfAge(90_000));
    return reportOf(assess([prediction]), new Map());
  };
  expect(await riskOf("0s")).toMatchObject({
    state: "survives",
    risks: [{ id: "volume/default/data", isAccepted: true }],
  });
  expect(await riskOf("1m")).toMatchObject({ state: "at-risk", risks: [{ isAccepted: false }] });
});

test("a program that consent would not bring back has an outage of its own", async () => {
  const cluster = await onStandby("0s");
  for (const name of ["b", "c"])
    await cluster.changeNode(name, (node) => ({ ...node, spec: { ...node.spec, unschedulable: true } }));
  expect(downIn(await cluster.lose("a", copyOfAge(0)))).toContain("program/statefulset/default/db unschedulable");
});

test("a pod fails with the machine that serves its NFS volume, wherever it runs", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("web", { pod: { volumes: [{ name: "files", nfs: { server: "192.0.2.2", path: "/" } }] } }));
  expect(downIn(await cluster.lose("b"))).toEqual(["program/deployment/default/web shared-volume"]);
  expect(downIn(await cluster.lose("a"))).toEqual([]);
});

test("a standby volume that no pod uses now is judged as if one asked for it", async () => {
  const downWith = async (maxLoss: string, facts: Partial<SnapshotSource>) => {
    const cluster = await onStandby(maxLoss);
    const unused = [db, ...(await cluster.list("Pod"))];
    await cluster.objects.write({ writes: unused.map((one) => ({ type: "delete", ref: refOf(one) })) });
    return downIn(await cluster.lose("a", facts));
  };
  expect(await downWith("1m", copyOfAge(5_000))).toEqual([]);
  expect(await downWith("1m", {})).toEqual(["volume/default/data no-copy"]);
  expect(await downWith("1m", copyOfAge(90_000))).toEqual(["volume/default/data needs-consent"]);
  expect(await downWith("0s", copyOfAge(5_000))).toEqual(["volume/default/data needs-consent"]);
});

test("a CronJob follows the standby volume that it shares with a program", async () => {
  const cluster = await onStandby("1m");
  const { template } = db.spec;
  const job = { template: { spec: { ...template.spec, restartPolicy: "Never" } } };
  const spec = { schedule: "0 3 1 6 *", jobTemplate: { spec: job } };
  await cluster.put({
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name: "dump", namespace: "default" },
    spec,
  });
  expect(downIn(await cluster.lose("a", copyOfAge(1_000)))).toEqual([]);
  expect(downIn(await cluster.lose("a"))).toContain("program/cronjob/default/dump no-copy");
});
