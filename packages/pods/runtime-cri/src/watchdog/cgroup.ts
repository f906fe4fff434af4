import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";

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

/** The directory of a container's own cgroup of version 2, given one of its processes. Undefined if it has none, as in a virtual machine. */
export function unifiedGroupOf(containerId: string, pid: number): string | undefined {
  const unified = new RegExp(`^0::(.*${cgroupPattern(containerId)})`, "m");
  const path = unified.exec(readIfPresent(`/proc/${pid}/cgroup`))?.[1];
  if (path === undefined) return undefined;
  // The second is where systemd mounts it beside version 1.
  return [`/sys/fs/cgroup${path}`, `/sys/fs/cgroup/unified${path}`].find((directory) => existsSync(directory));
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
  if (pids[0] === undefined) return;
  const group = unifiedGroupOf(containerId, pids[0]);
  try {
    // Unlike signals to single processes, this cannot miss a concurrent fork.
    if (group !== undefined) return writeFileSync(`${group}/cgroup.kill`, "1", { flag: "r+" });
  } catch {
    // cgroup v1, or Linux before 5.14.
  }
  for (const pid of pids) signalProcess(pid, "SIGKILL");
}
