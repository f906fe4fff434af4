import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import {
  type GroupFiles,
  type GroupLimits,
  type Hierarchy,
  limitFiles,
  swapFiles,
  weightFiles,
} from "../core/agent/control-group-files.ts";

/** What the processes of a group have used, as far as the kernel tells. */
export interface GroupUsage {
  readonly cpuNanoseconds?: number;
  /** Without file pages that the kernel can drop at once. */
  readonly memoryBytes?: number;
  readonly processes?: number;
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8").trim();
  } catch {
    return undefined;
  }
}

function tryWrite(path: string, text: string): boolean {
  try {
    writeFileSync(path, text);
    return true;
  } catch {
    return false;
  }
}

function readNumber(path: string): number | undefined {
  const text = read(path);
  return text === undefined || text === "" || Number.isNaN(Number(text)) ? undefined : Number(text);
}

/** One value of a file of `name value` lines. */
function readField(path: string, name: string): number | undefined {
  const line = read(path)
    ?.split("\n")
    .find((one) => one.startsWith(`${name} `));
  return line === undefined ? undefined : Number(line.slice(name.length + 1));
}

function subdirectories(directory: string): readonly string[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => join(directory, entry.name));
  } catch {
    return [];
  }
}

/**
 * One control group: a directory in each hierarchy in use, the one that tracks processes first.
 *
 * Its directories are all there is to it, so that another process can open the same group by them.
 */
export class ControlGroup {
  readonly directories: readonly string[];

  constructor(directories: readonly string[]) {
    this.directories = directories;
  }

  /** Moves a process into the group. False where the process has ended or the kernel refuses. */
  add(pid: number): boolean {
    return this.directories.every((directory) => tryWrite(join(directory, "cgroup.procs"), String(pid)));
  }

  /** The processes of the group and of groups below it. */
  processes(): readonly number[] {
    const collect = (directory: string): readonly number[] => [
      ...(read(join(directory, "cgroup.procs")) ?? "").split("\n").filter(Boolean).map(Number),
      ...subdirectories(directory).flatMap(collect),
    ];
    return collect(this.directories[0] ?? "");
  }

  /** A group inside this one, with its limits. */
  below(name: string): ControlGroup {
    const directories = this.directories.map((directory) => join(directory, name));
    for (const directory of directories) mkdirSync(directory, { recursive: true });
    return new ControlGroup(directories);
  }

  /** Sends SIGKILL to every process. Where the kernel cannot do that at once, call it until none is left. */
  kill(): void {
    const tracking = this.directories[0] ?? "";
    if (tryWrite(join(tracking, "cgroup.kill"), "1")) return;
    // Nothing can fork from here on, so that repeated kills come to an end.
    if (!tryWrite(join(tracking, "cgroup.freeze"), "1")) tryWrite(join(tracking, "pids.max"), "0");
    for (const pid of this.processes()) sendSignal(pid, "SIGKILL");
  }

  /** Sets limits, and returns the names of those that this machine cannot enforce. */
  limit(limits: GroupLimits): readonly string[] {
    const { memoryBytes, cpuRequestMillis } = limits;
    const missing = Object.entries(limitFiles(limits)).filter(([, files]) => !this.#set(files));
    this.weigh(cpuRequestMillis);
    if (memoryBytes !== undefined) this.#set(swapFiles(memoryBytes));
    return missing.map(([name]) => name);
  }

  /** Sets its share of the processors where they are short. */
  weigh(requestMillis?: number): void {
    this.#set(weightFiles(requestMillis));
  }

  /** Writes those of the files that exist; true where one was written. */
  #set(files: GroupFiles): boolean {
    let isSet = false;
    for (const directory of this.directories) {
      for (const [name, text] of Object.entries(files)) {
        if (existsSync(join(directory, name)) && tryWrite(join(directory, name), text)) isSet = true;
      }
    }
    return isSet;
  }

  /** How many processes the kernel killed because the group was out of memory. */
  memoryKills(): number {
    const counts = this.directories.map(
      (directory) =>
        readField(join(directory, "memory.events"), "oom_kill") ??
        readField(join(directory, "memory.oom_control"), "oom_kill") ??
        0,
    );
    return Math.max(0, ...counts);
  }

  usage(): GroupUsage {
    const first = (look: (directory: string) => number | undefined): number | undefined =>
      this.directories.map(look).find((value) => value !== undefined);
    const cpuNanoseconds = first((directory) => {
      const microseconds = readField(join(directory, "cpu.stat"), "usage_usec");
      return microseconds === undefined ? readNumber(join(directory, "cpuacct.usage")) : microseconds * 1000;
    });
    const memoryBytes = first((directory) => {
      const used =
        readNumber(join(directory, "memory.current")) ?? readNumber(join(directory, "memory.usage_in_bytes"));
      if (used === undefined) return undefined;
      const statistics = join(directory, "memory.stat");
      const idle = readField(statistics, "total_inactive_file") ?? readField(statistics, "inactive_file") ?? 0;
      return Math.max(0, used - idle);
    });
    return {
      processes: this.processes().length,
      ...(cpuNanoseconds === undefined ? {} : { cpuNanoseconds }),
      ...(memoryBytes === undefined ? {} : { memoryBytes }),
    };
  }

  /** Removes the empty group. False where the kernel still holds it. */
  remove(): boolean {
    return this.directories.map(removeTree).every(Boolean);
  }
}

