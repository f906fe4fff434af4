/** Pools that follow their data, on a real disk of 3 GiB. */
import { once } from "node:events";
import { statfsSync, statSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { dirname } from "node:path";
import { noLimitBytes } from "@revoada/workload/internal/objects";
import { describe, expect, test, vi } from "vitest";
import { MountedImage } from "../src/btrfs/mounted-image.ts";
import { Shrinker } from "../src/btrfs/shrinker.ts";
import { defaultTiers } from "../src/core/retention.ts";
import { mebibyte } from "../src/core/space.ts";
import type { Pool } from "../src/node/pool.ts";
import { PrimaryRole } from "../src/node/primary-role.ts";
import { canRun, contextOf, copy, machine, patiently, primaryOf, shell, signal } from "./real-pools.ts";
import { snapshot } from "./situations.ts";

const settings = { copies: 1, intervalMs: 10_000, maxLossMs: 0, history: defaultTiers };
const unlimited = { settings, sizeBytes: noLimitBytes };
const rootOf = (pool: Pool) => dirname(pool.pathOf(1));
const takenMebibytes = (pool: Pool) => (512 * statSync(`${rootOf(pool)}.img`).blocks) / mebibyte;
const freeMebibytes = (path: string) => (statfsSync(path).bavail * statfsSync(path).bsize) / mebibyte;
/** Fast, since it writes nothing. */
const fill = `for size in 64M 8M 1M; do n=0
  while fallocate -l $size fill-$size-$n; do n=$((n + 1)); done; sync -f .; done 2>&1`;

/** Lets the pauses of the node pass until the pool takes no more than this. */
function untilShrunk({ disk }: { disk: { skippedMs: number } }, pool: Pool, mebibytes: number) {
  const afterPause = () => {
    disk.skippedMs += 60_000;
    return takenMebibytes(pool);
  };
  return expect.poll(afterPause, patiently).toBeLessThanOrEqual(mebibytes + 1);
}

describe.skipIf(!canRun)("a volume without a limit", { timeout: 180_000 }, () => {
  test("has the room of its disk at once, reserves what it uses, and gives that back", async () => {
    const parts = await primaryOf(unlimited, "ext4");
    const { pool, role } = parts;
    const live = (await role.admit(async () => undefined)) as string;
    expect(takenMebibytes(pool)).toBeLessThan(257);
    expect(freeMebibytes(live)).toBeGreaterThan(1_800);
    const digest = shell(live, "fallocate -l 1500M large; head -c 9M /dev/urandom >kept; sync -f .; md5sum kept");
    await expect.poll(() => takenMebibytes(pool), patiently).toBeGreaterThan(1_530);
    shell(live, "rm large");
    await pool.reclaim();
    await untilShrunk(parts, pool, 560);
    await expect.poll(() => freeMebibytes(live), patiently).toBeGreaterThan(1_700);
    await parts.pools.close("volume");
    await parts.pools.open("volume");
    expect(shell(live, "md5sum kept")).toBe(digest);
  });

  test("gives back the room of files that were scattered among others", async () => {
    const parts = await primaryOf(unlimited, "ext4");
    const live = (await parts.role.admit(async () => undefined)) as string;
    shell(live, "for n in $(seq 100 199); do fallocate -l 16M $n; done; sync -f .");
    await expect.poll(() => takenMebibytes(parts.pool), patiently).toBeGreaterThan(1_600);
    shell(live, "rm *[1-9]");
    await parts.pool.reclaim();
    await untilShrunk(parts, parts.pool, 1_100);
  });

  test.for([
    ["few files", "head -c 6M /dev/urandom >file"],
    ["a chunk that is half full", "fallocate -l 128M file"],
  ] as const)("leaves its program room during each cut, with %s", async ([, script]) => {
    const parts = await primaryOf(unlimited);
    const live = (await parts.role.admit(async () => undefined)) as string;
    shell(live, `${script}; sync -f .; fallocate -l 1G large; sync -f .`);
    await expect.poll(() => takenMebibytes(parts.pool), patiently).toBeGreaterThan(1_024);
    // A cut truncates the file while the file system is at its smallest.
    await using handle = await open(import.meta.filename);
    const prototype = Object.getPrototypeOf(handle) as FileHandle;
    const { truncate } = prototype;
    const rooms: number[] = [];
    using _ = vi.spyOn(prototype, "truncate").mockImplementation(function (this: FileHandle, bytes) {
      rooms.push(freeMebibytes(live));
      return truncate.call(this, bytes);
    });
    using cuts = vi.spyOn(MountedImage.prototype, "cut");
    using runs = vi.spyOn(Shrinker.prototype, "runIfDue");
    shell(live, "rm large");
    await parts.pool.reclaim();
    await untilShrunk(parts, parts.pool, 640);
    await Promise.all(runs.mock.results.map(({ value }) => value));
    expect(Math.min(...rooms)).toSatisfy((room: number) => room > 250 && room < 600);
    expect(Math.min(...cuts.mock.calls.map(([bytes]) => bytes / mebibyte)), "a cut into its chunk").toBeGreaterThan(
      288,
    );
  });

  test("that fills the disk gets ENOSPC, keeps its way back, and leaves room for the node and for its neighbour", async () => {
    const { folder, pool, role, make } = await primaryOf(unlimited, "ext4");
    const other = await make("other");
    await other.createLive(1, {}, signal);
    const neighbour = new PrimaryRole(await contextOf(other, unlimited));
    shell(pool.pathOf(1), "fallocate -l 200M precious");
    for (const one of [role, neighbour])
      await one.admit(async () => undefined).then(() => one.takePoint({ reason: "update" }));
    shell(pool.pathOf(1), "rm precious");
    const fillMore = async () => {
      expect(shell(pool.pathOf(1), fill.replaceAll("fill-", `${performance.now()}-`))).toContain("No space left");
      await role.step().catch(String);
      return role.report().lackOfRoom && (await pool.space()).spareBytes < 16 * mebibyte;
    };
    await expect.poll(fillMore, patiently).toBe(true);
    expect(freeMebibytes(`${folder}/standby`)).toBeGreaterThan(390);
    shell(other.pathOf(1), "head -c 4M /dev/urandom >new; sync new");
    await neighbour.step();
    await neighbour.takePoint({ reason: "manual" });
    expect([role, neighbour].map((one) => one.report().history?.kept.length)).toEqual([1, 2]);
  });

  test("gets ENOSPC and no failed write once another program has filled the disk, and has room again afterwards", async () => {
    const { folder, role } = await primaryOf(unlimited, "ext4");
    const live = (await role.admit(async () => undefined)) as string;
    shell(`${folder}/standby`, fill);
    await expect.poll(() => freeMebibytes(live), patiently).toBeLessThan(256);
    expect(() => shell(live, "head -c 300M /dev/zero >file")).toThrow("No space left");
    shell(live, "sync file");
    shell(`${folder}/standby`, "rm fill-*");
    await expect.poll(() => freeMebibytes(live), patiently).toBeGreaterThan(1_500);
    shell(live, "head -c 100M /dev/zero >more; sync more");
  });
});

test.skipIf(!canRun)("a copy that gets live files during a cut has its room back first", async () => {
  const { pool, disk } = await machine("ext4");
  await pool.createLive(1, {}, signal);
  await pool.snapshot(1, snapshot(1));
  await pool.deleteLive(1);
  shell(rootOf(pool), "fallocate -l 700M large; sync -f .");
  await expect.poll(() => takenMebibytes(pool), patiently).toBeGreaterThan(700);
  const { cut } = MountedImage.prototype;
  let isCutting = false;
  using _ = vi.spyOn(MountedImage.prototype, "cut").mockImplementation(async function (this: MountedImage, ...given) {
    isCutting = true;
    await once(given[1], "abort");
    await cut.apply(this, given).finally(() => (isCutting = false));
  });
  shell(rootOf(pool), "rm large");
  await pool.reclaim();
  await expect.poll(() => (disk.skippedMs += 60_000) && isCutting, patiently).toBe(true);
  await pool.createLive(2, { snapshot: snapshot(1) }, signal);
  expect(isCutting).toBe(false);
  expect(freeMebibytes(pool.pathOf(2))).toBeGreaterThan(700);
});

test.skipIf(!canRun)("a limit is raised, lowered and removed under a running program", async () => {
  const { pool } = await machine("ext4");
  await pool.createLive(1, {}, signal);
  const context = await contextOf(pool);
  let sizeBytes = 0;
  const role = new PrimaryRole({ ...context, record: () => ({ ...context.record(), sizeBytes }) });
  const roomWith = async (bytes: number) => {
    sizeBytes = bytes;
    await role.step();
    return Math.round(freeMebibytes(pool.pathOf(1)) / 100);
  };
  expect([await roomWith(48 * mebibyte), await roomWith(640 * mebibyte), await roomWith(144 * mebibyte)]).toEqual([
    8, 14, 9,
  ]);
  expect(await roomWith(noLimitBytes)).toBeGreaterThan(18);
  expect(takenMebibytes(pool)).toBeLessThan(257);
});

test.skipIf(!canRun)(
  "a pool of the last release keeps its form until the cluster is upgraded, and then shrinks with all its snapshots",
  { timeout: 180_000 },
  async () => {
    const parts = await machine("ext4");
    const { folder, pools, disk, pool: standby } = parts;
    disk.isElastic = false;
    shell(`${folder}/standby/pools`, "fallocate -l 1796M old.img; mkfs.btrfs -qK -m single -n 4k old.img");
    const old = (await pools.open("old")) as Pool;
    await old.read();
    await old.createLive(1, {}, signal);
    for (const number of [1, 2, 3]) {
      shell(old.pathOf(1), `head -c 3M /dev/urandom >file-${number}`);
      await old.snapshot(1, snapshot(number));
    }
    await copy(old, standby, snapshot(2));
    const listing = () => shell(rootOf(old), "find live-1 copies -type f | sort | xargs md5sum");
    const before = listing();
    disk.skippedMs += 60_000;
    await old.limit(4_096 * mebibyte);
    expect(statSync(`${rootOf(old)}.img`).size).toBe(1_796 * mebibyte);
    disk.isElastic = true;
    await untilShrunk(parts, old, 464);
    await pools.close("old");
    const shrunk = (await pools.open("old")) as Pool;
    expect(listing()).toBe(before);
    // Without a program, it needs no room to spare.
    await shrunk.deleteLive(1);
    await untilShrunk(parts, shrunk, 256);
    await copy(shrunk, standby, snapshot(3), snapshot(2));
  },
);
