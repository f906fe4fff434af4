import { readdirSync, readFileSync, writeFileSync } from "node:fs";

/** The file's text; empty if it does not exist, as when a process exits between two reads. */
export function readIfPresent(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** Matches a container's cgroup under the cgroupfs and systemd drivers, and not that of CRI-O's `conmon`. */
function cgroupPattern(containerId: string): string {
  if (!/^[0-9a-f]{64}$/.test(containerId)) throw new Error(`invalid container id "${containerId}"`);
  return `(?:/|cri-containerd[-:]|crio-)${containerId}(?:\\.scope)?`;
}

/** The processes in a container's cgroup, found without the runtime. */
export function processesOf(containerId: string): readonly number[] {
  const pattern = new RegExp(cgroupPattern(containerId));
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name) && pattern.test(readIfPresent(`/proc/${name}/cgroup`)))
    .map(Number);
}

export function signalProcess(pid: number, signal: string): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** Signals the processes that the runtime started, which leaves it to them to stop their children. */
export function signalContainer(containerId: string, signal: string): void {
  const pids = processesOf(containerId);
  const parentOf = (pid: number): number => Number(/^PPid:\s*(\d+)/m.exec(readIfPresent(`/proc/${pid}/status`))?.[1]);
  for (const pid of pids.filter((one) => !pids.includes(parentOf(one)))) signalProcess(pid, signal);
}

/** Kills every process in a container's cgroup. */
export function killContainer(containerId: string): void {
  const pids = processesOf(containerId);
  if (pids.length === 0) return;
  const unified = new RegExp(`^0::(.*${cgroupPattern(containerId)})`, "m");
  const path = unified.exec(readIfPresent(`/proc/${pids[0]}/cgroup`))?.[1];
  try {
    // Unlike signals to single processes, this cannot miss a concurrent fork.
    if (path !== undefined) return writeFileSync(`/sys/fs/cgroup${path}/cgroup.kill`, "1", { flag: "r+" });
  } catch {
    // cgroup v1, or Linux before 5.14.
  }
  for (const pid of pids) signalProcess(pid, "SIGKILL");
}
