import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LeaseId } from "@revoada/fabric";
import { describe, expect, test, vi } from "vitest";
import { withoutHistory } from "../src/core/history.ts";
import type { KeptPoint } from "../src/core/points.ts";
import { defaultTiers } from "../src/core/retention.ts";
import { mebibyte, RewriteBudget } from "../src/core/space.ts";
import { PointKeeper } from "../src/node/point-keeper.ts";
import { PrimaryRole } from "../src/node/primary-role.ts";
import type { Store } from "../src/node/store.ts";
import { damage, holderPair, shell } from "./holder-pair.ts";
import { backings, canRun, contextOf, primaryOf, wasteBlocks } from "./real-pools.ts";

const hourMs = 3_600_000;
const patiently = { timeout: 20_000, interval: 100 };
const settings = { copies: 1, intervalMs: 200, maxLossMs: 0, history: defaultTiers };

/** A pod runs on node a. Its files are 8 MiB that never change, and `version`. */
async function withPod() {
  const pair = await holderPair("head -c 8M /dev/urandom >large; echo 0 >version");
  const { a, publish, record, until } = pair;
  a.holder.users.add("pod");
  publish({ settings, term: 2 });
  const primary = a.holder.primary as PrimaryRole;
  const live = (await primary.admit(async () => undefined)) as string;
  const points = () => record().history ?? [];
  const untilOnBoth = () => until(() => points().every(({ holders }) => holders?.length === 2));
  const take = async (version: number) => {
    shell(live, `echo ${version} >version`);
    const point = await primary.takePoint({ reason: "manual" });
    await until(() => record().lastPoint === point.number);
    await untilOnBoth();
    return point;
  };
  return { ...pair, primary, live, points, take, untilOnBoth };
}

const versionIn = ({ root }: { root: string }, { snapshot }: KeptPoint) =>
  Number(readFileSync(join(root, "copies", snapshot, "version"), "utf8"));

async function dataMebibytes({ pool }: Store) {
  await pool.reclaim();
  return (
    Number(/^Data.*used=(\d+)/m.exec(shell(dirname(pool.pathOf(0)), "btrfs filesystem df --raw ."))?.[1]) / mebibyte
  );
}

