/** What the tests of the procedures do to one node and to three. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspectWal } from "@revoada/consensus-raft";
import { nodeDisk } from "@revoada/fabric/node";
import { expect, onTestFinished } from "vitest";
import type { DatabaseCluster, Machine } from "./database-cluster.ts";

/** Names the procedure in a failure, and prints how long it took. */
export async function step(name: string, work: () => Promise<void>): Promise<void> {
  const startedMs = performance.now();
  await work().catch((cause: unknown) => {
    throw new Error(`${name} failed`, { cause });
  });
  console.log(`${name}: ${Math.round((performance.now() - startedMs) / 1000)} s`);
}

/** Flips a byte among the last records of the log. */
export async function corruptLog({ directory }: Machine): Promise<void> {
  const segment = (await inspectWal(nodeDisk(directory))).segments.findLast(({ usedBytes }) => usedBytes > 4_096);
  const path = join(directory, "wal", segment?.name ?? "");
  const bytes = readFileSync(path);
  const at = (segment?.usedBytes ?? 0) - 2_000;
  bytes[at] = (bytes[at] ?? 0) ^ 0xff;
  writeFileSync(path, bytes);
}

export function damageStore({ directory }: Machine): void {
  const path = join(directory, "store/data.mdb");
  writeFileSync(path, readFileSync(path).fill(0xff, 16_384));
}

/** Gives a machine a small disk. Returns a function that fills it while `work` runs. */
export function smallDisk(cluster: DatabaseCluster, label: string): (work: () => Promise<void>) => Promise<void> {
  const disk = join(cluster.folder, label);
  mkdirSync(disk);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=512m,mode=755", "disk", disk]);
  onTestFinished(() => void spawnSync("umount", ["--lazy", disk]));
  return async (work) => {
    const filler = join(disk, "filler");
    spawnSync("dd", ["if=/dev/zero", `of=${filler}`, "bs=1M", "count=512"]);
    await work().finally(() => rmSync(filler));
  };
}

export async function drainAndUncordon(cluster: DatabaseCluster, node: string): Promise<void> {
  await cluster.run(`cordon ${node}`);
  await cluster.expectDatabase("undisturbed");
  await cluster.run(`drain ${node} --timeout=60s`);
  await cluster.run(`uncordon ${node}`);
  await cluster.expectDatabase("restarted");
}

export async function backUpAndRestore(cluster: DatabaseCluster, machine: Machine): Promise<void> {
  const backup = join(cluster.folder, "backup.rvds");
  await machine.run(`snapshot save ${backup}`);
  await cluster.run("create configmap later");
  await machine.run(`snapshot restore --yes ${backup}`);
  await cluster.run("get configmap later", 1);
  await cluster.expectDatabase("undisturbed");
}

export async function expectLabel(cluster: DatabaseCluster, node: string): Promise<void> {
  expect((await cluster.run("get nodes -l disk=fast -o name")).out).toBe(`node/${node}`);
}
