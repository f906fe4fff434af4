import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import type { ControllerRevision, StatefulSet } from "../src/types/apps.ts";
import type { Event } from "../src/types/core.ts";
import type { PersistentVolumeClaim } from "../src/types/volume.ts";
import { startedCluster, statefulSet, TestCluster } from "./support.ts";

const nodes = [{ name: "one" }, { name: "two" }, { name: "three" }];
const setRef = { group: "apps", kind: "StatefulSet", namespace: "default", name: "db" };

async function started(startMs?: (pod: Pod) => number): Promise<TestCluster> {
  const cluster = new TestCluster(nodes);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  for (const { name } of nodes) await cluster.openSession(name);
  cluster.runAgents(startMs === undefined ? {} : { startMs });
  return cluster;
}

/** The pods, each with what it runs: `db-0:old`, or `db-0:old?` where it is not ready. */
async function pods(cluster: TestCluster): Promise<string> {
  return (await cluster.list<Pod>("Pod"))
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map((pod) => `${pod.metadata.name}:${pod.spec.containers[0]?.command?.[0]}${isPodReady(pod) ? "" : "?"}`)
    .toSorted()
    .join(" ");
}

/** Every state that the pods had until one of them was `last`, without repetitions. */
async function statesUntil(cluster: TestCluster, last: string): Promise<readonly string[]> {
  const states: string[] = [];
  await cluster.until(async () => {
    const state = await pods(cluster);
    if (states.at(-1) !== state) states.push(state);
    return state === last;
  });
  return states;
}

async function claims(cluster: TestCluster): Promise<readonly string[]> {
  return (await cluster.list<PersistentVolumeClaim>("PersistentVolumeClaim")).map(({ metadata }) => metadata.name);
}

const template = (command: string): Pick<StatefulSet["spec"], "template"> => ({
  template: statefulSet(1, { command }).spec.template,
});

const volumeClaimTemplates = [
  { metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } },
];

describe("an ordered set", () => {
  test("starts one pod after the other, and ends the last one first", async () => {
    await using cluster = await started();
    await cluster.apply(statefulSet(3));
    expect(await statesUntil(cluster, "db-0:db db-1:db db-2:db")).toEqual([
      "",
      "db-0:db?",
      "db-0:db db-1:db?",
      "db-0:db db-1:db db-2:db?",
      "db-0:db db-1:db db-2:db",
    ]);
    await cluster.apply(statefulSet(1));
    expect(await statesUntil(cluster, "db-0:db")).toEqual(["db-0:db db-1:db db-2:db", "db-0:db db-1:db", "db-0:db"]);
    expect(cluster.errors).toEqual([]);
  });

  test("is updated from the last pod to the first, one after the other", async () => {
    await using cluster = await started();
    await cluster.apply(statefulSet(2, { command: "old" }));
    await statesUntil(cluster, "db-0:old db-1:old");
    await cluster.apply(statefulSet(2, { command: "new" }));
    const states = await statesUntil(cluster, "db-0:new db-1:new");
    expect(states.filter((state) => !state.includes("?"))).toEqual([
      "db-0:old db-1:old",
      "db-0:old",
      "db-1:new",
      "db-0:new db-1:new",
    ]);
    await cluster.clock.advanceAsync(50);
    const { status } = (await cluster.get<StatefulSet>(setRef)) as StatefulSet;
    expect(status).toMatchObject({ currentReplicas: 2, updatedReplicas: 2, availableReplicas: 2 });
    expect(status?.currentRevision).toBe(status?.updateRevision);
    const marks = (await cluster.list<Pod>("Pod")).map(({ metadata }) => metadata.labels?.["controller-revision-hash"]);
    expect(new Set(marks)).toEqual(new Set([status?.updateRevision]));
  });

  test("with an unready pod recovers after its template is corrected", async () => {
    const isBroken = ({ spec }: Pod): boolean => spec.containers[0]?.command?.[0] === "broken";
    await using cluster = await started((pod) => (isBroken(pod) ? Number.POSITIVE_INFINITY : 50));
    await cluster.apply(statefulSet(3, { command: "broken" }));
    await cluster.clock.advanceAsync(1_000);
    expect(await pods(cluster)).toBe("db-0:broken?");
    await cluster.apply(statefulSet(3, { command: "right" }));
    await statesUntil(cluster, "db-0:right db-1:right db-2:right");
  });

  test("keeps and recreates pods below the partition at the old revision", async () => {
    await using cluster = await started();
    const ordinals = { start: 5 };
    const updateStrategy = { type: "RollingUpdate" as const, rollingUpdate: { partition: 2 } };
    await cluster.apply(statefulSet(3, { command: "old", ordinals, updateStrategy }));
    await statesUntil(cluster, "db-5:old db-6:old db-7:old");
    await cluster.apply(statefulSet(3, { command: "new", ordinals, updateStrategy }));
    await statesUntil(cluster, "db-5:old db-6:old db-7:new");
    const first = (await cluster.get<Pod>({ kind: "Pod", namespace: "default", name: "db-5" })) as Pod;
    await cluster.change<Pod>(refOf(first), () => undefined);
    await cluster.endClaim(first.metadata.uid ?? "");
    await cluster.clock.advanceAsync(1_000);
    expect(await pods(cluster)).toBe("db-5:old db-6:old db-7:new");
    await cluster.apply(statefulSet(3, { command: "new", ordinals }));
    await statesUntil(cluster, "db-5:new db-6:new db-7:new");
    expect((await cluster.list<ControllerRevision>("ControllerRevision")).length).toBe(2);
  });
});

