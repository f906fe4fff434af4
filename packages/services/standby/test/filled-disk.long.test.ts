/** Programs write to a volume without a limit, while another program fills its disk with one `fallocate`. */
import { statfsSync } from "node:fs";
import { noLimitBytes } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { MountedImage } from "../src/btrfs/mounted-image.ts";
import { deviceAt, meterAt } from "../src/btrfs/sysfs.ts";
import { mebibyte } from "../src/core/space.ts";
import { PrimaryRole } from "../src/node/primary-role.ts";
import { holderPair, shell } from "./holder-pair.ts";
import { OwnDisk, program } from "./own-disk.ts";
import { canRun, contextOf, patiently, signal } from "./real-pools.ts";
import { burstWriter, recordWriter } from "./writers.ts";

async function stage() {
  const disk = new OwnDisk();
  const pools = await disk.boot();
  await pools.create("volume");
  const pool = await disk.open();
  await pool.createLive(1, {}, signal);
  const role = new PrimaryRole(await contextOf(pool, { sizeBytes: noLimitBytes }));
  const live = (await role.admit(async () => undefined)) as string;
  const [records, bursts] = await Promise.all([recordWriter(live), burstWriter(live)]);
  return {
    disk,
    pool,
    live,
    records,
    burst: bursts.burst,
    isSound: () => pools.isSound("volume"),
    freeMebibytes: () => (statfsSync(live).bavail * statfsSync(live).bsize) / mebibyte,
    fill: () => program(disk.directory, "! fallocate -l 3G filler"),
    free: () => program(disk.directory, "rm filler; sync -f ."),
    async lostAfterReboot() {
      await Promise.all([records.stop(), bursts.stop()]);
      await disk.shutDown();
      await disk.boot();
      await program(disk.folder, `btrfs check --readonly ${disk.image}`);
      await disk.open();
      return records.lost();
    },
  };
}

describe.skipIf(!canRun)("a disk that another program fills", { timeout: 120_000 }, () => {
  test.for(["grown", "shrunk"])("gives only ENOSPC to the writers of a pool that has %s", async (past) => {
    const { disk, pool, live, records, burst, isSound, freeMebibytes, fill, free, lostAfterReboot } = await stage();
    await program(live, "fallocate -l 900M large; sync -f .");
    await expect.poll(() => disk.takenMebibytes, patiently).toBeGreaterThan(930);
    if (past === "shrunk") {
      await program(live, "rm large");
      await pool.reclaim();
      const afterPause = () => {
        disk.skipMinute();
        return disk.takenMebibytes;
      };
      await expect.poll(afterPause, patiently).toBeLessThan(700);
    }
    await fill();
    const sparseMebibytes = () => (statfsSync(live).blocks * statfsSync(live).bsize) / mebibyte - disk.takenMebibytes;
    await expect.poll(sparseMebibytes, patiently).toBeLessThan(1);
    expect(await burst(2_000)).toBe("ENOSPC");
    expect(await isSound()).toBe(true);
    await program(live, "rm -f large");
    await free();
    await expect.poll(freeMebibytes, patiently).toBeGreaterThan(1_000);
    expect(await burst(300)).toBe("written");
    expect(records.errors.filter((code) => code !== "ENOSPC")).toEqual([]);
    expect(await lostAfterReboot()).toEqual([]);
  });

  test("in the instant of a burst loses no acknowledged record, whichever writes fail", async () => {
    const { records, burst, fill, free, lostAfterReboot } = await stage();
    await Promise.all([burst(900), fill()]);
    await burst(100);
    await free();
    expect(records.acknowledged).not.toEqual([]);
    expect(await lostAfterReboot()).toEqual([]);
  });
});

test.skipIf(!canRun)(
  "a cut that fails for lack of room leaves the program the room of its disk",
  { timeout: 60_000 },
  async () => {
    const { disk, live } = await stage();
    await program(live, "fallocate -l 400M kept; sync -f .");
    const image = new MountedImage(disk.image, disk.root, await deviceAt(disk.root), await meterAt(disk.root));
    await expect.poll(() => disk.takenMebibytes, patiently).toBeGreaterThan(430);
    await expect(image.cut(256 * mebibyte, signal)).rejects.toThrow("No space left");
    await program(live, "fallocate -l 900M more");
  },
);

test.skipIf(!canRun)(
  "a read-only pool names its pods, and is mounted again without them",
  { timeout: 60_000 },
  async () => {
    const { a, publish } = await holderPair("echo kept >file");
    a.holder.users.add("pod");
    publish({ term: 2 });
    await expect.poll(() => a.holder.primary?.admit(async () => undefined), patiently).toBeDefined();
    expect(a.report().blockingPods).toBeUndefined();
    await expect.poll(() => shell(a.root, `mount -o remount,ro ${a.root}`), patiently).toBe("");
    await expect.poll(() => a.report().blockingPods, patiently).toEqual(["pod"]);
    a.holder.users.delete("pod");
    await expect
      .poll(() => shell("/", `touch ${a.root}/live-1/file; cat ${a.root}/live-1/file`), patiently)
      .toBe("kept\n");
    expect(a.report().blockingPods).toBeUndefined();
  },
);