/** Removes a control group's directory and those below it: their files cannot and need not be deleted. */
function removeTree(directory: string): boolean {
  for (const below of subdirectories(directory)) removeTree(below);
  try {
    rmdirSync(directory);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT";
  }
}

/** Sends a signal; false where the process has ended. */
export function sendSignal(pid: number, signal: NodeJS.Signals): boolean {
  try {
    // A failed spawn has pid 0, which would signal this process group.
    return pid > 0 && process.kill(pid, signal);
  } catch {
    return false;
  }
}

/** The directory of one hierarchy that all groups of a supervisor are below. */
interface GroupRoot {
  readonly directory: string;
  /** Where it was made: processes that leave it go there. */
  readonly parent: string;
}

/** The group of the supervisor itself, so that nothing that ends the node's group ends it too. */
const ownName = "supervisor";

/** The groups below one directory of each hierarchy. */
export class ControlGroups {
  readonly #roots: readonly GroupRoot[];

  private constructor(roots: readonly GroupRoot[]) {
    this.#roots = roots;
  }

  /**
   * Makes the directory `name` in every hierarchy that is of use; undefined where this process may not make control groups.
   *
   * Version 2 tracks and kills processes where it is mounted, also beside version 1 (a hybrid host), whose controllers then limit them.
   */
  static open(name: string, hierarchies: readonly Hierarchy[]): ControlGroups | undefined {
    const unified = hierarchies.find(({ version }) => version === 2);
    const legacy = hierarchies.filter(({ version }) => version === 1);
    // `pids` first: without version 2 it is the one that tracks processes.
    const order = ["pids", "memory", "cpu", "cpuacct"];
    const rank = (one: Hierarchy): number =>
      Math.min(...one.controllers.map((controller) => order.indexOf(controller)));
    const inOrder = [...(unified === undefined ? [] : [unified]), ...legacy.toSorted((a, b) => rank(a) - rank(b))];
    const roots = inOrder.flatMap((hierarchy) => makeRoot(hierarchy, name) ?? []);
    return roots.length === 0 ? undefined : new ControlGroups(roots);
  }

  get directories(): readonly string[] {
 return this.#roots.map(({ directory }) => directory);
 }

  /** Takes the supervisor out of the group of the node. Its share of processors and memory stays that of the node where version 1 counts them. */
  enter(pid: number): void {
    new ControlGroup(this.group(ownName).directories.slice(0, 1)).add(pid);
  }

  /** Takes the supervisor out again, and removes all groups. Call it when nothing runs any more. */
  leave(pid: number): void {
    for (const { directory, parent } of this.#roots) {
      tryWrite(join(parent, "cgroup.procs"), String(pid));
      removeTree(directory);
    }
  }

  /** The group at `path` below the root, made where it is missing. */
  group(path: string): ControlGroup {
    const directories = this.#roots.map((root) => {
      let { directory } = root;
      for (const part of path.split("/")) {
        passControllersOn(directory);
        directory = join(directory, part);
        mkdirSync(directory, { recursive: true });
      }
      return directory;
    });
    return new ControlGroup(directories);
  }

  /** Names of the pods that have groups. */
  names(): readonly string[] {
    return subdirectories(this.#roots[0]?.directory ?? "")
      .map((directory) => directory.slice(directory.lastIndexOf("/") + 1))
      .filter((name) => name !== ownName);
  }

  /** The limits that groups here can have. */
  limits(): readonly string[] {
    const files = {
      memory: ["memory.max", "memory.limit_in_bytes"],
      cpu: ["cpu.max", "cpu.cfs_quota_us"],
      processes: ["pids.max"],
    };
    const probe = this.group("probe");
    const has = (name: string): boolean => probe.directories.some((directory) => existsSync(join(directory, name)));
    const found = Object.entries(files).filter(([, names]) => names.some(has));
    probe.remove();
    return found.map(([name]) => name);
  }
}

/** Lets the groups below a directory of version 2 have controllers, each that is there. Version 1 has no such file. */
function passControllersOn(directory: string): void {
  const file = join(directory, "cgroup.subtree_control");
  if (!existsSync(file)) return;
  const enabled = (read(file) ?? "").split(" ");
  const available = (read(join(directory, "cgroup.controllers")) ?? "").split(" ");
  for (const controller of ["memory", "pids", "cpu"]) {
    if (available.includes(controller) && !enabled.includes(controller)) tryWrite(file, `+${controller}`);
  }
}

/** At the top of the hierarchy, or below this process's own group where only that was delegated to its user. */
function makeRoot({ version, mountPoint }: Hierarchy, name: string): GroupRoot | undefined {
  const own = version === 2 ? (read("/proc/self/cgroup") ?? "").match(/^0::(.*)$/m)?.[1] : undefined;
  for (const parent of [mountPoint, ...(own === undefined ? [] : [join(mountPoint, own)])]) {
    let directory = parent;
    try {
      for (const part of name.split("/")) {
        passControllersOn(directory);
        directory = join(directory, part);
        mkdirSync(directory, { recursive: true });
        // All pods together may have all processors, as those of kubelet.
        new ControlGroup([directory]).weigh(availableParallelism() * 1000);
      }
      return { directory, parent };
    } catch {
      continue;
    }
  }
  return undefined;
}