describe("a parallel set", () => {
  test("starts and ends all pods at once", async () => {
    await using cluster = await started();
    await cluster.apply(statefulSet(3, { podManagementPolicy: "Parallel" }));
    expect(await statesUntil(cluster, "db-0:db db-1:db db-2:db")).toEqual([
      "",
      "db-0:db? db-1:db? db-2:db?",
      "db-0:db db-1:db db-2:db",
    ]);
    await cluster.apply(statefulSet(0, { podManagementPolicy: "Parallel" }));
    expect((await statesUntil(cluster, "")).length).toBe(2);
  });

  test("updates up to maxUnavailable pods at once", async () => {
    await using cluster = await started();
    const spec = {
      podManagementPolicy: "Parallel" as const,
      updateStrategy: { type: "RollingUpdate" as const, rollingUpdate: { maxUnavailable: 2 } },
    };
    await cluster.apply(statefulSet(4, { ...spec, command: "old" }));
    await statesUntil(cluster, "db-0:old db-1:old db-2:old db-3:old");
    await cluster.apply(statefulSet(4, { ...spec, command: "new" }));
    const states = await statesUntil(cluster, "db-0:new db-1:new db-2:new db-3:new");
    const serving = states.map((state) => state.split(" ").filter((pod) => pod !== "" && !pod.endsWith("?")).length);
    expect(Math.min(...serving)).toBe(2);
  });

  test("is left alone by updates with the strategy OnDelete", async () => {
    await using cluster = await started();
    const updateStrategy = { type: "OnDelete" as const };
    await cluster.apply(statefulSet(2, { updateStrategy, command: "old", podManagementPolicy: "Parallel" }));
    await statesUntil(cluster, "db-0:old db-1:old");
    await cluster.apply(statefulSet(2, { updateStrategy, command: "new", podManagementPolicy: "Parallel" }));
    await cluster.clock.advanceAsync(1_000);
    expect(await pods(cluster)).toBe("db-0:old db-1:old");
  });
});

