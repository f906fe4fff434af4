import { existsSync, mkdirSync, rmdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { claimDirectories, volumeDirectory } from "@revoada/pod-host/internal/volumes";
import { TestCluster } from "@revoada/service-kit/testing";
import { dayMs } from "@revoada/utils";
import { asStandbyVolume, localVolume, refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import type { VolumeEntry } from "../src/core/manifest.ts";
import { hasAllOf, replacementsOf, weekMs } from "../src/core/replaced.ts";
import type { BackupHost } from "../src/host.ts";
import { type Job, volumeVerbs } from "../src/job.ts";
import { Expiry } from "../src/replaced/expiry.ts";
import { deleteReplaced } from "../src/replaced/files.ts";
import { readDataOnDisks } from "../src/replaced/report.ts";
import { noteBackup, noteReplaced, readReplaced } from "../src/replaced/store.ts";
import { updateState } from "../src/store.ts";
import { fakeHost, signal } from "./fake-host.ts";
import { object } from "./objects.ts";

const hourMs = 3_600_000;
const claim = object("PersistentVolumeClaim", "shop/data", { spec: {} }, { creationTimestamp: "2020-01-01T00:00:00Z" });

function volumeAt(path: string): KubernetesObject {
  const volume = localVolume(claim, undefined, { node: "a", path });
  return { ...volume, metadata: { ...volume.metadata, uid: "volume" } };
}

/** One node, whose claim a restore has just given a new directory. The test moves its clocks. */
async function restored() {
  const cluster = await new TestCluster({ services: [], voters: ["a"] }).start();
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const { catalog, objects, random } = cluster.leader.host;
  const time = { monotonicMs: 0, wallMs: Date.UTC(2027, 0, 1) };
  const node = { name: "a", isAlive: true, facts: new Map() };
  const pools = new Set<string>();
  const { directory } = fakeHost();
  const claims = volumeDirectory({ directory }, "claims");
  const volumes = {
    directory: claims,
    directories: () => claimDirectories({ directory }),
    pools: async () => ({
      list: async () => [...pools].map((id) => ({ id, name: "shop/data", node: "a", isReplaced: true })),
      deleteReplaced: async (id: string) => pools.delete(id),
    }),
  };
  const clock = { monotonicMs: () => time.monotonicMs, wallMs: () => time.wallMs };
  const parts = { catalog, objects, random, clock, directory, volumes };
  const host = fakeHost({ ...parts, nodes: { list: () => [node] }, logger: silentLogger });
  const ask = ((_node, verb, order) => volumeVerbs[verb](host, order as never, { signal })) as Job["ask"];
  const put = (...all: readonly KubernetesObject[]) =>
    objects.write({ writes: all.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) })) });
  const make = (name: string): string => {
    mkdirSync(join(claims, name), { recursive: true });
    return join(claims, name);
  };
  const former = make("shop_data_former");
  await put(claim, volumeAt(make("shop_data_present")));
  await noteReplaced(host, [{ name: "shop/data", uid: "volume", node: "a", place: former }]);
  const world = {
    ...{ cluster, host, time, node, pools, former, put, make },
    masters: [new Expiry(host, ask, signal)],
    newMaster: () => new Expiry(host, ask, signal),
    async pass(spanMs: number, stepMs = 12 * hourMs) {
      for (let passedMs = 0; passedMs <= spanMs; passedMs += stepMs) {
        if (passedMs > 0) time.monotonicMs += stepMs;
        for (const master of world.masters) await master.look();
      }
    },
    async backUp(id = "one") {
      const copy = { id, startedMs: time.wallMs };
      await updateState(catalog, () => ({ success: { ...copy, finishedMs: 0, bytes: 1 }, copies: { volume: copy } }));
      await noteBackup(host, id, await readReplaced(host));
    },
  };
  return world;
}

test("a replaced directory goes after a week and a backup, however many masters count", async () => {
  const { masters, newMaster, backUp, pass, former, host } = await restored();
  masters.push(newMaster(), newMaster());
  await backUp();
  await pass(6.5 * dayMs);
  expect(existsSync(former)).toBe(true);
  expect((await readDataOnDisks(host, {})).replaced).toMatchObject([{ leftMs: dayMs / 2, hold: undefined }]);
  await pass(dayMs / 2);
  expect(existsSync(former)).toBe(false);
  expect(await readReplaced(host)).toEqual([]);
});

