import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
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

/** The resource usage of a cgroup, where the kernel reports it. */
export interface GroupUsage {
  readonly cpuNanoseconds?: number;
  /** The working set: usage without inactive file pages. */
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
 * A cgroup: one directory per hierarchy, starting with the one that tracks processes. It has no other state, so any
 * process can open it.
 */
export class ControlGroup {
  readonly directories: readonly string[];

  constructor(directories: readonly string[]) {
    this.directories = directories;
  }

  /** Moves a process into the group. Returns false if that fails. */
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

  /** Creates a child group, which inherits the limits. */
  below(name: string): ControlGroup {
    const directories = this.directories.map((directory) => join(directory, name));
    for (const directory of directories) mkdirSync(directory, { recursive: true });
    return new ControlGroup(directories);
  }

  /** Sends SIGKILL to every process. Repeat until the group is empty: without `cgroup.kill` this is not atomic. */
  kill(): void {
    const tracking = this.directories[0] ?? "";
    if (tryWrite(join(tracking, "cgroup.kill"), "1")) return;
    // Prevents forks, so that repeated kills terminate.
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

  /** Sets the CPU weight. */
  weigh(requestMillis?: number): void {
    this.#set(weightFiles(requestMillis));
  }

  /** Writes the files that exist. Returns true if any was written. */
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

  /** Removes the group. Returns false while it is busy. */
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

/** Returns false if the process does not exist. */
export function sendSignal(pid: number, signal: NodeJS.Signals): boolean {
  try {
    // A failed spawn has pid 0, which would signal this process group.
    return pid > 0 && process.kill(pid, signal);
  } catch {
    return false;
  }
}

/** The root of a supervisor's groups in one hierarchy. */
interface GroupRoot {
  readonly directory: string;
  /** The supervisor moves to the first of these that accepts it, before it removes the root. */
  readonly exits: readonly string[];
}

/** The supervisor's own group, so that it survives a kill of the daemon's cgroup. */
const ownName = "supervisor";

/** The groups below one directory of each hierarchy. */
export class ControlGroups {
  readonly #roots: readonly GroupRoot[];

  private constructor(roots: readonly GroupRoot[]) {
    this.#roots = roots;
  }

  /**
   * Creates the root `name` in every usable hierarchy. Returns undefined without permission.
   *
   * On a hybrid host, version 2 tracks and kills processes and version 1 limits them. `own` is the path of this
   * process's group in version 2.
   */
  static open(name: string, hierarchies: readonly Hierarchy[], own: string = ownGroup()): ControlGroups | undefined {
    const unified = hierarchies.find(({ version }) => version === 2);
    const legacy = hierarchies.filter(({ version }) => version === 1);
    // `pids` first: without version 2 it is the one that tracks processes.
    const order = ["pids", "memory", "cpu", "cpuacct"];
    const rank = (one: Hierarchy): number =>
      Math.min(...one.controllers.map((controller) => order.indexOf(controller)));
    const inOrder = [...(unified === undefined ? [] : [unified]), ...legacy.toSorted((a, b) => rank(a) - rank(b))];
    const roots = inOrder.flatMap((hierarchy) => makeRoot(hierarchy, name, hierarchy.version === 2 ? own : "/") ?? []);
    return roots.length === 0 ? undefined : new ControlGroups(roots);
  }

  get directories(): readonly string[] {
    return this.#roots.map(({ directory }) => directory);
  }

  /** Moves the supervisor out of the daemon's group, in the tracking hierarchy only. Returns false if the kernel refuses. */
  enter(pid: number): boolean {
    return new ControlGroup(this.group(ownName).directories.slice(0, 1)).add(pid);
  }

  /** Moves the supervisor out and removes all groups. No program may be running. */
  leave(pid: number): void {
    for (const { directory, exits } of this.#roots) {
      exits.some((exit) => tryWrite(join(exit, "cgroup.procs"), String(pid)));
      removeTree(directory);
    }
  }

  /** Opens or creates the group at `path` below the root. */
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

  /** The limits that this machine can enforce. */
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

function ownGroup(): string {
  return read("/proc/self/cgroup")?.match(/^0::(.*)$/m)?.[1] ?? "/";
}

/**
 * Enables the available controllers for the children of a version 2 group, unless it has processes of its own. There
 * the kernel accepts `pids` and `cpu`, but makes the group threaded, and its children can no longer hold processes.
 * The top of the hierarchy is exempt; it is the only group without `cgroup.type`.
 */
function passControllersOn(directory: string): void {
  const file = join(directory, "cgroup.subtree_control");
  if (!existsSync(file)) return;
  if (existsSync(join(directory, "cgroup.type")) && read(join(directory, "cgroup.procs")) !== "") return;
  const enabled = (read(file) ?? "").split(" ");
  const available = (read(join(directory, "cgroup.controllers")) ?? "").split(" ");
  for (const controller of ["memory", "pids", "cpu", "io"]) {
    if (available.includes(controller) && !enabled.includes(controller)) tryWrite(file, `+${controller}`);
  }
}

/**
 * Makes the root in the highest group above `own` that this user may manage: the top of the hierarchy for root, else
 * the subtree that was delegated, such as `user@1000.service`.
 */
function makeRoot({ mountPoint }: Hierarchy, name: string, own: string): GroupRoot | undefined {
  const parts = own.split("/").filter(Boolean);
  // A group outside the cgroup namespace is reported with `..`.
  const path = parts.includes("..") ? [] : parts;
  for (let depth = 0; depth <= path.length; depth += 1) {
    const parent = join(mountPoint, ...path.slice(0, depth));
    if ((read(join(parent, "cgroup.type")) ?? "domain") !== "domain") return undefined;
    let directory = parent;
    try {
      // Moving a process takes write access to this file in the common ancestor of both groups.
      accessSync(join(parent, "cgroup.procs"), constants.W_OK);
      for (const part of name.split("/")) {
        passControllersOn(directory);
        directory = join(directory, part);
        mkdirSync(directory, { recursive: true });
        // As with kubelet, all pods together weigh as much as all CPUs.
        new ControlGroup([directory]).weigh(availableParallelism() * 1000);
      }
      return { directory, exits: [parent, join(mountPoint, ...path)] };
    } catch {
      continue;
    }
  }
  return undefined;
}
