import { privateKey } from "@revoada/fabric/objects";
import { sessionKey } from "@revoada/workload/conventions";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { workloadKeys } from "../src/contract/session.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Job } from "../src/types/batch.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, statefulSet } from "./support.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const three = [{ name: "one" }, { name: "two" }, { name: "three" }];
const podRef = { kind: "Pod", namespace: "default", name: "db-0" };
const claimRef = { kind: "PersistentVolumeClaim", namespace: "default", name: "data-db-0" };
const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"] } }];
const tolerating = (tolerationSeconds?: number) => ({
  tolerations: [{ key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds }],
});

function database(more: object = {}, spec: object = {}) {
  const set = statefulSet(1, spec);
  const { template } = set.spec;
  return { ...set, spec: { ...set.spec, template: { ...template, spec: { ...template.spec, ...more } } } };
}

function jobSpec(spec: object, more: object = {}) {
  return {
    template: { spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["sum"] }], ...more } },
    ...spec,
  };
}

function job(spec: object, more: object = {}) {
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "sum", namespace: "default" },
    spec: jobSpec(spec, more),
  };
}

const cronJob = {
  ...job({}),
  kind: "CronJob",
  spec: { schedule: "* * * * *", concurrencyPolicy: "Forbid", jobTemplate: { spec: jobSpec({}) } },
};

/** Starts the object's one program, which ignores SIGTERM. */
async function running(
  object: any,
  options: { nodes?: typeof three; prepare?: (cluster: VirtualMachines) => Promise<void> } = {},
) {
  const { nodes = three, prepare } = options;
  const cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
  cluster.useWitnesses();
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(2_000);
  await prepare?.(cluster);
  await cluster.apply(object);
  await cluster.until(async () => cluster.runs.length === 1, { withinMs: 70_000, stepMs: 250 });
  await cluster.clock.advanceAsync(2_000);
  const first = cluster.runs[0]!;
  const pass = (seconds: number) => cluster.clock.advanceAsync(seconds * 1000);
  /** The seconds until a second run starts. */
  const replaced = async () =>
    (await cluster.until(async () => cluster.runs.length > 1, { withinMs: 400_000, stepMs: 250 })) / 1000;
  return Object.assign(cluster, { first, home: cluster.machine(first.node), pass, replaced });
}

type Running = Awaited<ReturnType<typeof running>>;

function expectUntouched({ runs, first, errors }: Running) {
  expect([runs, errors]).toEqual([[{ ...first, toMs: undefined }], []]);
}

function expectNoOverlap({ runs, first }: Running) {
  expect(first.toMs).toBeLessThanOrEqual(runs[1]!.fromMs);
}

function label(cluster: VirtualMachines, name: string) {
  return cluster.change<Node>({ kind: "Node", name }, (node) => ({
    ...node,
    metadata: { ...node.metadata, labels: { ...node.metadata.labels, disk: "fast" } },
  }));
}

async function readiness(cluster: VirtualMachines) {
  return conditionOf((await cluster.list<Pod>("Pod"))[0]?.status?.conditions, "Ready");
}

const onFastDisk = () => running(database({ nodeSelector: { disk: "fast" } }), { prepare: (one) => label(one, "two") });

describe.each([
  ["the only node", () => running(database(), { nodes: [{ name: "one" }] })],
  ["a local volume", () => running(database({}, { volumeClaimTemplates }))],
  ["the only node with its label", onFastDisk],
  ["the node that its template names", () => running(database({ nodeName: "two" }))],
  ["a node that it tolerates losing", () => running(database(tolerating()))],
  ["a fixed node, without being a singleton", () => running(deployment("web", 1, { pod: { nodeName: "two" } }))],
])("a program on %s", (_name, start) => {
  test.each([
    ["cutOff", "heal"],
    ["killNode", "startNode"],
  ] as const)("outlasts %s for five minutes, and is ready afterwards", async (begin, end) => {
    await using cluster = await start();
    cluster.home[begin]();
    await cluster.pass(300);
    expect(await readiness(cluster)).toMatchObject({ status: "False", reason: "NodeLost" });
    cluster.home[end]();
    await cluster.pass(30);
    expectUntouched(cluster);
    expect((await readiness(cluster))?.status).toBe("True");
  });
});