test("a wall clock that jumps, and masters that restart, do not shorten the week", async () => {
  const { masters, newMaster, backUp, pass, former, time } = await restored();
  await backUp();
  for (const jumpMs of [400 * dayMs, -900 * dayMs, 30 * dayMs]) {
    time.wallMs += jumpMs;
    // After a boot, the monotonic clock starts anywhere.
    time.monotonicMs += jumpMs;
    masters[0] = newMaster();
    await pass(2 * dayMs);
  }
  expect(existsSync(former)).toBe(true);
  await pass(dayMs);
  expect(existsSync(former)).toBe(false);
});

test("the week pauses while the machine is away", async () => {
  const { backUp, pass, former, node } = await restored();
  await backUp();
  await pass(dayMs);
  node.isAlive = false;
  await pass(10 * dayMs);
  node.isAlive = true;
  await pass(5.5 * dayMs);
  expect(existsSync(former)).toBe(true);
  await pass(dayMs / 2);
  expect(existsSync(former)).toBe(false);
});

test("the week pauses while a master cannot read the cluster", async () => {
  const { backUp, pass, former, host, time } = await restored();
  await backUp();
  await pass(dayMs);
  const list = vi.spyOn(host.objects, "list").mockRejectedValue(new Error("no quorum"));
  await expect(pass(0)).rejects.toThrow("no quorum");
  time.monotonicMs += weekMs;
  list.mockRestore();
  await pass(5.5 * dayMs);
  expect(existsSync(former)).toBe(true);
  await pass(dayMs / 2);
  expect(existsSync(former)).toBe(false);
});

test("after its week, data waits for a backup that is later, still stored, and passes verification", async () => {
  const { backUp, pass, former, host } = await restored();
  const earlier = { id: "earlier", startedMs: Date.UTC(2099, 0, 1) };
  const state = { success: { ...earlier, finishedMs: 0, bytes: 1 }, copies: { volume: earlier } };
  await updateState(host.catalog, () => state);
  await pass(weekMs);
  await backUp("deleted");
  await updateState(host.catalog, () => state);
  await pass(0);
  await backUp("damaged");
  await updateState(host.catalog, (now) => ({ ...now, verification: { finishedMs: 0, error: "damaged" } }));
  await pass(0);
  expect((await readDataOnDisks(host, {})).replaced).toMatchObject([{ leftMs: 0, hold: "backup" }]);
  expect(existsSync(former)).toBe(true);
  await backUp("sound");
  await pass(0);
  expect(existsSync(former)).toBe(false);
});

test("a restored catalog starts the week anew, and needs a new backup", async () => {
  const { cluster, backUp, pass, former } = await restored();
  await backUp();
  await pass(6.5 * dayMs);
  const restoreCatalog = await cluster.backUp();
  await restoreCatalog();
  await pass(weekMs);
  expect(existsSync(former)).toBe(true);
  await backUp("two");
  await pass(0);
  expect(existsSync(former)).toBe(false);
});

test.for([
  ["a volume names it again", (former: string) => volumeAt(former)],
  ["another claim has taken the name", () => ({ ...volumeAt("/new"), metadata: { name: "pvc-data", uid: "other" } })],
  [
    "a pod mounts a part of it",
    (former: string) => {
      const volumes = [{ name: "old", hostPath: { path: `${former}/uploads` } }];
      return object("Pod", "shop/rescue", {
        spec: { nodeName: "a", containers: [{ name: "main", image: "busybox" }], volumes },
      });
    },
  ],
] as const)("a replaced directory stays if %s", async ([, objectFor]) => {
  const { backUp, pass, former, put } = await restored();
  await backUp();
  await pass(6.5 * dayMs);
  await put(objectFor(former));
  await pass(weekMs);
  expect(existsSync(former)).toBe(true);
});