describe.skipIf(!canRun)("the history of a volume", { timeout: 120_000 }, () => {
  test("gets a point in each hour with a write, on both nodes, and costs no write in the others", async () => {
    const { a, b, live, skip, until, points, primary, untilOnBoth } = await withPod();
    for (const version of [1, 2]) {
      shell(live, `echo ${version} >version`);
      skip(hourMs);
      await until(() => points().length === version);
    }
    await untilOnBoth();
    expect(points().map((point) => [point.reason, versionIn(a, point), versionIn(b, point)])).toEqual([
      ["schedule", 1, 1],
      ["schedule", 2, 2],
    ]);
    await primary.step();
    const generation = () =>
      shell(a.root, `sync -f .; btrfs inspect-internal dump-super ${a.image} | grep ^generation`);
    await a.holder.store?.pool.reclaim();
    const before = generation();
    skip(hourMs);
    await primary.step();
    await a.holder.store?.exclusively(async () => undefined);
    expect([generation(), a.holder.store?.state.ledger?.lastNumber]).toEqual([before, 2]);
  });

  test("counts a standby as a holder of a point whose snapshot it had before", async () => {
    const { a, b, live, primary, points, until } = await withPod();
    shell(live, "echo 1 >version");
    const copied = () => shell(b.root, `cat copies/${b.report().copy?.snapshot}/version || true`);
    await expect.poll(copied, patiently).toBe("1\n");
    a.holder.users.clear();
    a.holder.wake();
    await until(() => a.report().closed !== undefined && a.report().closed?.snapshot === b.report().copy?.snapshot);
    await primary.takePoint({ reason: "manual" });
    await expect.poll(() => points()[0]?.holders, patiently).toEqual(["a", "b"]);
  });

  test("gets no point before the commit of the restore that has filled it", async () => {
    const { a, publish, skip, until, points, primary } = await withPod();
    publish({ preparation: { lease: 7 as LeaseId, className: "standby", isFilled: true } });
    skip(hourMs);
    await primary.step();
    publish({ preparation: undefined });
    await primary.step();
    await primary.takePoint({ reason: "manual" });
    await until(() => points().length === a.holder.store?.state.ledger?.lastNumber);
    expect(points()).toMatchObject([{ reason: "manual" }]);
  });

  test("comes back to a standby with a new pool, after its copy and as differences", async () => {
    const { b, take, points, publish, until, untilOnBoth } = await withPod();
    for (const version of [1, 2, 3]) await take(version);
    publish({ standbys: [], retired: ["b"] });
    await until(() => !b.report().hasPool);
    publish({ standbys: [{ node: "b" }], retired: [] });
    await until(() => b.report().copy !== undefined);
    await untilOnBoth();
    expect(points().map((point) => versionIn(b, point))).toEqual([1, 2, 3]);
    expect(await dataMebibytes(b.holder.store as Store)).toBeLessThan(12);
  });

  test("goes from the former primary to a new one that lacks it, also for a record that has forgotten it", async () => {
    const { a, b, take, points, publish, record, until, untilOnBoth } = await withPod();
    const taken = [await take(1), await take(2), await take(3)];
    publish({ history: undefined, lastPoint: undefined });
    a.holder.users.clear();
    await until(() => a.report().closed !== undefined && points().length === 3);
    const { snapshot } = taken[2] as KeptPoint;
    const former = [{ node: "a", snapshot }];
    const store = b.holder.store as Store;
    await store.exclusively(async () => {
      await store.keepOnly([snapshot]);
      const history = points().map((point) => ({ ...point, holders: ["a"] }));
      publish({ primary: "b", term: 3, since: 3, origin: { snapshot }, standbys: former, forks: former, history });
    });
    await untilOnBoth();
    expect(taken.map((point) => versionIn(b, point))).toEqual([1, 2, 3]);
    expect(await dataMebibytes(store)).toBeLessThan(12);
    await b.holder.primary?.takePoint({ reason: "manual" });
    await until(() => points().length === 4);
    expect(record().lastPoint).toBe(4);
  });

  test("gets a point again that is damaged on the primary, and all of them after a standby is rebuilt", async () => {
    const { a, b, live, take, points, until, untilOnBoth } = await withPod();
    await take(1);
    shell(live, "(echo BEGIN-photo; seq 9999) >photo");
    const { snapshot } = await take(2);
    shell(live, "rm photo");
    await take(3);
    for (const node of [a, b]) {
      damage(node, "BEGIN-photo");
      expect((await node.verify())?.damage).toBeDefined();
      if (node === b) await until(() => b.report().damage === undefined);
      await expect
        .poll(() => shell(node.root, `head -1 copies/${snapshot}/photo || true`), patiently)
        .toBe("BEGIN-photo\n");
      await untilOnBoth();
      await node.holder.store?.pool.reclaim();
      expect((await node.verify())?.damage).toBeUndefined();
      expect(points().map((point) => versionIn(node, point))).toEqual([1, 2, 3]);
    }
  });

  test("is discarded on both nodes, and its numbers go on", async () => {
    const { a, b, take, publish, record, points } = await withPod();
    for (const version of [1, 2]) await take(version);
    publish(withoutHistory(record()));
    await expect.poll(() => [a, b].map((one) => one.report().snapshots.length), patiently).toEqual([1, 1]);
    await take(3);
    expect(points().map(({ number }) => number)).toEqual([3]);
  });

  test("leaves no snapshot behind on a single machine once it is discarded", async () => {
    const { pool } = await primaryOf();
    const context = await contextOf(pool, { settings, standbys: [] });
    let record = context.record();
    const role = new PrimaryRole({ ...context, record: () => record });
    record = withoutHistory({ ...record, history: [await role.takePoint({ reason: "update" })] });
    await role.step();
    expect(context.store.state.snapshots).toEqual([]);
    expect(await role.takePoint({ reason: "manual" })).toMatchObject({ number: 2 });
  });

  test("shows a point read-only until the reader is done, also if the history is turned off", async () => {
    const { a, b, take, primary, publish } = await withPod();
    const { snapshot } = await take(1);
    await take(2);
    const view = await primary.view(snapshot);
    publish({ settings: { ...settings, history: [] }, history: [] });
    await expect
      .poll(() => [a, b].map(({ root }) => readdirSync(join(root, "copies")).length), patiently)
      .toEqual([1, 1]);
    expect(shell(view.path, "cat version")).toBe("1\n");
    expect(() => shell(view.path, "touch new")).toThrow("Read-only");
    await view[Symbol.asyncDispose]();
    expect(existsSync(view.path)).toBe(false);
  });
});

