/** What the death of a machine does to its pools. Their loop devices and page cache belong to the host, and would outlast it. */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { closeSync, globSync, openSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "@revoada/harness";
import { command } from "../chaos/host.ts";
import { attempt } from "../leftovers.ts";
import type { Server } from "../volumes/server.ts";

const run = promisify(execFile);

/** Makes all further I/O of a loop device fail, by moving its offset to the end of what a file can hold: see loop(4). */
const revoke = `open(my $device, "<", $ARGV[0]) or die $!; my $info = "\\0" x 232; ioctl($device, 0x4C05, $info) or die $!;
  substr($info, 24, 8) = pack("Q", ~0 >> 1); ioctl($device, 0x4C04, $info) or die $!`;

export function imagesOf(server: Server): readonly string[] {
  return globSync(join(server.dataDirectory, "standby/pools/*.img"));
}

/** What a pool takes of its disk. */
export function takenBytesOf(image: string): number {
  return 512 * statSync(image).blocks;
}

function mountPointOf(image: string): string {
  return image.replace(/\.img$/, "");
}

/** The loop devices that have an image, each with these columns of `losetup`. */
export function devicesOf(image: string, ...columns: readonly string[]): readonly string[] {
  const output = ["NAME", ...columns].join(",");
  const lines = command("losetup", ["--associated", image, "--noheadings", "--raw", "--output", output]);
  return lines.split("\n").filter((line) => line !== "");
}

/** Drops what the file system in an image has not written yet, and all that it writes later. */
export async function cutOffImage(image: string): Promise<void> {
  for (const device of devicesOf(image)) await run("perl", ["-e", revoke, device]);
}

/** Resolves once no loop device has the image, which nothing may use any more. */
export async function releaseImage(image: string): Promise<void> {
  for (const line of devicesOf(image, "AUTOCLEAR")) {
    const [device = "", autoclear] = line.split(" ");
    // One that frees itself may belong to another program a moment later.
    if (autoclear === "0") attempt(() => command("losetup", ["--detach", device]));
  }
  await until(`the release of ${image}`, () => devicesOf(image).length === 0, { withinMs: 120_000 });
}

/** Frees the loop devices of a machine that is off. Its next boot then reads the pools from their images. */
export async function releasePools(server: Server): Promise<void> {
  for (const image of imagesOf(server)) await releaseImage(image);
}

/** Kills a machine, and drops what its pools have not written. Throws unless an unsynced file is seen to be lost. */
export async function cutPower(server: Server): Promise<void> {
  const mounts = readFileSync(`/proc/${server.pid}/mounts`, "utf8");
  const images = imagesOf(server).filter((image) => mounts.includes(` ${mountPointOf(image)} btrfs `));
  // An open directory puts off the unmount, which would sync the pool.
  const pools = images.map((image) => ({
    image,
    root: openSync(`/proc/${server.pid}/root${mountPointOf(image)}`, "r"),
  }));
  const marker = `unsynced-${randomUUID()}`;
  try {
    await server.kill();
    for (const { image, root } of pools) {
      writeFileSync(`/proc/self/fd/${root}/${marker}`, marker);
      await cutOffImage(image);
    }
  } finally {
    for (const { root } of pools) closeSync(root);
  }
  await releasePools(server);
  const dumps = images.map((image) =>
    run("btrfs", ["inspect-internal", "dump-tree", "--tree", "fs", image], { maxBuffer: 2 ** 28 }),
  );
  // A periodic commit can save the marker of one pool.
  if ((await Promise.all(dumps)).every(({ stdout }) => stdout.includes(marker)))
    throw new Error(`the power cut of ${server.name} dropped nothing`);
}

/** Rejects if a pool of a machine that is off has damaged metadata or data. */
export async function checkPools(server: Server): Promise<void> {
  // The check miscounts the quota of a half-deleted snapshot, so deletions are finished first.
  const script = `exec >&2; mount -o loop "$0" "$1"; btrfs filesystem sync "$1"; btrfs subvolume sync "$1"; umount "$1"
    btrfs check --readonly --check-data-csum "$0"`;
  for (const image of imagesOf(server))
    await run("unshare", ["--mount", "sh", "-ec", script, image, mountPointOf(image)], { timeout: 120_000 });
}
