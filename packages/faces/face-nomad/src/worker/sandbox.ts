import { existsSync, readdirSync } from "node:fs";
import { join, posix } from "node:path";
import type { RunMount } from "@revoada/fabric";
import { isMemoryMount } from "@revoada/utils/runtime";
import { type FaceWorkerContext, keepInMemory, type ProgramSpec } from "@revoada/workload/internal/controller";
import { type Fields, own } from "../decode.ts";
import { quote } from "../errors.ts";
import { driverConfig } from "../job/driver-config.ts";
import { interpolate, interpolator, numericUser } from "../job/spec.ts";
import type { Task } from "../job/types.ts";
import { objectName } from "../names.ts";
import { type Assignment, taskEnvironment, taskVariables } from "../scheduler/environment.ts";
import { coreMHz, mebibyte } from "../scheduler/nodes.ts";
import { cpuMHzOf } from "../scheduler/pods.ts";
import type { AllocationDirectory, FileOwner } from "./directory.ts";
import { containerSettings, execIsolation } from "./isolation.ts";
import { resolvePath, type TaskPaths } from "./task-paths.ts";
import { isClaim } from "../job/volumes.ts";

/** What the tasks of an allocation share. */
export interface AllocationContext {
  readonly agent: FaceWorkerContext;
  readonly directory: AllocationDirectory;
  /** Changes with an update in place. */
  assignment: Assignment;
}

const keptRuns = 10;
/** Where a process sees the allocation's directory when it cannot enter the node's data directory. */
const mountedRoot = "/allocation";

/** A task's view of the node: its directories, environment and user. */
export class Sandbox {
  readonly context: AllocationContext;
  readonly #name: string;
  /** The variables that templates define. */
  templateEnvironment: Fields<string> = {};
  #diskReason = "the node could not mount a tmpfs there";
  /** By `secret.NAME.KEY`, once they are read. They are not part of the environment. */
  secrets: Fields<string> | undefined;
  /** Every path and argument is expanded with all variables. */
  #cached: { readonly inputs: readonly unknown[]; readonly variables: Fields<string> } | undefined;

  constructor(context: AllocationContext, name: string) {
    this.context = context;
    this.#name = name;
  }

