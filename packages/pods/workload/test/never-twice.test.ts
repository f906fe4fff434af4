import { seededRandom } from "@revoada/fabric/memory";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test, vi } from "vitest";
import { fencingTokenVariable } from "../src/contract/pod-marks.ts";
import { claimRange } from "../src/contract/session.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import type { StatefulSet } from "../src/types/apps.ts";
import type { Event } from "../src/types/core.ts";
import type { VirtualRun } from "./support/virtual-runtime.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const nodes = [{ name: "one" }, { name: "two" }, { name: "three" }];
const podRef = { kind: "Pod", namespace: "default", name: "db-0" };

const database: StatefulSet = {
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  metadata: { name: "db", namespace: "default" },
  spec: {
    replicas: 1,
    serviceName: "db",
    selector: { matchLabels: { app: "db" } },
    template: { metadata: { labels: { app: "db" } }, spec: { containers: [{ name: "main", command: ["db"] }] } },
  },
};

/** Starts the database and resolves with its first run. */
async function start(cluster: VirtualMachines, set: StatefulSet = database): Promise<VirtualRun> {
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(2_000);
  await cluster.apply(set);
  await cluster.until(async () => cluster.running("db-0").length === 1);
  return cluster.running("db-0")[0] as VirtualRun;
}

/** Waits for a run after `before`, and resolves with how long that took. */
async function replacement(cluster: VirtualMachines, before: VirtualRun): Promise<number> {
  return cluster.until(async () => cluster.running("db-0").some((run) => run !== before));
}

describe("a program that must not run twice", () => {
  test("runs elsewhere within 15 s after its machine died", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    cluster.machine(before.node).powerOff();
    expect(await replacement(cluster, before)).toBeLessThan(15_000);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("stops on a partitioned node before it starts elsewhere", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const before = await start(cluster);
    cluster.machine(before.node).cutOff();
    await cluster.clock.advanceAsync(3_500);
    expect(before.toMs).toBeUndefined();
    expect(await replacement(cluster, before)).toBeLessThan(11_500);
    cluster.machine(before.node).heal();
    await cluster.clock.advanceAsync(30_000);
    expect(cluster.running("db-0")).toHaveLength(1);
    // The event could not be written during the partition.
    expect((await cluster.list<Event>("Event")).map(({ reason }) => reason)).toContain("SessionEnded");
    expect(cluster.overlaps()).toEqual([]);
  });

  test("has its whole grace period at a shutdown, and then moves at once", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const before = await start(cluster);
    void cluster.machine(before.node).shutDown();
    await cluster.clock.advanceAsync(29_000);
    expect(before.toMs).toBeUndefined();
    expect(await replacement(cluster, before)).toBeLessThan(3_000);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("keeps its grace period if the quorum goes during a shutdown", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const before = await start(cluster);
    void cluster.machine(before.node).shutDown();
    await cluster.clock.advanceAsync(500);
    cluster.machine(before.node).cutOff();
    await cluster.clock.advanceAsync(29_000);
    expect(before.toMs).toBeUndefined();
    await cluster.clock.advanceAsync(100_000);
    expect(cluster.runs).toHaveLength(2);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("keeps running across a crash and restart of the daemon", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    cluster.machine(before.node).killNode();
    await cluster.clock.advanceAsync(3_000);
    cluster.machine(before.node).startNode();
    await cluster.clock.advanceAsync(60_000);
    expect(cluster.runs).toEqual([before]);
    expect(before.toMs).toBeUndefined();
  });

  test("is stopped by the supervisor if the daemon stays down", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const before = await start(cluster);
    cluster.machine(before.node).killNode();
    expect(await replacement(cluster, before)).toBeLessThan(15_000);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("runs on through a planned restart of two minutes at most", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    await cluster.machine(before.node).stopNode();
    await cluster.clock.advanceAsync(110_000);
    expect(before.toMs).toBeUndefined();
    cluster.machine(before.node).startNode();
    await cluster.clock.advanceAsync(60_000);
    expect(cluster.runs).toEqual([before]);
  });

  test("is covered by a short lease only, once its node is back from a planned restart", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    await cluster.machine(before.node).stopNode();
    expect(cluster.leases.longestTtlMs()).toBe(120_000);
    cluster.machine(before.node).startNode();
    await cluster.clock.advanceAsync(2_000);
    expect(cluster.leases.longestTtlMs()).toBe(10_000);
    expect(before.toMs).toBeUndefined();
  });

  test("moves if a planned restart takes longer", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    await cluster.machine(before.node).stopNode();
    await cluster.clock.advanceAsync(115_000);
    expect(cluster.runs).toEqual([before]);
    expect(await replacement(cluster, before)).toBeLessThan(15_000);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("does not overlap if its node is cut off just as it resumes its session after a planned restart", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    const machine = cluster.machine(before.node);
    await machine.stopNode();
    const txn = cluster.memory.txn.bind(cluster.memory);
    vi.spyOn(cluster.memory, "txn").mockImplementation(async (transaction) => {
      const result = await txn(transaction);
      if (transaction.then.some((write) => "lease" in write)) machine.cutOff();
      return result;
    });
    machine.startNode();
    await replacement(cluster, before);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("starts again after a reboot, once its node has a session", async () => {
    await using cluster = new VirtualMachines(nodes);
    const before = await start(cluster);
    const machine = cluster.machine(before.node);
    machine.powerOff();
    await cluster.clock.advanceAsync(500);
    machine.boot();
    machine.cutOff();
    await cluster.clock.advanceAsync(2_000);
    expect(cluster.running("db-0")).toEqual([]);
    machine.heal();
    await replacement(cluster, before);
    await cluster.clock.advanceAsync(30_000);
    expect(cluster.overlaps()).toEqual([]);
    expect(cluster.running("db-0")).toHaveLength(1);
  });

  test("that was deleted by force ends before the next one begins, and the next has a higher fencing token", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const before = await start(cluster);
    await cluster.objects.write({ writes: [{ type: "delete", ref: podRef }] });
    await replacement(cluster, before);
    expect(cluster.overlaps()).toEqual([]);
    const [first, second] = cluster.runs.map(({ environment }) => Number(environment[fencingTokenVariable]));
    expect(second).toBeGreaterThan(first as number);
    const pod = await cluster.get<Pod>(podRef);
    await cluster.until(async () => (await cluster.get<Pod>(podRef))?.metadata.annotations !== undefined);
    expect(pod?.spec.nodeName).toBeDefined();
  });

  test("does not run twice while its node's event loop hangs", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const before = await start(cluster);
    cluster.machine(before.node).stallNode(12_000);
    await cluster.clock.advanceAsync(60_000);
    expect(before.toMs).toBeDefined();
    expect(cluster.running("db-0")).toHaveLength(1);
    expect(cluster.overlaps()).toEqual([]);
  });
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])("nothing runs twice whatever happens to its machines, seed %i", async (seed) => {
  const random = seededRandom(seed);
  const below = (limit: number): number => Math.floor(random.float() * limit);
  await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => random.float() < 0.5 });
  await start(cluster);
  for (let round = 0; round < 12; round += 1) {
    const machine = cluster.machine((nodes[below(nodes.length)] as { readonly name: string }).name);
    const faults: readonly [() => void | Promise<void>, () => void][] = [
      [() => machine.powerOff(), () => machine.boot()],
      [() => machine.killNode(), () => machine.startNode()],
      [() => machine.stopNode(), () => machine.startNode()],
      [() => machine.cutOff(), () => machine.heal()],
      [() => machine.stallNode(below(15_000)), () => undefined],
    ];
    const [begin, end] = faults[below(faults.length)] as (typeof faults)[number];
    await cluster.clock.run(Promise.resolve(begin()));
    await cluster.clock.advanceAsync(below(20_000));
    end();
    await cluster.clock.advanceAsync(below(5_000));
    expect(cluster.overlaps()).toEqual([]);
  }
  await cluster.until(async () => cluster.running("db-0").length === 1, { withinMs: 180_000 });
});

