import { PodRuntimeError } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { nodeProblemKeys } from "../src/contract/node-problems.ts";
import type { Job } from "../src/types/batch.ts";
import { deployment, statefulSet } from "./support.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const job: Job = {
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "sum", namespace: "default" },
  spec: {
    backoffLimit: 0,
    template: { spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["sum"] }] } },
  },
};

/** Two machines that announce their faults each second. The first pod goes to `one`. */
async function setUp() {
  const cluster = new VirtualMachines([{ name: "one" }, { name: "two" }]);
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) {
      for (const [name, { startFault = "" }] of cluster.machines)
        cluster.nodes.set(name, { facts: { [nodeProblemKeys.notReady]: startFault } });
      await cluster.clock.advanceAsync(1_000);
    }
  };
  await cluster.takeDuty();
  await pass(2);
  const places = () => cluster.runs.filter(({ toMs }) => toMs === undefined).map(({ node }) => node);
  /** Waits, because the removal of a pod's directory takes real time. */
  const runsOn = (node: string) =>
    vi.waitFor(
      async () => {
        await pass(5);
        expect(places()).toEqual([node]);
      },
      { timeout: 10_000, interval: 1 },
    );
  return Object.assign(cluster, { pass, places, runsOn, one: cluster.machine("one"), two: cluster.machine("two") });
}

test.each([deployment("web", 1), statefulSet(1), job])(
  "a $kind leaves a machine that starts nothing",
  async (object) => {
    await using cluster = await setUp();
    cluster.one.runtime.fault = "cannot fork";
    await cluster.apply(object);
    await cluster.runsOn("two");
    expect(cluster.one.startFault).toBe("cannot fork");
  },
);

test("a singleton leaves a machine whose runtime can neither prepare nor remove it", async () => {
  await using cluster = await setUp();
  for (const method of ["prepare", "remove", "checkStart"] as const)
    vi.spyOn(cluster.one.runtime, method).mockRejectedValue(new PodRuntimeError("RUNTIME_UNAVAILABLE", "down"));
  await cluster.apply(statefulSet(1));
  await cluster.runsOn("two");
  expect(cluster.one.startFault).toBe("down");
});

test("a pod leaves a machine on which starts hang", async () => {
  await using cluster = await setUp();
  for (const method of ["prepare", "checkStart"] as const)
    vi.spyOn(cluster.one.runtime, method).mockReturnValue(new Promise<never>(() => undefined));
  await cluster.apply(deployment("web", 1));
  await cluster.runsOn("two");
  expect(cluster.one.startFault).toBe("no answer in 60 s");
});

test("a running pod stays on a broken machine until it has to start again", async () => {
  await using cluster = await setUp();
  await cluster.apply(deployment("web", 1));
  await cluster.runsOn("one");
  const [running] = await cluster.list<Pod>("Pod");
  cluster.one.runtime.fault = "cannot fork";
  await cluster.apply(deployment("pinned", 1, { pod: { nodeName: "one" } }));
  await cluster.pass(30);
  expect([cluster.one.startFault, cluster.places()]).toEqual(["cannot fork", ["one"]]);
  cluster.one.runtime.finish(running!.metadata.uid!, "main");
  await cluster.runsOn("two");
});

test("while all machines are broken a pod waits, and it goes to the first that works again", async () => {
  await using cluster = await setUp();
  for (const { runtime } of cluster.machines.values()) runtime.fault = "cannot fork";
  await cluster.apply(deployment("web", 1));
  await cluster.pass(60);
  expect(await cluster.list<Pod>("Pod")).toMatchObject([{ spec: { nodeName: "two" } }]);
  cluster.one.runtime.fault = undefined;
  await cluster.runsOn("one");
});

test("many bad replicas take no machine out, even if their error reads like a machine's", async () => {
  await using cluster = await setUp();
  await cluster.apply(deployment("bad", 12, { command: "unstartable" }));
  await cluster.pass(45);
  expect([cluster.one.startFault, cluster.two.startFault]).toEqual([undefined, undefined]);
  const pods = await cluster.list<Pod>("Pod");
  const reasons = pods.map(({ status }) => status?.containerStatuses?.[0]?.lastState?.terminated?.reason);
  expect(reasons).toEqual(Array.from({ length: 12 }, () => "StartError"));
});
