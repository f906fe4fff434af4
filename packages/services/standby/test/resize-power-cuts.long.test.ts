/** Cuts the power at each step with which a fully allocated pool of the last release shrinks, and then grows. */
import { type FileHandle, open } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { readChunks } from "../src/btrfs/chunks.ts";
import { MountedImage } from "../src/btrfs/mounted-image.ts";
import { Shrinker } from "../src/btrfs/shrinker.ts";
import { meterAt } from "../src/btrfs/sysfs.ts";
import { chunkBytes, nextShrink, nextTrim } from "../src/core/pool-size.ts";
import { mebibyte } from "../src/core/space.ts";
import { OwnDisk, program } from "./own-disk.ts";
import { canRun, patiently, shell, signal } from "./real-pools.ts";
import { snapshot } from "./situations.ts";

type Watcher = (kind: string, work: () => Promise<unknown>) => Promise<unknown>;

const longKinds = ["pack", "move", "cut"] as const;
const kinds = [...longKinds, "resize", "reserve"] as const;
const steps: { watcher?: Watcher | undefined } = {};

/** Hands each call of a method to `steps.watcher`, for the time of a test. */
function watch<Name extends string>(prototype: Record<Name, (...given: never[]) => Promise<unknown>>, name: Name) {
  const original = prototype[name];
  prototype[name] = function (this: unknown, ...given) {
    const work = () => original.apply(this, given);
    return steps.watcher?.(name, work) ?? work();
  };
  onTestFinished(() => void (prototype[name] = original));
}

/** A cut and a resize each consist of a change to the file system and a `truncate` of its file. */
async function watchSteps(): Promise<void> {
  steps.watcher = undefined;
  for (const kind of kinds) watch(MountedImage.prototype, kind);
  await using handle = await open(import.meta.filename);
  watch(Object.getPrototypeOf(handle) as FileHandle, "truncate");
}

const listing = (disk: OwnDisk) =>
  program(
    disk.root,
    "find live-1 copies -name 'file-*' | sort | xargs cksum; btrfs subvolume list -qu . | cut -d' ' -f8-",
  );

/** Leaves 200 MiB in three snapshots, scattered over the file, as the image `before`. Resolves with its listing. */
async function makeOldPool(disk: OwnDisk): Promise<string> {
  await disk.boot({ isElastic: false });
  shell(disk.folder, `fallocate -l 1796M ${disk.image}; mkfs.btrfs -qK -m single -n 4k ${disk.image}`);
  const pool = await disk.open();
  await pool.createLive(1, {}, signal);
  const scatter = `for n in $(seq 10 29); do fallocate -l 10M file-$n; fallocate -l 60M gap-$n
    dd if=/dev/urandom of=file-$n bs=10M count=1 iflag=fullblock conv=notrunc,fsync; done; rm gap-*`;
  await program(pool.pathOf(1), scatter);
  for (const number of [1, 2, 3]) {
    await pool.snapshot(1, snapshot(number));
    await program(pool.pathOf(1), `rm file-1${number}* file-2${number} file-1${number + 3}`);
  }
  const files = await listing(disk);
  await disk.shutDown();
  shell(disk.folder, "mv raw before");
  return files;
}

/** A cut can leave gaps that are smaller than a chunk, so the size at which a pool has no step left varies. */
async function hasNoStepLeft(disk: OwnDisk): Promise<boolean> {
  const chunks = await readChunks(disk.image);
  const reservedBytes = disk.takenMebibytes * mebibyte;
  const sizes = { dataBytes: 203 * mebibyte, metadataBytes: 0, newChunkBytes: chunkBytes, reservedBytes };
  const layout = { ...sizes, chunks, hasLiveFiles: true };
  return (nextShrink(layout) ?? nextTrim(layout)) === undefined;
}

/** Resolves with the directory of the live files. */
async function shrink(disk: OwnDisk, endsEarly: () => boolean | Promise<boolean> = () => false): Promise<string> {
  const pool = await disk.open();
  await pool.limit(Number.POSITIVE_INFINITY);
  await program(pool.pathOf(1), "rm -f large");
  const hasShrunk = async () => {
    disk.skipMinute();
    return disk.takenMebibytes < 1_024 || endsEarly();
  };
  await expect.poll(hasShrunk, { ...patiently, timeout: 60_000 }).toBe(true);
  return pool.pathOf(1);
}

