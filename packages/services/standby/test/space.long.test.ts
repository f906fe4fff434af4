import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { mebibyte } from "../src/core/space.ts";
import { canReservePoolBlocks } from "../src/factory.ts";
import type { Pool } from "../src/node/pool.ts";
import { StandbySpace } from "../src/node/standby-space.ts";
import {
  backings,
  canRun,
  contextOf,
  copy,
  machine,
  primaryOf,
  shell,
  signal,
  sizeBytes,
  wasteBlocks,
} from "./real-pools.ts";
import { snapshot } from "./situations.ts";

const patiently = { timeout: 60_000, interval: 200 };
const poolBytes = 800 * mebibyte;
const collect = (items: AsyncIterable<unknown>) => Readable.from(items).toArray();
const guarded = (space: StandbySpace, chunks: AsyncIterable<Uint8Array>, isFull: boolean) =>
  space.guard({ chunks, fileBytes: mebibyte, usedBytes: mebibyte }, isFull) as AsyncIterable<Uint8Array>;
const usedMebibytes = async (pool: Pool) => (await pool.space()).usedBytes / mebibyte;

describe.skipIf(!canRun).each(backings)("a primary with its pool in %s", { timeout: 180_000 }, (backing) => {
  test("frees wasted blocks again and again, and leaves contents and times as they were", async () => {
    const { pool, role, fillDisk } = await primaryOf({}, backing);
    const listing = "md5sum *; stat -c %y *";
    if (backing === "files") await fillDisk();
    await role.step();
    for (const round of ["a", "b", "c"]) {
      const before = shell(pool.pathOf(1), `${wasteBlocks(round, 36)}; ${listing}`);
      expect(await usedMebibytes(pool)).toBeGreaterThan(300);
      await expect.poll(() => role.step().then(() => usedMebibytes(pool)), patiently).toBeLessThan(100);
      await role.step();
      expect(shell(pool.pathOf(1), listing)).toBe(before);
    }
    await expect.poll(() => role.step().then(() => role.report().usedBytes), patiently).toBe(3 * 36 * 8_192);
  });

  test("stops files that exceed their claim at the end of the pool, and says why it does not grow", async () => {
    const { pool, role, make } = await primaryOf({}, backing);
    const other = await make("other");
    await role.step();
    shell(pool.pathOf(1), "fallocate -l 600M big; sync -f .");
    await expect(role.step()).rejects.toThrow("the files exceed the claim. Delete files");
    expect(() => shell(pool.pathOf(1), "fallocate -l 900M more")).toThrow(/No space left|quota exceeded/);
    expect((await other.space()).freeBytes).toBeGreaterThan(512 * mebibyte);
  });
});

describe.skipIf(!canRun)("a pool", { timeout: 180_000 }, () => {
  test("grows instead of giving up a snapshot, and counts writes that are not committed", async () => {
    const { pool, role, store, offer } = await primaryOf();
    await role.step();
    await offer();
    shell(pool.pathOf(1), "fallocate -l 600M ../ballast");
    await role.step();
    expect((await pool.space()).capacityBytes).toBeGreaterThan(poolBytes);
    expect(store.state.snapshots).toHaveLength(1);
  });

  test("compacts a large file in several steps", async () => {
    const { pool } = await primaryOf();
    const before = shell(
      pool.pathOf(1),
      "seq 6000000 >file; truncate -s 1G file; sync -f .; head -c 50M file | md5sum",
    );
    const extents = "filefrag -v file";
    expect(shell(pool.pathOf(1), extents)).not.toContain("encoded");
    expect((await collect(pool.compact(1, signal))).length).toBeGreaterThan(1);
    await pool.commit();
    expect(shell(pool.pathOf(1), extents)).toMatch(/last,encoded/);
    expect(shell(pool.pathOf(1), "head -c 50M file | md5sum")).toBe(before);
  });

  test("keeps its blocks through fstrim, and regains those that it has lost", async () => {
    const { pool } = await machine("files");
    const root = dirname(pool.pathOf(1));
    const reservedBytes = () => 512 * statSync(`${root}.img`).blocks;
    shell(root, "fallocate -l 200M file; sync -f .");
    await expect.poll(reservedBytes, patiently).toBeGreaterThan(220 * mebibyte);
    shell(root, "fstrim . || true");
    expect(reservedBytes()).toBeGreaterThan(220 * mebibyte);
    const holeBytes = reservedBytes() - 100 * mebibyte;
    shell(root, `fallocate --punch-hole -o 100M -l ${holeBytes} ${root}.img`);
    await expect.poll(reservedBytes, patiently).toBeGreaterThan(220 * mebibyte);
  });

  test("is known to be unsafe on a file system that reserves no blocks", async () => {
    const { folder } = await machine("files");
    shell(folder, "mkdir ram; mount -t ramfs none ram");
    expect(await canReservePoolBlocks(folder)).toBe(true);
    expect(await canReservePoolBlocks(join(folder, "ram"))).toBe(false);
  });

  test("of a standby grows for the next copy, and asks for one full copy to shed waste", async () => {
    const { pool } = await machine("files");
    const space = new StandbySpace(await contextOf(pool));
    expect(await space.prepare()).toBe(false);
    shell(dirname(pool.pathOf(1)), "fallocate -l 580M ballast");
    expect(await space.prepare()).toBe(true);
    expect((await pool.space()).freeBytes).toBeGreaterThan(256 * mebibyte);
    await collect(guarded(space, ReadableStream.from([]), true));
    expect(await space.prepare()).toBe(false);
  });

  test("of a standby takes a full copy instead of the zeros of a huge hole", async () => {
    const { pool: a, make } = await primaryOf();
    const b = await make("standby");
    const space = new StandbySpace(await contextOf(b));
    shell(a.pathOf(1), "seq 9999 >file; truncate -s 50G file; seq 9999 >>file");
    await a.snapshot(1, snapshot(1));
    await copy(a, b, snapshot(1));
    shell(a.pathOf(1), "fallocate --punch-hole -o 8k -l 1M file");
    await a.snapshot(1, snapshot(2));
    const changes = guarded(space, a.send(snapshot(2), snapshot(1), signal), false);
    await expect(b.receive(snapshot(2), changes, signal)).rejects.toThrow("larger than the volume");
    expect(space.needsFullCopy).toBe(true);
    await b.prune([snapshot(1)]);
    await b.receive(snapshot(2), guarded(space, a.send(snapshot(2), undefined, signal), true), signal);
    expect(space.needsFullCopy).toBe(false);
  });
});