describe("volumes", () => {
  test("each pod has its own, and returns to the node that has it", async () => {
    await using cluster = await started();
    await cluster.apply(statefulSet(2, { volumeClaimTemplates }));
    await statesUntil(cluster, "db-0:db db-1:db");
    expect(await claims(cluster)).toEqual(["data-db-0", "data-db-1"]);
    const podRef = { kind: "Pod", namespace: "default", name: "db-0" };
    const before = (await cluster.get<Pod>(podRef)) as Pod;
    const home = before.spec.nodeName ?? "";
    cluster.nodes.set(home, { isAlive: false });
    await cluster.endSession(home);
    await cluster.clock.advanceAsync(1_000);
    const waiting = (await cluster.get<Pod>(podRef)) as Pod;
    const remedy = `If its machine is gone for good, run: revoada node remove ${home} --gone`;
    const message = `node ${home} does not answer; it has the data of persistentvolumeclaim "data-db-0". ${remedy}`;
    expect(waiting.metadata.uid).toBe(before.metadata.uid);
    expect(waiting.status?.conditions).toContainEqual(expect.objectContaining({ status: "False", message }));
    await cluster.objects.write({ writes: [{ type: "delete", ref: podRef }] });
    await cluster.clock.advanceAsync(1_000);
    expect((await cluster.list<Event>("Event")).map((event) => event.message)).toContain(
      `waiting for node ${home}, which has the data of persistentvolumeclaim "data-db-0". ${remedy}`,
    );
    await cluster.openSession(home);
    cluster.nodes.set(home, { isAlive: true });
    await statesUntil(cluster, "db-0:db db-1:db");
    expect((await cluster.get<Pod>(podRef))?.spec.nodeName).toBe(home);
    expect(cluster.errors).toEqual([]);
  });

  test.each([
    ["Retain", "Retain", ["data-db-0", "data-db-1"], ["data-db-0", "data-db-1"]],
    ["Retain", "Delete", ["data-db-0"], ["data-db-0"]],
    ["Delete", "Retain", ["data-db-0", "data-db-1"], []],
    ["Delete", "Delete", ["data-db-0"], []],
  ] as const)("whenDeleted: %s, whenScaled: %s", async (whenDeleted, whenScaled, afterScaling, afterDeletion) => {
    await using cluster = await started();
    const persistentVolumeClaimRetentionPolicy = { whenDeleted, whenScaled };
    const set = (replicas: number): StatefulSet =>
      statefulSet(replicas, { volumeClaimTemplates, persistentVolumeClaimRetentionPolicy });
    await cluster.apply(set(2));
    await statesUntil(cluster, "db-0:db db-1:db");
    await cluster.apply(set(1));
    await cluster.clock.advanceAsync(1_000);
    expect(await claims(cluster)).toEqual(afterScaling);
    await cluster.change(setRef, () => undefined);
    await cluster.clock.advanceAsync(1_000);
    expect(await claims(cluster)).toEqual(afterDeletion);
    expect(cluster.errors).toEqual([]);
  });

  test("a policy that is set later spares what was kept before", async () => {
    await using cluster = await started();
    await cluster.apply(statefulSet(2, { volumeClaimTemplates }));
    await statesUntil(cluster, "db-0:db db-1:db");
    await cluster.apply(statefulSet(1, { volumeClaimTemplates }));
    await cluster.clock.advanceAsync(1_000);
    const persistentVolumeClaimRetentionPolicy = { whenDeleted: "Retain", whenScaled: "Delete" } as const;
    await cluster.apply(statefulSet(1, { volumeClaimTemplates, persistentVolumeClaimRetentionPolicy }));
    await cluster.clock.advanceAsync(1_000);
    expect(await claims(cluster)).toEqual(["data-db-0", "data-db-1"]);
  });

  test("a claim that is deleted stays until its pod has gone, and the next pod gets a new one", async () => {
    await using cluster = await started();
    await cluster.apply(statefulSet(1, { volumeClaimTemplates }));
    await statesUntil(cluster, "db-0:db");
    const [claim] = (await cluster.list<PersistentVolumeClaim>("PersistentVolumeClaim")) as [PersistentVolumeClaim];
    const deletion = { deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 0 };
    await cluster.change<PersistentVolumeClaim>(refOf(claim), (now) => ({
      ...now,
      metadata: { ...now.metadata, ...deletion },
    }));
    await cluster.clock.advanceAsync(1_000);
    expect(await claims(cluster)).toEqual(["data-db-0"]);
    await cluster.apply(statefulSet(1, { volumeClaimTemplates, ...template("new") }));
    await statesUntil(cluster, "db-0:new");
    const [next] = (await cluster.list<PersistentVolumeClaim>("PersistentVolumeClaim")) as [PersistentVolumeClaim];
    expect(next.metadata.uid).not.toBe(claim.metadata.uid);
    expect(next.metadata.deletionTimestamp).toBeUndefined();
  });
});

test.each([
  [
    {
      kind: "ResourceQuota",
      spec: { hard: { "requests.storage": "2Gi" } },
      status: { used: { "requests.storage": "0" } },
    },
    2,
  ],
  [{ kind: "LimitRange", spec: { limits: [{ type: "PersistentVolumeClaim", max: { storage: "1Mi" } }] } }, 0],
])("a $kind holds back claims and their pods until it is deleted", async (fields, allowed) => {
  const limit = { apiVersion: "v1", metadata: { name: "limit", namespace: "default" }, ...fields };
  await using cluster = await startedCluster(
    limit,
    statefulSet(3, { podManagementPolicy: "Parallel", volumeClaimTemplates }),
  );
  expect(await cluster.list("PersistentVolumeClaim")).toHaveLength(allowed);
  expect(await cluster.list("Pod")).toHaveLength(allowed);
  await cluster.change(refOf(limit), () => undefined);
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("Pod")).toHaveLength(3);
});

test("a set waits for a pod of the same name that it does not own", async () => {
  const set = statefulSet(1);
  const other = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "db-0", namespace: "default", uid: "other" },
    spec: set.spec.template.spec,
  };
  await using cluster = await startedCluster(other, set);
  expect(await cluster.list("Pod")).toMatchObject([{ metadata: { uid: "other" } }]);
  await cluster.change(refOf(other), () => undefined);
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("Pod")).toMatchObject([{ metadata: { ownerReferences: [{ name: "db" }] } }]);
});
