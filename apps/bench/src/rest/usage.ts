/** What the machines of a side use during a while. Each is read through its own `/proc`, so other programs of the host do not count. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "@revoada/harness/machines";
import { unlessCode } from "@revoada/utils";
import { pause, residentBytesIn } from "../host.ts";
import { type CpuShares, cpuSharesOf, parseStat, type ProcessStat, ticksPerSecond } from "./cpu-shares.ts";
import type { Side } from "./side.ts";

/** After the highest process id, Linux continues with this one. */
const lowestReusedPid = 300;

export interface MachineUsage {
  /** In percent of one core. */
  readonly cpu: CpuShares & { readonly all: number; readonly mainThread: number };
  /** Of processes and threads. */
  readonly startsPerSecond: number;
  /** At the end. */
  readonly daemonBytes: number;
}

export interface Usage {
  readonly machines: readonly MachineUsage[];
  /** Everything on the host, kernel threads included, in percent of one core for each machine. */
  readonly hostPercent: number;
}

interface Sample {
  readonly atMs: number;
  readonly seconds: CpuShares & { readonly mainThread: number };
  readonly lastPid: number;
  readonly maxPid: number;
  readonly daemonBytes: number;
}

async function sample(machine: Machine, { daemon, helperProgram }: Side): Promise<Sample> {
  // These two depend on the namespace of their reader.
  const pids = await machine.run("cat", "/proc/sys/kernel/ns_last_pid", "/proc/sys/kernel/pid_max");
  const [lastPid = Number.NaN, maxPid = Number.NaN] = pids.split("\n").map(Number);
  const root = `/proc/${machine.pid}/root`;
  const read = (path: string): Promise<string> => readFile(join(root, path), "utf8");
  const daemonPid = Number(await read(`run/${daemon}.pid`));
  const processes: ProcessStat[] = [];
  const helperPids: number[] = [];
  for (const entry of (await readdir(join(root, "proc"))).filter((name) => /^\d+$/.test(name))) {
    const files = [read(`proc/${entry}/stat`), read(`proc/${entry}/cmdline`)];
    const [stat, commandLine] = (await Promise.all(files).catch(unlessCode("ENOENT", "ESRCH"))) ?? [];
    if (stat !== undefined) processes.push(parseStat(stat));
    if (helperProgram !== undefined && commandLine?.startsWith(`${helperProgram}\0`)) helperPids.push(Number(entry));
  }
  const mainThread = parseStat(await read(`proc/${daemonPid}/task/${daemonPid}/stat`)).ownSeconds;
  return {
    atMs: performance.now(),
    seconds: { ...cpuSharesOf(processes, daemonPid, helperPids), mainThread },
    lastPid,
    maxPid,
    daemonBytes: residentBytesIn(await read(`proc/${daemonPid}/status`)),
  };
}

function usageBetween(before: Sample, after: Sample): MachineUsage {
  const seconds = (after.atMs - before.atMs) / 1_000;
  const percent = (part: keyof Sample["seconds"]): number =>
    (100 * (after.seconds[part] - before.seconds[part])) / seconds;
  const shares: CpuShares = {
    daemon: percent("daemon"),
    children: percent("children"),
    helpers: percent("helpers"),
    runtime: percent("runtime"),
    others: percent("others"),
  };
  const all = shares.daemon + shares.children + shares.helpers + shares.runtime + shares.others;
  const wrapped = after.lastPid < before.lastPid ? after.maxPid - lowestReusedPid : 0;
  // One of them has taken the second sample.
  const starts = after.lastPid + wrapped - before.lastPid - 1;
  return {
    cpu: { ...shares, all, mainThread: percent("mainThread") },
    startsPerSecond: starts / seconds,
    daemonBytes: after.daemonBytes,
  };
}

async function hostBusySeconds(): Promise<number> {
  const [, user, nice, system, , , irq, softIrq] = (await readFile("/proc/stat", "utf8")).split(/\s+/, 8);
  return [user, nice, system, irq, softIrq].reduce((sum, ticks) => sum + Number(ticks), 0) / ticksPerSecond;
}

export async function measureUsage(side: Side, forMs: number): Promise<Usage> {
  const sampleAll = (): Promise<readonly Sample[]> => Promise.all(side.machines.map((one) => sample(one, side)));
  const before = await sampleAll();
  const busyBeforeSeconds = await hostBusySeconds();
  await pause(forMs);
  const busySeconds = (await hostBusySeconds()) - busyBeforeSeconds;
  const after = await sampleAll();
  return {
    machines: before.map((first, at) => usageBetween(first, after[at] as Sample)),
    hostPercent: (100 * busySeconds) / (forMs / 1_000) / side.machines.length,
  };
}