async function grow(disk: OwnDisk, live: string, isOff = () => false): Promise<void> {
  if (isOff()) return;
  const hasGrown = async () => {
    const said = await program(live, "fallocate -l 1G large; sync large; echo done").catch(String);
    return isOff() || (said === "done\n" && disk.takenMebibytes > 1_250);
  };
  await expect.poll(hasGrown, patiently).toBe(true);
}

/** Each returns when the power is to go. */
const moments: Record<string, (disk: OwnDisk, work: () => Promise<unknown>) => Promise<unknown>> = {
  during: (_, work) => Promise.race([work(), sleep(60)]),
  after: (_, work) => work(),
  // The disk then has the new length of the file, whatever the pool has saved.
  "after the disk has synced": (disk, work) => work().then(() => shell(disk.directory, "sync -f .")),
};

/** Cuts the power at a step of one kind. Resolves with false if there were fewer. */
async function cutAt(disk: OwnDisk, moment: string, wanted: string, number: number): Promise<boolean> {
  let count = 0;
  let isStruck = false;
  const isOff = () => isStruck;
  steps.watcher = async (kind, work) => {
    if (kind !== wanted) return work();
    count += 1;
    if (count !== number) return work();
    let working: Promise<unknown> | undefined;
    await moments[moment]?.(disk, () => (working = work().catch(String)));
    disk.cutPower();
    isStruck = true;
    await working;
    throw new Error("the power is off");
  };
  shell(disk.folder, "cp --sparse=always before raw");
  await disk.boot();
  await shrink(disk, isOff)
    .then((live) => grow(disk, live, isOff))
    .catch((error: unknown) => {
      if (!isStruck) throw error;
    });
  steps.watcher = undefined;
  await disk.shutDown();
  return isStruck;
}

describe.skipIf(!canRun)("a pool of the last release that shrinks and grows", { timeout: 900_000 }, () => {
  test("moves each chunk once, and does not take that for the writes of a busy program", async () => {
    const disk = new OwnDisk();
    await makeOldPool(disk);
    await watchSteps();
    const moves: Promise<unknown>[] = [];
    steps.watcher = (kind, work) => {
      const working = work();
      if (kind === "move" || kind === "pack") moves.push(working.then(() => "done", String));
      return working;
    };
    shell(disk.folder, "cp --sparse=always before raw");
    await disk.boot();
    using postpone = vi.spyOn(Shrinker.prototype, "postpone");
    await shrink(disk);
    expect(await Promise.all(moves)).toContain("done");
    expect(postpone).not.toHaveBeenCalled();
    expect(moves.length).toBeLessThanOrEqual(4);
  });

  test("still gets small chunks after a resize has failed, as beside a balance that a power cut has left", async () => {
    const disk = new OwnDisk();
    await makeOldPool(disk);
    await watchSteps();
    watch(MountedImage.prototype, "preferLowGaps");
    let state: "before" | "failing" | "after" = "before";
    steps.watcher = async (kind, work) => {
      if (kind === "truncate" && state === "failing") shell(disk.root, "mv copies away");
      if (kind !== "preferLowGaps" || state !== "before") return work();
      state = "failing";
      return work().finally(() => {
        state = "after";
        shell(disk.root, "mv away copies");
      });
    };
    shell(disk.folder, "cp --sparse=always before raw");
    await disk.boot();
    await shrink(disk);
    expect([state, (await meterAt(disk.root)).maxChunkBytes()]).toEqual(["after", chunkBytes]);
  });

  test.for(Object.keys(moments))("is whole after a power cut %s each step, and goes on", async (moment) => {
    const disk = new OwnDisk();
    const files = await makeOldPool(disk);
    await watchSteps();
    for (const kind of moment === "during" ? longKinds : [...kinds, "truncate"]) {
      let number = 1;
      // Btrfs places the chunks, so a run may do without one kind of step.
      for (let misses = 0; misses < (number === 1 ? 4 : 1);) {
        if (!(await cutAt(disk, moment, kind, number))) {
          misses += 1;
          continue;
        }
        await disk.boot();
        await program(disk.folder, `btrfs check --readonly ${disk.image}`);
        await grow(disk, await shrink(disk, () => hasNoStepLeft(disk)));
        expect(await listing(disk), `after ${kind} ${number}`).toBe(files);
        await program(disk.root, "btrfs device stats --check .");
        await disk.shutDown();
        number += 1;
        misses = 0;
      }
      expect(number, `no ${kind} was struck`).toBeGreaterThan(1);
    }
  });
});