describe("a paused program", () => {
  const containers = [{ name: "main", command: ["db"], lifecycle: { preStop: { sleep: { seconds: 5 } } } }];
  const template = { ...database.spec.template, spec: { containers } };

  /** Cuts its machine off until just before the session ends. */
  async function pause(cluster: VirtualMachines) {
    const run = await start(cluster, { ...database, spec: { ...database.spec, template } });
    const machine = cluster.machine(run.node);
    const status = async () => (await machine.runtime.pods())[0]?.runs[0];
    machine.runtime.isPausing = true;
    await cluster.clock.advanceAsync(2_000);
    machine.cutOff();
    await cluster.until(async () => (await status())?.isPaused === true);
    return { run, machine };
  }

  test("that is deleted meanwhile is resumed, and gets its grace period", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const { run, machine } = await pause(cluster);
    await cluster.change<Pod>(podRef, (pod) => afterDeletion(pod, cluster.clock.wallMs()));
    machine.heal();
    await cluster.clock.advanceAsync(25_000);
    expect(run.toMs).toBeUndefined();
    await replacement(cluster, run);
    expect(cluster.overlaps()).toEqual([]);
  });

  test("is killed at a shutdown, which waits for none of its hooks", async () => {
    await using cluster = new VirtualMachines(nodes, { ignoresTerm: () => true });
    const { run, machine } = await pause(cluster);
    void machine.shutDown();
    await cluster.clock.advanceAsync(10);
    expect(run.toMs).toBeDefined();
  });

  test("is killed if its claim was written anew, as after a restore", async () => {
    await using cluster = new VirtualMachines(nodes);
    const { run, machine } = await pause(cluster);
    for (const { key, value } of (await cluster.keys.range(claimRange)).entries)
      await cluster.keys.txn({ compare: [], then: [{ type: "put", key, value }], else: [] });
    machine.heal();
    await replacement(cluster, run);
    await cluster.clock.advanceAsync(5_000);
    expect((await cluster.list<Event>("Event")).map(({ reason }) => reason)).toContain("NotResumed");
    expect(cluster.overlaps()).toEqual([]);
  });
});
