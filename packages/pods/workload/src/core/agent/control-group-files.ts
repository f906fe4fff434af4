/** The resource limits of a program. */
export interface GroupLimits {
  readonly memoryBytes?: number;
  /** The CPU limit in millicores. */
  readonly cpuMillis?: number;
  /** The CPU weight under contention, in millicores. */
  readonly cpuRequestMillis?: number;
  readonly processes?: number;
}

/** A mounted cgroup hierarchy. Those of version 1 are identified by their controllers. */
export interface Hierarchy {
  readonly version: 1 | 2;
  readonly mountPoint: string;
  readonly controllers: readonly string[];
}

/** Values by cgroup file name, for both cgroup versions. Only files that exist are written. */
export type GroupFiles = Readonly<Record<string, string>>;

const usedControllers = ["memory", "pids", "cpu", "cpuacct"];

/** The weight of a program without a CPU request: small, but enough not to starve. */
const defaultRequestMillis = 100;

/** The hierarchies in the text of `/proc/self/mountinfo` (proc_pid_mountinfo(5)), each once. `also` names further controllers to look for. */
export function parseHierarchies(mountInfo: string, also: readonly string[] = []): readonly Hierarchy[] {
  const found: Hierarchy[] = [];
  for (const line of mountInfo.split("\n")) {
    const [mount = "", filesystem = ""] = line.split(" - ");
    const mountPoint = (mount.split(" ")[4] ?? "").replaceAll("\\040", " ");
    const [type, , options = ""] = filesystem.split(" ");
    if (type === "cgroup2") found.push({ version: 2, mountPoint, controllers: [] });
    if (type !== "cgroup") continue;
    const controllers = options
      .split(",")
      .filter((option) => usedControllers.includes(option) || also.includes(option));
    if (controllers.length > 0) found.push({ version: 1, mountPoint, controllers });
  }
  const first = new Map(found.toReversed().map((one) => [`${one.version}:${one.controllers.join()}`, one]));
  return [...first.values()].toReversed();
}

/** A run's own cgroups, given `/proc/PID/cgroup`. In a hierarchy where it has none, it shares that of the daemon, which must not count. */
export function groupsOfRun(
  { pod, program, containerId }: { readonly pod: string; readonly program: string; readonly containerId?: string },
  membership: string,
  hierarchies: readonly Hierarchy[],
): readonly (Hierarchy & { readonly path: string })[] {
  return [...membership.matchAll(/^\d+:([^:]*):(.*)$/gm)].flatMap(([, names = "", path = ""]) => {
    const hierarchy = hierarchies.find(({ controllers: [first = ""] }) => names.split(",").includes(first));
    const parts = path.split("/");
    const own = parts.findIndex((part, at) =>
      containerId === undefined ? part === program && parts[at - 1] === pod : part.includes(containerId),
    );
    return hierarchy === undefined || own < 0 ? [] : { ...hierarchy, path: parts.slice(0, own + 1).join("/") };
  });
}

/** The CPU weight: shares for version 1, converted for version 2 as container runtimes do. */
export function weightFiles(requestMillis: number = defaultRequestMillis): GroupFiles {
  const shares = Math.min(262_144, Math.max(2, Math.round((requestMillis * 1024) / 1000)));
  const weight = Math.round(1 + ((shares - 2) * 9999) / 262_142);
  return { "cpu.weight": `${weight}`, "cpu.shares": `${shares}` };
}

/** The files that enforce each limit. */
export function limitFiles({ memoryBytes, cpuMillis, processes }: GroupLimits): Readonly<Record<string, GroupFiles>> {
  const quota = Math.max(1_000, (cpuMillis ?? 0) * 100);
  return {
    ...(memoryBytes === undefined
      ? {}
      : { memory: { "memory.max": `${memoryBytes}`, "memory.limit_in_bytes": `${memoryBytes}` } }),
    ...(processes === undefined ? {} : { processes: { "pids.max": `${processes}` } }),
    ...(cpuMillis === undefined ? {} : { cpu: { "cpu.max": `${quota} 100000`, "cpu.cfs_quota_us": `${quota}` } }),
  };
}

/** Accompanies a memory limit: disables swap and makes the OOM killer kill the whole group. */
export function swapFiles(memoryBytes: number): GroupFiles {
  return { "memory.swap.max": "0", "memory.memsw.limit_in_bytes": `${memoryBytes}`, "memory.oom.group": "1" };
}