/** A pool as release 0.4.0 made it: with tree nodes of 16 KiB, and a quota. */
async function formerPool() {
  const parts = await machine("files");
  shell(parts.folder, `cd standby/pools; fallocate -l ${poolBytes} old.img; mkfs.btrfs -qK -m single -n 16k old.img`);
  const old = (await parts.pools.open("old")) as Pool;
  await old.read();
  await old.createLive(1, {}, signal);
  shell(old.pathOf(1), `btrfs quota enable ..; btrfs quota rescan -w ..; btrfs qgroup limit ${sizeBytes} .`);
  return { ...parts, old };
}

describe.skipIf(!canRun)("a pool of 0.4.0", { timeout: 180_000 }, () => {
  test("loses its quota", async () => {
    const { old, pools } = await formerPool();
    expect(() => shell(old.pathOf(1), "fallocate -l 20M file")).toThrow("quota exceeded");
    await pools.close("old");
    await pools.open("old");
    shell(old.pathOf(1), "fallocate -l 20M file");
  });

  test.each([
    ["extended attribute", `setfattr -n user.a -v ${"v".repeat(9_000)} file`],
    ["link", `ln -s ${"d/".repeat(2_040)} link`],
  ])("with a large %s is copied to new pools, which keep their copy while they are widened", async (_, script) => {
    const { old, pool, pools, make } = await formerPool();
    const listing = "getfattr -d -m - file; find . -type l -printf %l; md5sum file";
    shell(old.pathOf(1), "seq 9999 >file; setfacl -d -m u:1234:rwx .");
    await old.snapshot(1, snapshot(1));
    await copy(old, pool, snapshot(1));
    const state = { term: 1, snapshots: [snapshot(1)], copy: { since: 1, snapshot: snapshot(1) } };
    await pool.write(state);
    const expected = shell(old.pathOf(1), `${script}; ${listing}`);
    await old.snapshot(1, snapshot(2));
    await expect(copy(old, pool, snapshot(2), snapshot(1))).rejects.toThrow(/lsetxattr|symlink/);
    expect(await pools.isSound("volume")).toBe(false);
    const wide = (await pools.open("volume")) as Pool;
    expect(await wide.read()).toMatchObject({ state });
    await copy(old, wide, snapshot(2), snapshot(1));
    await wide.createLive(2, { snapshot: snapshot(2) }, signal);
    expect(shell(wide.pathOf(2), listing)).toBe(expected);

    const origin = { directory: old.pathOf(1) };
    await expect((await make("seeded")).createLive(1, origin, signal)).rejects.toThrow("cp:");
    const seeded = (await pools.open("seeded")) as Pool;
    await seeded.createLive(1, origin, signal);
    expect(shell(seeded.pathOf(1), listing)).toBe(expected);
  });
});
