import { existsSync, readFileSync } from "node:fs";
import { cpus, freemem, totalmem, uptime } from "node:os";
import type { MachineUsage } from "../../contract/pod-usage.ts";
import { machineCpu } from "../../core/metrics/kernel-files.ts";

/**
 * A file of `/proc` or a cgroup; empty if there is none. These touch no disk, so they are read outside the thread pool, which syncs the log.
 * Half of the names belong to the other cgroup version, and an exception costs more than the check.
 */
export function readKernelFile(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  } catch {
    return "";
  }
}

/** CPU and memory of this machine. On Linux, `freemem` is `MemAvailable`, by which pods are evicted too. */
export function machineUsage(stat: string = readKernelFile("/proc/stat")): MachineUsage {
  const seconds =
    machineCpu(stat).cpuSeconds ??
    cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0) / 1000;
  return {
    cores: stat.match(/^cpu\d/gm)?.length ?? cpus().length,
    cpuNanoseconds: Math.round(seconds * 1e9),
    memoryBytes: totalmem(),
    usedMemoryBytes: totalmem() - freemem(),
    uptimeMs: Math.round(uptime() * 1000),
  };
}