describe("a singleton that could not move", () => {
  test("is bound to its session again once another node can run it", async () => {
    await using cluster = await onFastDisk();
    await label(cluster, "three");
    await cluster.pass(1);
    expectUntouched(cluster);
    cluster.home.cutOff();
    expect(await cluster.replaced()).toBeLessThan(15);
    expectNoOverlap(cluster);
  });

  test("is not replaced while its node cannot learn that it may move, nor by the removal of that node alone", async () => {
    await using cluster = await onFastDisk();
    cluster.home.cutOff();
    await label(cluster, "three");
    await cluster.pass(60);
    expect((await readiness(cluster))?.message).toMatch(
      /^waiting for node (\S+)\. If .* revoada node remove \1 --gone$/,
    );
    cluster.nodes.remove("two");
    await cluster.pass(60);
    expectUntouched(cluster);
    expect((await readiness(cluster))?.message).toContain("--gone");
    await cluster.change(podRef, () => undefined);
    expect(await cluster.replaced()).toBeLessThan(1);
  });

  test("is stopped before it starts anew elsewhere, if its claim is deleted while its node is cut off", async () => {
    await using cluster = await running(database({}, { volumeClaimTemplates }));
    cluster.home.cutOff();
    for (const ref of [claimRef, podRef]) await cluster.change(ref, () => undefined);
    await cluster.pass(120);
    expectUntouched(cluster);
    cluster.home.heal();
    await cluster.replaced();
    expectNoOverlap(cluster);
  });

  test("waits for its data after its dead node is removed, and starts anew once the claim is deleted", async () => {
    await using cluster = await running(database({}, { volumeClaimTemplates }));
    cluster.home.powerOff();
    await cluster.pass(2);
    cluster.nodes.remove(cluster.first.node);
    await cluster.pass(30);
    expect((await cluster.get<Pod>(podRef))?.status?.conditions?.[0]?.message).toMatch(
      /revoada reset.*restore latest --claim data-db-0 --namespace default/,
    );
    for (const ref of [claimRef, podRef]) await cluster.change(ref, () => undefined);
    expect(await cluster.replaced()).toBeLessThan(3);
  });
});

describe("a machine without its daemon", () => {
  test("keeps its ready pods for the restart period", async () => {
    await using cluster = await running(deployment("web", 1));
    cluster.home.killNode();
    await cluster.pass(29);
    expect((await readiness(cluster))?.status).toBe("True");
    expectUntouched(cluster);
    expect(await cluster.replaced()).toBeLessThan(3);
  });

  test("loses its pods at once if its programs are gone too", async () => {
    await using cluster = await running(deployment("web", 1));
    cluster.home.killNode();
    await cluster.pass(5);
    cluster.home.powerOff();
    expect(await cluster.replaced()).toBeLessThan(1);
  });

  test("loses a movable singleton when its session ends", async () => {
    await using cluster = await running(database());
    cluster.home.killNode();
    expect(await cluster.replaced()).toBeLessThan(11);
    expectNoOverlap(cluster);
  });

  test("keeps its lease through a prompt restart", async () => {
    await using cluster = await running(database());
    const lease = () => cluster.leases.leaseOf(privateKey(workloadKeys, sessionKey(cluster.first.node)));
    const before = lease();
    cluster.home.killNode();
    await cluster.pass(5.5);
    cluster.home.startNode();
    await cluster.pass(30);
    expectUntouched(cluster);
    expect([before, lease()]).toEqual([expect.any(Number), before]);
  });
});

describe("patience", () => {
  test.each([
    ["a Deployment's pod", deployment("web", 1, { pod: tolerating(60) as any }), 60, 66],
    ["a singleton", database(tolerating(60)), 68, 72],
    ["the pod of a plain Job", job({}), 8, 11],
    ["the pod of a Job that must not overlap", job({ podReplacementPolicy: "Failed" }), 38, 42],
  ])("%s is replaced when its time has passed", async (_name, object, least, most) => {
    await using cluster = await running(object);
    cluster.home.cutOff();
    const seconds = await cluster.replaced();
    expect(seconds).toBeGreaterThanOrEqual(least);
    expect(seconds).toBeLessThan(most);
  });

  test("a singleton runs on for as long as it tolerates, and stops before its replacement starts", async () => {
    await using cluster = await running(database(tolerating(60)));
    cluster.home.cutOff();
    await cluster.pass(60);
    expectUntouched(cluster);
    await cluster.replaced();
    expectNoOverlap(cluster);
  });

  test("a Job whose start was not reported yet outlasts a short cut", async () => {
    await using cluster = await running(job({}));
    cluster.home.cutOff();
    await cluster.change<Pod>({ ...podRef, name: cluster.first.pod }, (pod) => ({
      ...pod,
      status: { phase: "Pending" },
    }));
    await cluster.pass(6);
    cluster.home.heal();
    await cluster.pass(30);
    expectUntouched(cluster);
  });

  test("the count starts again after the node has been back", async () => {
    await using cluster = await running(database(tolerating(60)));
    for (let round = 0; round < 3; round += 1) {
      cluster.home.cutOff();
      await cluster.pass(50);
      cluster.home.heal();
      await cluster.pass(8);
    }
    expectUntouched(cluster);
  });

  test("a longer session in the strategy applies to running singletons, and so does a shorter one", async () => {
    await using cluster = await running(database());
    cluster.sessions = { ttlMs: 40_000 };
    await cluster.pass(2);
    cluster.home.cutOff();
    await cluster.pass(20);
    cluster.home.heal();
    await cluster.pass(8);
    cluster.sessions = { ttlMs: 5_000 };
    await cluster.pass(2);
    expectUntouched(cluster);
    cluster.home.cutOff();
    expect(await cluster.replaced()).toBeLessThan(6);
    expectNoOverlap(cluster);
  });
});

