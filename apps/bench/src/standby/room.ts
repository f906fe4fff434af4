/** Fills the disk of the machine with PostgreSQL, and makes the pool of that grow and shrink. */
import { join } from "node:path";
import { until } from "@revoada/harness";
import { connectNode } from "@revoada/node";
import type { Server } from "../volumes/server.ts";
import type { StandbyCluster } from "./cluster.ts";
import { unlimitedApp } from "./objects.ts";
import type { Filler, Resizing } from "./plan.ts";
import { imagesOf, takenBytesOf } from "./pools.ts";

const mebibyte = 2 ** 20;
/** More than a pool keeps when its data goes. */
const ballastMebibytes = 1_024;
const hog = "hog";

/** Reserves $1 MiB for a file that has no name, so that no snapshot keeps it. A limit rises only after a moment. */
const holdBallast = `exec 3>"$0/ballast"; rm "$0/ballast"
  for size in $(seq 64 64 $1); do
    timeout 20 sh -c "until fallocate --length \${size}M /proc/self/fd/3; do sleep 0.2; done" || exit 1; sleep 0.1
  done; sleep 2`;

/** Takes all room of a volume, and what it gets in the next seconds. */
const fillVolume = `for round in 1 2 3 4 5; do for size in 256M 16M 1M; do
    while fallocate --length $size "$(mktemp -u "$0/fill-XXXXXX")"; do :; done; done; sleep 1; done 2>&1 | grep -q 'No space left'`;

/** The live directory that has this entry, and the file of its pool. */
async function volumeWith(server: Server, entry: string): Promise<{ readonly live: string; readonly image: string }> {
  const found = await server.run("sh", "-c", `ls -d "$0"/standby/pools/*/live-*/${entry}`, server.dataDirectory);
  const [, pool = "", live = ""] = /^(.*)\/(live-\d+)\//.exec(found) ?? [];
  return { live: join(pool, live), image: `${pool}.img` };
}

/** Resolves while the pool of PostgreSQL on this machine grows, or while it shrinks. */
export async function untilResizing(home: Server, phase: Resizing): Promise<void> {
  const { live, image } = await volumeWith(home, "pg");
  const closely = { withinMs: phase === "growing" ? 30_000 : 120_000, intervalMs: 10 };
  const firstBytes = takenBytesOf(image);
  const holding = home.run("sh", "-c", holdBallast, live, String((phase === "growing" ? 3 : 1) * ballastMebibytes));
  if (phase === "growing") {
    // It ends with its machine.
    holding.catch(() => undefined);
    await until("the pool to grow", () => takenBytesOf(image) > firstBytes + 8 * mebibyte, closely);
    return;
  }
  await holding;
  const mostBytes = takenBytesOf(image);
  const isShrinking = (): boolean => home.isRunning("btrfs", "balance") || takenBytesOf(image) < mostBytes - mebibyte;
  await until("the pool to shrink", isShrinking, closely);
}

/** Starts an app without a limit beside PostgreSQL. Until it is disposed of, the app has all room that it can get. */
async function fillByApp(cluster: StandbyCluster, home: Server): Promise<AsyncDisposable> {
  const poolCount = (): number => cluster.servers.flatMap(imagesOf).length;
  const formerCount = poolCount();
  await home.apply(...unlimitedApp(hog, home.name));
  const { live } = await cluster.until("the app without a limit", () => volumeWith(home, hog));
  await home.run("sh", "-c", fillVolume, live);
  return {
    async [Symbol.asyncDispose]() {
      await using node = await connectNode(home.dataDirectory);
      for (const kind of ["Pod", "PersistentVolumeClaim"])
        await node.face.delete({ group: "", kind, namespace: "default", name: hog });
      const isGone = async (): Promise<boolean> =>
        poolCount() === formerCount && (await cluster.claims()).every(({ name }) => name !== hog);
      await cluster.until("the pools of the app to go", isGone);
    },
  };
}

/** Keeps the disk of this machine full until it is disposed of. */
export async function fillDisk(cluster: StandbyCluster, home: Server, filler: Filler): Promise<AsyncDisposable> {
  if (filler === "app") return fillByApp(cluster, home);
  const disk = cluster.diskOf(home);
  await disk.fill();
  return { [Symbol.asyncDispose]: () => disk.free() };
}

/** Writes to the volume of PostgreSQL as fast as it can, and deletes that. Resolves with what `dd` has to say. */
export async function burst(home: Server): Promise<string> {
  const script = `exec 2>&1 3>"$0/burst"; rm "$0/burst"
    dd if=/dev/zero of=/proc/self/fd/3 bs=1M count=${ballastMebibytes} conv=fsync status=none || true`;
  return home.run("sh", "-c", script, (await volumeWith(home, "pg")).live);
}
