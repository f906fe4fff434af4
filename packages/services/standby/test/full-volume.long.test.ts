import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import { dayMs } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import type { VolumeRecord } from "../src/core/record.ts";
import { mebibyte } from "../src/core/space.ts";
import type { Pool } from "../src/node/pool.ts";
import { PrimaryRole } from "../src/node/primary-role.ts";
import { holderPair } from "./holder-pair.ts";
import { canRun, contextOf, machine, shell, signal } from "./real-pools.ts";

/** The steps get smaller, so that no block is left. */
const fillData = `for size in 512M 128M 32M 8M 1M 64K 4K; do n=0
  while fallocate -l $size data-$size-$n; do n=$((n + 1)); done; sync -f .; done`;
const fillMetadata = `mkdir links; for round in 1 2 3; do
  perl -e 'for ($n = 0; symlink "x" x 3800, "links/$ARGV[0]-$n"; $n++) {}' $round; sync -f .; done`;
const request = { id: "volume", since: 1, snapshots: [], isFull: false, maxAgeMs: 0 };

/** A primary on a disk without room, whose program has run `script`. */
async function fullVolume(script: string, backing = "files") {
  const { pool, pools, fillDisk } = await machine(backing);
  await pool.createLive(1, {}, signal);
  const first = await contextOf(pool);
  let record = first.record();
  let isBusy = true;
  const roleOn = (store: typeof first.store) =>
    new PrimaryRole({ ...first, store, record: () => record, isBusy: () => isBusy });
  let role = roleOn(first.store);
  await role.admit(async () => undefined);
  await fillDisk();
  shell(pool.pathOf(1), `echo kept >file; ${script}`);
  const change = (fields: Partial<VolumeRecord>) => void (record = { ...record, ...fields });
  return {
    pool,
    change,
    role: () => role,
    offer: () => role.offer("b", request, async () => undefined, signal),
    async reboot() {
      await pools.close("volume");
      role = roleOn((await contextOf((await pools.open("volume")) as Pool)).store);
    },
    async replacePod() {
      isBusy = false;
      await role.step();
      isBusy = true;
      change({ term: record.term + 1 });
      return role.admit(async () => undefined);
    },
  };
}

describe.skipIf(!canRun)("a full volume", { timeout: 180_000 }, () => {
  test.each([
    ["data", "true", "files"],
    ["data and metadata", fillMetadata, "files"],
    ["quota", "true", "an operator's file system"],
  ])("whose %s ran out mounts again and again, is backed up, and recovers", async (_, script, backing) => {
    const { pool, role, offer, reboot, replacePod } = await fullVolume(fillData, backing);
    const { capacityBytes } = await pool.space();
    await expect(role().step()).rejects.toThrow("the volume is full, and its copies have stopped");
    shell(pool.pathOf(1), script);
    for (const round of [1, 2]) {
      expect(await replacePod()).toBe(pool.pathOf(1));
      shell(pool.pathOf(1), `head -c 9M /dev/zero >more-${round} || true`);
    }
    await reboot();
    expect(await role().admit(async () => undefined)).toBe(pool.pathOf(1));
    {
      await using view = await role().view();
      await expect(role().step()).rejects.toThrow("the volume is full");
      expect(shell(view.path, "cat file")).toBe("kept\n");
    }
    expect((await pool.space()).capacityBytes).toBeLessThanOrEqual(capacityBytes + 64 * mebibyte);

    await replacePod();
    shell(pool.pathOf(1), "rm -rf data-* more-* links");
    await replacePod();
    shell(pool.pathOf(1), "head -c 8M /dev/zero >new");
    await role().step();
    await offer();
  });

  test("has no reserve of metadata before it gets full, since every copy would write more", async () => {
    const { pool, role } = await fullVolume("true");
    await role().step();
    expect(shell(pool.pathOf(1), "find ../reserve -type l")).toBe("");
  });

  test("leaves no pending writes of its reserve, which would look like changes of its files", async () => {
    const { pool } = await machine("files");
    expect((await pool.space()).pendingBytes).toBe(0);
  });

  test("keeps its last point while its files fill it, and not once they are deleted", async () => {
    const { pool, role, change } = await fullVolume("fallocate -l 400M log");
    change({ settings: { copies: 1, intervalMs: 10_000, maxLossMs: 0, history: [{ everyMs: 1e12, forMs: 1e13 }] } });
    await role().takePoint({ reason: "update" });
    shell(pool.pathOf(1), fillData);
    await expect(role().step()).rejects.toThrow("the volume is full");
    expect(shell(pool.pathOf(1), "cat ../copies/*/file")).toBe("kept\n");
    shell(pool.pathOf(1), "rm log");
    await expect.poll(() => role().step(), { timeout: 60_000, interval: 500 }).toBeGreaterThan(0);
  });

  test("that has become a standby grows also for an urgent copy", async () => {
    const { a, b, publish } = await holderPair("touch file");
    a.holder.users.add("pod");
    publish({ term: 2, settings: { copies: 1, intervalMs: dayMs, maxLossMs: 0 } });
    await b.holder.progress.next();
    shell(b.root, fillData);
    await a.holder.primary?.admit(async () => undefined);
    shell(a.root, "echo new >live-1/file");
    b.holder.standby?.hurry();
    // A copy from before the write may still arrive.
    const copied = () => shell(b.root, `cat copies/${b.report().copy?.snapshot}/file || true`);
    await expect.poll(copied, { timeout: 30_000, interval: 100 }).toBe("new\n");
  });

  test("of an earlier release, which has no reserve, grows a little once", async () => {
    const { pool, reboot, replacePod } = await fullVolume(`rm -r ../reserve; ${fillData}; ${fillMetadata}`);
    const capacityBytes = () => statfsSync(dirname(pool.pathOf(1))).blocks * 4_096;
    const before = capacityBytes();
    await reboot();
    expect(await replacePod()).toBe(pool.pathOf(1));
    const grown = capacityBytes();
    expect(grown - before).toBeLessThanOrEqual(64 * mebibyte);
    shell(pool.pathOf(1), "head -c 99M /dev/zero >more || true");
    expect(await replacePod()).toBe(pool.pathOf(1));
    expect(capacityBytes()).toBe(grown);
  });

  test("is copied for a move, and gives up a backup's snapshot once that holds deleted files", async () => {
    const { pool, role, offer, change } = await fullVolume(fillData);
    await expect(offer()).rejects.toThrow("the volume is full");
    change({ move: { to: "b", isReady: false, untilMs: 0 } });
    await offer();
    await role().step();
    expect(shell(pool.pathOf(1), "cat ../copies/*/file")).toBe("kept\n");

    change({ move: undefined });
    const view = await role().view();
    shell(pool.pathOf(1), "rm data-*");
    await expect.poll(() => role().step(), { timeout: 60_000, interval: 500 }).toBeGreaterThan(0);
    await expect(view[Symbol.asyncDispose]()).rejects.toThrow("the volume is full");
  });
});