test("a replaced directory stays if its owner has linked the present one to it", async () => {
  const { backUp, pass, former, make } = await restored();
  const present = make("shop_data_present");
  rmdirSync(present);
  symlinkSync(former, present);
  await backUp();
  await pass(weekMs);
  expect(existsSync(former)).toBe(true);
});

test("a claim's own directory stays although its volume has it under a former path of the data directory", async () => {
  const { backUp, pass, put, make } = await restored();
  const live = make("shop_data_data");
  await put(volumeAt("/former/pods/volumes/claims/shop_data_data"));
  await pass(0);
  await backUp();
  await pass(weekMs);
  expect(existsSync(live)).toBe(true);
});

test("what the restores of 0.6.0 have left gets its week from the first look, and other directories stay", async () => {
  const { backUp, pass, pools, put, make, host } = await restored();
  const first = make("shop_data_data");
  const foreign = [make("shop_data_0b1c2d3e-0000-4000-8000-000000000000"), make("shop_gone_0123456789abcdef")];
  pools.add("old");
  await put(object("volumes.revoada.dev/StandbyVolume", "old"));
  await pass(0);
  await backUp();
  await pass(6.5 * dayMs);
  expect([existsSync(first), pools.size]).toEqual([true, 1]);
  await pass(dayMs / 2);
  expect([existsSync(first), pools.size]).toEqual([false, 0]);
  expect(foreign.map((path) => existsSync(path))).toEqual([true, true]);
  expect(await readReplaced(host)).toEqual([]);
});

test("a pool that a volume names is never listed as replaced", async () => {
  const { pass, pools, put, host } = await restored();
  pools.add("old");
  await put(
    object("volumes.revoada.dev/StandbyVolume", "old"),
    asStandbyVolume(volumeAt(""), { id: "old", primary: "b" }),
  );
  await pass(0);
  expect((await readReplaced(host)).map(({ place }) => basename(place))).toEqual(["shop_data_former"]);
});

const saved: VolumeEntry = { volume: "pvc-data", uid: "volume", name: "shop/data", copy: { bytes: 1, method: "" } };
const replacement = { name: "shop/data", uid: "volume", node: "a", place: "/old" };

test.for([
  [{}, true],
  [{ uid: "other" }, false],
  [{ copy: undefined, excluded: "left out by its app" }, false],
  [{ without: ["photos"] }, false],
  [{ isEmpty: true }, false],
  [{ copy: { bytes: 1, method: "not frozen" } }, false],
] as const)("a backup whose copy has %j counts: %s", ([change, counts]) => {
  expect(hasAllOf({ volumes: [{ ...saved, ...change }] }, replacement)).toBe(counts);
});

test("a restore replaces only the provisioned data of the claims that it has filled", () => {
  const before = { ...saved, node: "a", path: "/old", isProvisioned: true };
  const after = [{ ...before, path: "/new" }];
  expect(replacementsOf([before], after, ["shop/data"])).toEqual([replacement]);
  expect(replacementsOf([before], after, [])).toEqual([]);
  expect(replacementsOf([before], [before], ["shop/data"])).toEqual([]);
  expect(replacementsOf([{ ...before, isProvisioned: false }], after, ["shop/data"])).toEqual([]);
});

test("a node deletes the former files of a path, but no other path, and none behind a link", async () => {
  const host: BackupHost = fakeHost({ volumes: { directory: "/claims" } });
  const home = join(host.directory, "app");
  const name = "config.before-restore-20270101T000000Z-abcd";
  mkdirSync(home);
  writeFileSync(join(home, name), "former");
  symlinkSync(home, join(host.directory, "link"));
  const remove = (place: string, of = "a:/app/config") => deleteReplaced(host, { name: of, place });
  await expect(remove(home)).rejects.toMatchObject({ code: "BACKUP_REFUSED" });
  await expect(remove(home, "shop/data")).rejects.toMatchObject({ code: "BACKUP_REFUSED" });
  await expect(remove(join(host.directory, "link", name))).rejects.toThrow("was moved meanwhile");
  expect(existsSync(join(home, name))).toBe(true);
  expect(await remove(join(home, name))).toBe(true);
  expect(existsSync(join(home, name))).toBe(false);
});