  get task(): Task {
    return this.context.assignment.group.Tasks.find(({ Name }) => Name === this.#name) as Task;
  }

  /** The task's name in the runtime. */
  get program(): string {
    return objectName(this.#name);
  }

  /** The owner of files that the daemon writes for the task; undefined for the daemon's own user. */
  async owner(): Promise<FileOwner | undefined> {
    const { agent } = this.context;
    const { User, Driver } = this.task;
    if (User !== "" || Driver === "docker") return this.#fixedUser;
    const pod = { id: agent.uid, namespace: agent.pod().metadata.namespace ?? "default" };
    const runtime = agent.runtimes.find(({ manifest }) => !manifest.images);
    return (await runtime?.defaultUser?.(pod, this.program)) ?? this.#fixedUser;
  }

  /** The task's user, where its namespace does not decide. */
  get #fixedUser(): FileOwner | undefined {
    const { User, Driver } = this.task;
    if (process.getuid?.() !== 0) return undefined;
    return numericUser(User || (Driver === "docker" || this.#isNodeUser ? "" : "nobody"));
  }

  /** The default user of `exec` is `nobody` wherever the daemon can change the user. */
  get #isNodeUser(): boolean {
    const { User, Driver } = this.task;
    return this.context.agent.runsAsNodeUser && User === "" && !(Driver === "exec" && process.getuid?.() === 0);
  }

  get #secrets(): string {
    return join(this.context.directory.root, this.#name, "secrets");
  }

  /** What is not as in Nomad, once the directories exist. */
  notes(): readonly string[] {
    const isOnDisk = existsSync(this.#secrets) && !isMemoryMount(this.#secrets);
    return [
      ...(isOnDisk ? [`secrets/ is on disk, because ${this.#diskReason}`] : []),
      ...(this.#isNodeUser && this.task.Driver === "exec"
        ? ["not enforced, because the daemon is not root: the user nobody"]
        : []),
    ];
  }

  /** True if an artifact belongs into `secrets/` and that is empty, as after a reboot. */
  lacksSecretArtifacts(): boolean {
    const isSecret = (path: string): boolean => join(this.resolve(path), "/").startsWith(join(this.#name, "secrets/"));
    return (
      this.task.Artifacts.some(({ RelativeDest }) => isSecret(RelativeDest)) && readdirSync(this.#secrets).length === 0
    );
  }

  async create(): Promise<void> {
    // The sticky bit keeps tasks from replacing the directories that get mounted.
    this.context.directory.makeDirectory(this.#name, 0o1777);
    for (const name of ["local", "secrets", "tmp"]) this.context.directory.makeDirectory(join(this.#name, name));
    const sizeBytes = this.task.Resources.MemoryMB * mebibyte;
    this.#diskReason = (await keepInMemory(this.context.agent.runtime, this.#secrets, sizeBytes)) ?? this.#diskReason;
  }

  variables(fromTemplates: Fields<string> = this.templateEnvironment): Fields<string> {
    const { task, secrets } = this;
    const { assignment } = this.context;
    const inputs = [assignment, task, fromTemplates, secrets];
    if (!this.#cached?.inputs.every((input, index) => input === inputs[index]))
      this.#cached = {
        inputs,
        variables: taskVariables(assignment, task, { ...this.#directories(), ...fromTemplates }, secrets),
      };
    return this.#cached.variables;
  }

  expand(text: string): string {
    return interpolate(text, this.variables());
  }

  /** Converts a path in the job, which is relative to the task's directory, to one relative to the allocation's. */
  resolve(path: string): string {
    return resolvePath(path, this.paths());
  }

  paths(): TaskPaths {
    return { root: this.#root(), taskName: this.#name, variables: this.variables() };
  }

  programSpec(): ProgramSpec {
    const { task } = this;
    const config = driverConfig(task);
    const expand = interpolator(this.variables());
    const expandAll = (words: readonly string[]): readonly string[] => words.map(expand);
    const cpuMillis = Math.ceil((cpuMHzOf(task) * 1000) / coreMHz);
    const workingDirectory = this.expand(config.work_dir);
    const common = {
      name: this.program,
      environment: taskEnvironment(
        this.context.assignment,
        task,
        {
          ...this.#directories(),
          ...this.templateEnvironment,
        },
        this.secrets,
      ),
      mounts: [
        ...this.#directoryMounts(),
        ...config.mounts.map((mount) =>
          this.#bind(this.resolve(mount.source), this.expand(mount.target), mount.readonly),
        ),
        ...this.#volumeMounts(),
      ],
      limits: {
        cpuRequestMillis: cpuMillis,
        ...(task.Driver === "raw_exec"
          ? {}
          : {
              memoryBytes:
                ((this.context.assignment.allocation.mayOversubscribe && task.Resources.MemoryMaxMB) ||
                  task.Resources.MemoryMB) * mebibyte,
            }),
        ...(config.cpu_hard_limit ? { cpuMillis } : {}),
        ...(config.pids_limit > 0 ? { processes: config.pids_limit } : {}),
      },
    };
    if (task.Driver !== "docker")
      return {
        ...common,
        command: [this.#findCommand(this.expand(config.command))],
        args: expandAll(config.args),
        workingDirectory: workingDirectory || this.#home(),
        ...(task.Driver === "exec" &&
        task.User === "" &&
        this.#fixedUser !== undefined &&
        this.context.agent.runsAsNodeUser
          ? { user: this.#fixedUser }
          : {}),
        process: {
          keptRuns,
          ...(task.User === "" ? {} : { user: task.User }),
          ...(task.Driver === "exec" ? { isolation: execIsolation(config, numericUser(task.User)?.uid === 0) } : {}),
        },
      };
    // The pod has the image that was admitted. A template must not change the variables in it afterwards.
    const { image = config.image } =
      this.context.agent.pod().spec.containers.find(({ name }) => name === this.program) ?? {};
    return {
      ...common,
      image: this.expand(image),
      command: expandAll(config.entrypoint),
      args: expandAll(config.command === "" ? config.args : [config.command, ...config.args]),
      user: numericUser(task.User) ?? {},
      container: containerSettings({ ...config, image }, (text) => this.expand(text)),
      ...(workingDirectory === "" ? {} : { workingDirectory }),
    };
  }

  #root(): string {
    return this.#isNodeUser ? this.context.directory.root : mountedRoot;
  }

  #home(): string {
    return join(this.#root(), this.#name);
  }

  #directories(): Fields<string> {
    const [root, home] = this.task.Driver === "raw_exec" ? [this.#root(), this.#home()] : ["", ""];
    return { NOMAD_ALLOC_DIR: `${root}/alloc`, NOMAD_TASK_DIR: `${home}/local`, NOMAD_SECRETS_DIR: `${home}/secrets` };
  }

  /** Nomad looks for a command in `local/`, then in the task's directory, then on the node. */
  #findCommand(command: string): string {
    if (command.startsWith("/")) return command;
    const found = [join("local", command), command].find((path) =>
      existsSync(join(this.context.directory.root, this.#name, path)),
    );
    return found === undefined ? command : join(this.#home(), found);
  }

  #bind(source: string, path: string, readOnly = false): RunMount {
    const { directory } = this.context;
    if (!existsSync(join(directory.root, source))) directory.makeDirectory(source);
    // A container or a task that names its user may need the files of `nobody` to stay so.
    const hasOneUser = this.context.assignment.group.Tasks.every(
      ({ Driver, User }) => Driver !== "docker" && User === "",
    );
    return {
      source: directory.visit(source, (_, real) => join(directory.root, real)),
      path,
      readOnly,
      isOfHost: false,
      within: directory.root,
      belongsTo: hasOneUser ? "pod" : "namespace",
    };
  }

  #directoryMounts(): readonly RunMount[] {
    const { Driver } = this.task;
    const whole = Driver !== "docker" && this.#root() === mountedRoot ? [this.#bind(".", mountedRoot)] : [];
    const parts = Driver === "raw_exec" ? [] : ["/alloc", "/local", "/secrets"];
    return [...whole, ...parts.map((path) => this.#bind(this.resolve(path), path))];
  }

  #volumeMounts(): readonly RunMount[] {
    const { group, node } = this.context.assignment;
    return this.task.VolumeMounts.flatMap(({ Volume, Destination, ReadOnly }) => {
      const request = own(group.Volumes, Volume);
      // The agent adds the mounts of claims.
      if (isClaim(request)) return [];
      const volume = own(node.HostVolumes, request?.Source ?? "");
      if (volume === undefined) throw new Error(`the node has no host volume for ${quote(Volume)}`);
      return {
        source: volume.Path,
        path: posix.resolve("/", this.expand(Destination)),
        readOnly: ReadOnly || volume.ReadOnly || request?.ReadOnly === true,
        isOfHost: true,
      };
    });
  }
}
