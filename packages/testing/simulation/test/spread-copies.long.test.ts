import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { jsonObjectCodec, seededRandom } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import type { VolumeRecord } from "@revoada/standby/internal/testing";
import { refOf, standbyProvisioner, valueOf } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test } from "vitest";
import { Storage } from "../src/standby/storage.ts";
import { programManifests } from "../src/what-if/manifests.ts";
import { noWorkloadTotals } from "../src/workloads/totals.ts";
import { WorkloadWorld } from "../src/workloads/world.ts";

const names = ["a", "b", "c"];

/** Apps without requests, started side by side on three machines. Only the first is there yet if it `startsAlone`. */
async function start({ apps = 12, copies = 1, startsAlone = false, volumeBindingMode = "WaitForFirstConsumer" }) {
  const directory = mkdtempSync(join(tmpdir(), "revoada-spread-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const machines = names.map((name) => ({ name, zone: "a", isMaster: name === "a" || !startsAlone, memoryGiB: 8 }));
  const totals = noWorkloadTotals();
  const world = new WorkloadWorld({ random: seededRandom(1), totals, directory, machines, startsAlone });
  world.isCalm = true;
  const storage = new Storage(world);
  world.startVolumes = (parts) => storage.start(parts);
  const records = new Map<string, VolumeRecord>();
  const seen = { added: 0, mostSurplus: 0 };
  storage.onRecord = (record) => {
    const known = records.get(record.id)?.standbys.map(({ node }) => node) ?? [];
    seen.added += record.standbys.filter(({ node }) => !known.includes(node)).length;
    records.set(record.id, record);
    const surplus = [...records.values()].filter(({ standbys }) => standbys.length > copies);
    seen.mostSurplus = Math.max(seen.mostSurplus, surplus.length);
  };
  await world.boot();
  await world.pass(2_000);
  const storageClass = {
    ...{ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "standby" } },
    ...{ provisioner: standbyProvisioner, volumeBindingMode, parameters: { copies: String(copies), maxLoss: "1m" } },
  };
  const programs = Array.from({ length: apps }, (_, index) =>
    programManifests(
      { name: `app${index}`, trait: "standbyVolume", kind: "Deployment", replicas: 1, claims: ["standby"] },
      { command: ["app"] },
    ),
  );
  const objects = objectCatalog(world.operator.catalog, jsonObjectCodec());
  for (const manifests of [[storageClass], programs.flat()]) {
    const writes = manifests.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) }) as const);
    await world.do(() => objects.write({ writes }));
  }
  await world.pass(15_000);
  /** For example `{ ab: 2 }`: two volumes of a have a copy on b. */
  const pairs = () => {
    const all = [...records.values()].flatMap(({ primary, standbys }) =>
      standbys.flatMap(({ node, snapshot }) => (snapshot === undefined ? [] : primary + node)),
    );
    return Object.fromEntries(Array.from(Map.groupBy(all, String), ([pair, { length }]) => [pair, length]));
  };
  return { world, seen, pairs, running: () => names.map((name) => world.monitor.pods([name]).length) };
}

test.for(["WaitForFirstConsumer", "Immediate"])(
  "twelve apps that start side by side get even primaries and copies at once (%s)",
  async (volumeBindingMode) => {
    const { seen, pairs } = await start({ volumeBindingMode });
    expect(pairs()).toEqual({ ab: 2, ac: 2, ba: 2, bc: 2, ca: 2, cb: 2 });
    expect(seen.added).toBe(12);
  },
);

test("copies move one at a time to a machine that joins later, restart nothing, and then stay", async () => {
  const { world, seen, pairs } = await start({ startsAlone: true });
  world.expectNoRestarts();
  world.join();
  await world.pass(20_000);
  expect(pairs()).toEqual({ ab: 12 });
  world.join();
  await world.pass(100_000);
  expect(pairs()).toEqual({ ab: 6, ac: 6 });
  await world.pass(120_000);
  expect(seen).toEqual({ added: 18, mostSurplus: 1 });
});

test("a machine that the primary cannot reach is tried ever more seldom, and gets copies once it can", async () => {
  const { world, seen, pairs } = await start({ apps: 2, startsAlone: true });
  const { network } = world;
  world.join();
  await world.pass(20_000);
  world.join();
  await world.pass(5_000);
  const heal = network.cutPath("c", "a");
  await world.pass(300_000);
  expect(pairs()).toEqual({ ab: 2 });
  expect(seen.added).toBeLessThanOrEqual(5);
  heal();
  await world.pass(300_000);
  expect(pairs()).toEqual({ ab: 1, ac: 1 });
});

test.for([1, 2])("the apps of a lost machine go to both others, with %i copies", async (copies) => {
  const { world, running } = await start({ copies });
  await world.pass(15_000);
  world.machine("c").powerOff();
  await world.pass(40_000);
  expect(running()).toEqual([6, 6, 0]);
});

test.for([
  ["is cut from its primary", ({ network }: WorkloadWorld) => [network.cutPath("a", "b"), network.cutPath("b", "a")]],
  ["cannot hear its primary", ({ network }: WorkloadWorld) => network.cutPath("a", "b")],
  ["cannot be heard by its primary", ({ network }: WorkloadWorld) => network.cutPath("b", "a")],
  ["is off", (world: WorkloadWorld) => world.machine("b").powerOff()],
  ["hangs", (world: WorkloadWorld) => world.machine("b").freezeDaemon(300_000)],
] as const)("a standby that %s is replaced before its copy stops counting", async ([, strike]) => {
  const { world, pairs } = await start({ apps: 1 });
  expect(pairs()).toEqual({ ab: 1 });
  strike(world);
  // The copy may be an interval old already, and counts for 50 s.
  await world.pass(40_000);
  expect(pairs()).toMatchObject({ ac: 1 });
});