/** Replaces a file by one that takes room and costs no write, and takes a point. */
async function ballastPoints(
  role: PrimaryRole,
  live: string,
  mebibytes: number,
  reasons: readonly KeptPoint["reason"][],
) {
  for (const reason of reasons) {
    shell(live, `rm -f ballast; fallocate -l ${mebibytes}M ballast; sync -f .`);
    await role.takePoint({ reason });
    await role.step();
  }
}

describe.skipIf(!canRun).each(backings)(
  "the points of a primary with its pool in %s",
  { timeout: 180_000 },
  (backing) => {
    test("give way to their share of the disk, the oldest first and the one before an update last", async () => {
      const { pool, role, store, disk } = await primaryOf({ settings, sizeBytes: 256 * mebibyte }, backing);
      await role.step();
      await ballastPoints(role, pool.pathOf(1), 220, ["update", ...Array.from({ length: 8 }, () => "manual" as const)]);
      const givenUp = () => role.step().then(() => role.report().history?.givenUp);
      // With this reserve, the disk has about 600 MiB to spare.
      disk.reserveBytes = 200 * mebibyte + ((await pool.space()).spareBytes - 600 * mebibyte) / 2;
      await expect.poll(givenUp, patiently).toContain(2);
      expect(await givenUp()).not.toContain(1);
      expect(store.state.snapshots.length).toBeGreaterThan(5);
      expect(role.report().history?.whyGivenUp).toContain("their share of the disk");
    });

    test("outlast any amount of waste in the live files", async () => {
      const { pool, role } = await primaryOf({ settings, sizeBytes: 64 * mebibyte }, backing);
      await role.step();
      await ballastPoints(role, pool.pathOf(1), 1, ["manual", "update", "manual"]);
      const usedBytes = () => role.step().then(async () => (await pool.space()).usedBytes);
      using rewriteEnded = vi.spyOn(RewriteBudget.prototype, "spend");
      for (const round of ["a", "b", "c", "d"]) {
        rewriteEnded.mockClear();
        shell(pool.pathOf(1), wasteBlocks(round, 40));
        await expect.poll(() => usedBytes().then(() => rewriteEnded), patiently).toHaveBeenCalled();
        await expect.poll(usedBytes, patiently).toBeLessThan(64 * mebibyte);
        // The shell blocks the node, which must first see what the rewrite has left.
        await role.step();
      }
      expect(role.report().history).toMatchObject({ givenUp: [], kept: { length: 3 } });
    });

    test("cause no rewrite of the other files when they keep deleted ones", async () => {
      const { pool, role, store } = await primaryOf({ settings, sizeBytes: 2_048 * mebibyte }, backing);
      await role.step();
      shell(pool.pathOf(1), "head -c 8M /dev/urandom >kept");
      await ballastPoints(role, pool.pathOf(1), 900, ["manual"]);
      await expect.poll(() => role.step().then(() => role.report().usedBytes), patiently).toBe(908 * mebibyte);
      shell(pool.pathOf(1), "rm ballast");
      await role.takePoint({ reason: "manual" });
      await expect.poll(() => role.step().then(() => role.report().usedBytes), patiently).toBe(8 * mebibyte);
      await role.step();
      expect(await store.exclusively(() => pool.hasChanged(1, store.state.newest ?? ""))).toBe(false);
    });

    test("outlast the deletion of all files, also on a disk with little room and after a restart", async () => {
      const change = { settings, sizeBytes: 4_096 * mebibyte };
      const { pool, role, disk } = await primaryOf(change, backing);
      await role.step();
      shell(pool.pathOf(1), "fallocate -l 2000M photos; sync -f .");
      await expect.poll(() => role.step().then(() => role.report().usedBytes), patiently).toBe(2_000 * mebibyte);
      await role.takePoint({ reason: "manual" });
      shell(pool.pathOf(1), "rm photos");
      disk.reserveBytes = 200 * mebibyte + ((await pool.space()).spareBytes - 1_000 * mebibyte) / 2;
      const keeper = new PointKeeper(await contextOf(pool, change), {
        lackOfRoom: async () => undefined,
        fileBytes: () => 0,
        prune: async () => undefined,
      });
      await keeper.makeRoom();
      expect(keeper.report()).toMatchObject({ givenUp: [], kept: { length: 1 } });
    });
  },
);

