/** Process statistics, clocks and output of the host. */
import { globSync, readFileSync } from "node:fs";

/** Linux reports CPU time to user space in hundredths of a second, regardless of the kernel tick. */
const ticksPerSecond = 100;

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** CPU seconds used by a process since it started, or NaN if unavailable. */
export function cpuSecondsOf(pid: number): number {
  return cpuSecondsIn(readOrEmpty(`/proc/${pid}/stat`));
}

/** The same with all its descendants, those that have ended too. */
export function treeCpuSecondsOf(pid: number): number {
  const stat = readOrEmpty(`/proc/${pid}/stat`);
  const children = globSync(`/proc/${pid}/task/*/children`).flatMap((path) => readOrEmpty(path).match(/\d+/g) ?? []);
  // A child that has just ended has no figure. It is in its parent's next one.
  const childSeconds = children.reduce((sum, child) => sum + (treeCpuSecondsOf(Number(child)) || 0), 0);
  return cpuSecondsIn(stat) + endedChildrenSecondsIn(stat) + childSeconds;
}

/** Splits a line of proc(5) behind the name of the program, which is in brackets and may hold anything. */
function fieldsIn(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** The user and system time of all threads. */
export function cpuSecondsIn(stat: string): number {
  const fields = fieldsIn(stat);
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

function endedChildrenSecondsIn(stat: string): number {
  const fields = fieldsIn(stat);
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
}

/** Bytes that a process has sent to disks, in whole pages, or NaN if unavailable. */
export function writtenBytesOf(pid: number): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readOrEmpty(`/proc/${pid}/io`))?.[1]);
}

/** Resident bytes of a process, or NaN if unavailable. */
export function residentBytesOf(pid: number): number {
  return residentBytesIn(readOrEmpty(`/proc/${pid}/status`));
}

export function residentBytesIn(status: string): number {
  return Number(/^VmRSS:\s*(\d+) kB$/m.exec(status)?.[1] ?? Number.NaN) * 1024;
}

/** Peak resident bytes of a process, or NaN if unavailable. */
export function peakResidentBytesOf(pid: number): number {
  return peakResidentBytesIn(readOrEmpty(`/proc/${pid}/status`));
}

export function peakResidentBytesIn(status: string): number {
  return Number(/^VmHWM:\s*(\d+) kB$/m.exec(status)?.[1] ?? Number.NaN) * 1024;
}

/** Milliseconds of the host's monotonic clock: the same in every process. */
export function hostMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

export { setTimeout as pause } from "node:timers/promises";

/** The kind of file system that holds `path`, as the host names it. */
export function fileSystemOf(path: string): string {
  return fileSystemIn(readOrEmpty("/proc/mounts"), path);
}

/** Uses the deepest mount that contains `path`, and the last of several on one mount point. */
export function fileSystemIn(mounts: string, path: string): string {
  let found = { place: "", kind: "a file system of unknown kind" };
  for (const line of mounts.split("\n")) {
    const [, place = "", kind = ""] = line.split(" ");
    const holds = place === "/" || path === place || path.startsWith(`${place}/`);
    if (place !== "" && holds && place.length >= found.place.length) found = { place, kind };
  }
  return found.kind;
}

/** How long `work` takes. */
export async function elapsedMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** Prints a line. */
export function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
