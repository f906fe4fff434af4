import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { unmountBelow } from "@revoada/utils/runtime";
import { onTestFinished } from "vitest";
import { btrfsPools } from "../src/btrfs/btrfs-pools.ts";
import { whyNoStandbyVolumes } from "../src/factory.ts";
import type { NodeContext } from "../src/node/context.ts";
import { Pacer } from "../src/node/pacer.ts";
import type { Pool } from "../src/node/pool.ts";
import { PrimaryRole } from "../src/node/primary-role.ts";
import type { RoleContext } from "../src/node/role.ts";
import { Store } from "../src/node/store.ts";
import { unmountPools } from "../src/unmount.ts";
import { recordWith } from "./situations.ts";

export const canRun = process.getuid?.() === 0 && (await whyNoStandbyVolumes()) === undefined;
export const sizeBytes = 16 * 2 ** 20;
export const signal: AbortSignal = new AbortController().signal;
export const shell = (cwd: string, script: string) =>
  execFileSync("sh", ["-ec", script], { cwd, encoding: "utf8", stdio: "pipe" });

export async function machine(backing: string) {
  const folder = mkdtempSync(join(tmpdir(), "revoada-pools-"));
  onTestFinished(async () => {
    await unmountPools(folder);
    await unmountBelow(folder);
    rmSync(folder, { recursive: true });
  });
  const poolDirectory = backing === "files" ? undefined : join(folder, "disk");
  if (poolDirectory !== undefined) shell(folder, "truncate -s 3G raw; mkfs.btrfs -q raw; mkdir disk; mount raw disk");
  let reserveBytes: number | undefined;
  const fillDisk = () => void (reserveBytes = 2 ** 50);
  const pools = await btrfsPools({
    directory: join(folder, "standby"),
    poolDirectory,
    reserveBytes: () => reserveBytes,
  });
  const make = async (id: string) => {
    await pools.create(id, sizeBytes);
    const pool = (await pools.open(id)) as Pool;
    await pool.read();
    return pool;
  };
  return { folder, pools, make, fillDisk, pool: await make("volume") };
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