describe("a manifest that forbids an overlap", () => {
  test.each([
    ["Recreate", deployment("web", 1, { strategy: { type: "Recreate" } })],
    ["podReplacementPolicy: Failed", job({ podReplacementPolicy: "Failed" })],
    ["Forbid", cronJob],
  ])("%s: the pod of a node that is cut off stops before its replacement starts", async (_name, object) => {
    await using cluster = await running(object);
    cluster.home.cutOff();
    await cluster.replaced();
    await cluster.pass(130);
    expectNoOverlap(cluster);
    expect(cluster.runs).toHaveLength(2);
  });

  test("Recreate: a deleted pod stops before its replacement starts", async () => {
    await using cluster = await running(deployment("web", 1, { strategy: { type: "Recreate" } }));
    await evict(cluster);
    await cluster.replaced();
    expectNoOverlap(cluster);
  });

  test.each([
    ["its machine dies", async (cluster: Running) => cluster.home.powerOff()],
    ["its node is cut off", async (cluster: Running) => cluster.home.cutOff()],
    ["it is deleted", evict],
  ])("backoffLimit 0: the Job fails and does not run again if %s", async (_name, harm) => {
    await using cluster = await running(job({ backoffLimit: 0 }));
    await harm(cluster);
    await cluster.pass(120);
    const { status } = (await cluster.list<Job>("Job"))[0]!;
    expect([cluster.runs.length, status?.failed]).toEqual([1, 1]);
    expect(conditionOf(status?.conditions, "Failed")?.reason).toBe("BackoffLimitExceeded");
  });

  test("a failure policy can ignore the loss of a node", async () => {
    const podFailurePolicy = { rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }] };
    await using cluster = await running(job({ backoffLimit: 0, podFailurePolicy }));
    cluster.home.powerOff();
    await cluster.replaced();
    expect((await cluster.list<Job>("Job"))[0]?.status?.failed).toBeUndefined();
  });

  test("ReadWriteOncePod: the replacement waits for a pod that was deleted by force", async () => {
    const claim = { apiVersion: "v1", kind: claimRef.kind, metadata: { name: "data", namespace: "default" } };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
    await using cluster = await running(deployment("web", 1, { pod: { volumes } }), {
      prepare: async (one) => {
        await one.apply({ ...claim, spec: { accessModes: ["ReadWriteOncePod"] } } as any);
      },
    });
    await cluster.change({ ...podRef, name: cluster.first.pod }, () => undefined);
    await cluster.replaced();
    expectNoOverlap(cluster);
  });
});

async function evict(cluster: Running) {
  const [pod] = await cluster.list<Pod>("Pod");
  await cluster.change<Pod>(refOf(pod!), (now) => afterDeletion(now, cluster.clock.wallMs()));
}

test.each([
  ["cutOff", "heal"],
  ["killNode", "startNode"],
] as const)(
  "a pod that was replaced after %s gets its whole grace period when its node returns",
  async (begin, end) => {
    await using cluster = await running(deployment("web", 1, { pod: { terminationGracePeriodSeconds: 120 } }));
    cluster.home[begin]();
    await cluster.replaced();
    cluster.home[end]();
    await cluster.pass(119);
    expect(cluster.first.toMs).toBeUndefined();
    await cluster.pass(10);
    expect(cluster.first.toMs).toBeDefined();
  },
);

test("after an outage of the whole network, a node that reports late keeps its pods", async () => {
  await using cluster = await running(deployment("web", 1));
  const others = [...cluster.machines.values()].filter((one) => one !== cluster.home);
  for (const machine of cluster.machines.values()) machine.cutOff();
  await cluster.pass(20);
  for (const machine of others) machine.heal();
  await cluster.pass(4);
  cluster.home.heal();
  await cluster.pass(30);
  expectUntouched(cluster);
});

test("after an outage of the whole network, a node that does not return loses its pods", async () => {
  await using cluster = await running(deployment("web", 1));
  for (const machine of cluster.machines.values()) machine.cutOff();
  await cluster.pass(20);
  for (const machine of cluster.machines.values()) if (machine !== cluster.home) machine.heal();
  expect(await cluster.replaced()).toBeLessThan(12);
});
