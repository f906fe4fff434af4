import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, rmSync, statfsSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { unmountBelow } from "@revoada/utils/runtime";
import { expect, onTestFinished } from "vitest";
import { btrfsPools } from "../src/btrfs/btrfs-pools.ts";
import { whyNoStandbyVolumes } from "../src/factory.ts";
import type { NodeContext } from "../src/node/context.ts";
import { Pacer } from "../src/node/pacer.ts";
import type { Pool } from "../src/node/pool.ts";
import { PrimaryRole } from "../src/node/primary-role.ts";
import type { RoleContext } from "../src/node/role.ts";
import { Store } from "../src/node/store.ts";
import { recordWith } from "./situations.ts";

export const canRun = process.getuid?.() === 0 && (await whyNoStandbyVolumes()) === undefined;
export const sizeBytes = 16 * 2 ** 20;
export const signal: AbortSignal = new AbortController().signal;
export const shell = (cwd: string, script: string) =>
  execFileSync("sh", ["-ec", script], { cwd, encoding: "utf8", stdio: "pipe" });

/** The room that pools see on a disk, and the options that make them see it. */
export function diskOptions(directory: string, ended: AbortSignal) {
  const system = systemClock();
  const state = { skippedMs: 0, isElastic: true, reserveBytes: undefined as number | undefined };
  const clock = {
    monotonicMs: () => system.monotonicMs() + state.skippedMs,
    wallMs: () => system.wallMs(),
    nextTurn: system.nextTurn.bind(system),
    schedule: (delayMs: number, act: () => void) => system.schedule(delayMs, act),
  };
  const options = {
    directory,
    clock,
    logger: silentLogger,
    signal: ended,
    reserveBytes: () => state.reserveBytes,
    isElastic: () => state.isElastic,
  };
  /** Leaves each pool in a file this size, from which it neither grows nor shrinks. */
  const fillDisk = async (mebibytes = 800) => {
    const images = globSync(join(directory, "pools/*.img"));
    state.isElastic = false;
    for (const image of images) shell(directory, `fallocate -l ${mebibytes}M ${image}`);
    state.reserveBytes = 2 ** 50;
    const sparseBytes = (image: string) => 4_096 * statfsSync(image.slice(0, -4)).blocks - 512 * statSync(image).blocks;
    for (const image of images) await expect.poll(() => Math.abs(sparseBytes(image)), patiently).toBeLessThan(2 ** 24);
  };
  return { options, state, fillDisk };
}

export const patiently = { timeout: 30_000, interval: 100 };

/** The backing `ext4` is files on a disk of 3 GiB. */
export async function machine(backing: string) {
  const folder = mkdtempSync(join(tmpdir(), "revoada-pools-"));
  const ended = new AbortController();
  const directory = join(folder, "standby");
  const poolDirectory = ["files", "ext4"].includes(backing) ? undefined : join(folder, "disk");
  if (poolDirectory !== undefined) shell(folder, "truncate -s 5G raw; mkfs.btrfs -q raw; mkdir disk; mount raw disk");
  if (backing === "ext4") shell(folder, "truncate -s 3G raw; mkfs.ext4 -qm0 raw; mkdir standby; mount raw standby");
  const { options, state, fillDisk } = diskOptions(directory, ended.signal);
  const pools = await btrfsPools({ ...options, poolDirectory });
  onTestFinished(async () => {
    ended.abort();
    for (const id of await pools.ids()) await pools.close(id);
    await unmountBelow(folder);
    rmSync(folder, { recursive: true });
  });
  const make = async (id: string) => {
    await pools.create(id);
    const pool = (await pools.open(id)) as Pool;
    await pool.read();
    await pool.limit(800 * 2 ** 20);
    return pool;
  };
  return { folder, pools, make, fillDisk, disk: state, pool: await make("volume") };
}

export const copy = (from: Pool, to: Pool, name: string, parent?: string) =>
  to.receive(name, from.send(name, parent, signal), signal);

export const backings = ["files", "an operator's file system"];

type RecordChange = Parameters<typeof recordWith>[0];

export async function contextOf(pool: Pool, change: RecordChange = {}): Promise<RoleContext> {
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const clock = systemClock();
  const sending = new Pacer(clock, 2 ** 30);
  const node = {
    node: { name: "a" },
    clock,
    sending,
    random: systemRandom(),
    logger: silentLogger,
    tellController() {},
  };
  const record = recordWith({ sizeBytes, standbys: [{ node: "b" }], ...change });
  const store = new Store(pool, await pool.read());
  return {
    node: node as unknown as NodeContext,
    store,
    record: () => record,
    isBusy: () => true,
    wake() {},
    signal: ended.signal,
  };
}

export async function primaryOf(change: RecordChange = {}, backing = "files") {
  const parts = await machine(backing);
  await parts.pool.createLive(1, {}, signal);
  const context = await contextOf(parts.pool, change);
  const role = new PrimaryRole(context);
  const request = { id: "volume", since: 1, snapshots: [], isFull: false, maxAgeMs: 0 };
  const offer = () => role.offer("b", request, async () => undefined, signal);
  return { ...parts, store: context.store, role, offer };
}

/** Each file ends up with 8 KiB, which keep an extent of 12 MiB. */
export const wasteBlocks = (
  prefix: string,
  count: number,
) => `for n in $(seq ${count}); do f=$(printf '${prefix} \\377'$n)
  fallocate -l 12M "$f"; dd if=/dev/urandom of="$f" bs=8k count=1 conv=notrunc,fsync; truncate -s 8k "$f"; done; sync -f .`;