describe.skipIf(!canRun)("in a pool that cannot grow", { timeout: 180_000 }, () => {
  test("points give way before the program lacks room", async () => {
    const { pool, role, fillDisk } = await primaryOf({ settings, sizeBytes: 128 * mebibyte });
    await role.step();
    await fillDisk(1_024);
    const freeBytes = () => role.step().then(async () => (await pool.space()).freeBytes);
    for (const reason of ["update", ...Array.from({ length: 9 }, () => "manual" as const)] as const) {
      await ballastPoints(role, pool.pathOf(1), 120, [reason]);
      await expect.poll(freeBytes, patiently).toBeGreaterThan(512 * mebibyte);
    }
    expect(role.report().history?.givenUp.slice(0, 3)).toEqual([2, 3, 4]);
    expect(role.report().history?.givenUp).not.toContain(1);
  });

  test("a program that overfills its volume does not end the points, which hold next to nothing", async () => {
    const { pool, role, store, fillDisk } = await primaryOf({ settings });
    await role.step();
    await ballastPoints(role, pool.pathOf(1), 1, ["manual", "update", "manual", "manual"]);
    const snapshots = store.state.ledger?.points.map(({ snapshot }) => snapshot);
    await fillDisk(784);
    shell(pool.pathOf(1), "fallocate -l 600M big; sync -f .");
    await expect.poll(() => role.step().catch(String), patiently).toMatch(/exceed the claim/);
    expect([store.state.snapshots, role.report().history?.givenUp]).toEqual([snapshots, []]);
  });

  test("a standby gives up its own points, the oldest first, and keeps copying", async () => {
    const { b, take, points, primary, live, until } = await withPod();
    for (const version of [1, 2]) await take(version);
    await b.fillDisk();
    const { freeBytes } = await (b.holder.store as Store).pool.space();
    shell(b.root, `fallocate -l ${Math.floor(freeBytes / mebibyte) - 12}M ballast; sync -f .`);
    await until(() => points().every(({ holders, number }) => holders?.join() === "a" || number === 2));
    expect(b.report().history?.givenUp).toContain(1);
    shell(live, "echo 3 >version");
    const point = await primary.takePoint({ reason: "manual" });
    await until(() => b.report().copy?.snapshot === point.snapshot);
    expect([versionIn(b, point), points().length]).toEqual([3, 3]);
  });
});
