import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { applyObjects, listObjects, programOf, sourceMain } from "@revoada/harness";
import { type Hub, Machine, ownerOf } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";

/** The address of the bridge between the servers. It is their gateway, and has no route onwards. */
export const hubAddress = "192.0.2.254";

/** What the servers of a cluster have in common. */
export interface ServerOptions {
  /** The main file of `revoada`. Default: that of the sources. */
  readonly main?: string;
  /** The words that stand for `revoada`, in place of Node with `main`. */
  readonly program?: readonly string[];
  /** Further flags of `revoada up`, at each start. */
  readonly flags?: readonly string[];
  readonly servesKubernetes?: boolean;
  /** Further values of `--face`. */
  readonly faces?: readonly string[];
  /** Runs containerd, without which a node has no cluster IPs. */
  readonly hasContainers?: boolean;
  /** A shell script that runs at each boot, before the daemon. */
  readonly bootScript?: string;
}

/** Empty for a process that has just ended. */
function commandLineOf(directory: string): readonly string[] {
  try {
    return readFileSync(join(directory, "cmdline"), "utf8").split("\0");
  } catch {
    return [];
  }
}

/** A machine with a node that runs processes. */
export class Server extends Machine {
  readonly name: string;
  readonly kubeletDirectory: string = join(this.directory, "kubelet");
  /** The words that stand for `revoada`. */
  readonly program: readonly string[];
  readonly address: string;
  readonly #options: ServerOptions;
  readonly #number: number;
  readonly #hub: Hub;

  constructor(directory: string, number: number, hub: Hub, options: ServerOptions) {
    super(join(directory, `n${number}`));
    this.name = `n${number}`;
    this.program = options.program ?? programOf(options.main ?? sourceMain);
    this.address = `192.0.2.${number}`;
    this.#options = options;
    this.#number = number;
    this.#hub = hub;
  }

  async boot(...flags: readonly string[]): Promise<void> {
    const { hasContainers = false, bootScript } = this.#options;
    await this.#hub.boot(this, { address: this.address, mac: `02:00:00:00:00:0${this.#number}`, gateway: hubAddress });
    if (bootScript !== undefined) await this.run("sh", "-ec", bootScript);
    if (hasContainers) await this.startContainerd();
    await this.#startNode(flags);
  }

  /** Its programs keep running. */
  async restartDaemon(): Promise<void> {
    await this.stopDaemon();
    await this.#startNode([]);
  }

  async #startNode(flags: readonly string[]): Promise<void> {
    const { address } = this;
    const { servesKubernetes = false, hasContainers = false, faces = [] } = this.#options;
    const up = `--name ${this.name} --listen ${address}:7400 --processes on`.split(" ");
    up.push("--containers", hasContainers ? this.socket : "off", ...(this.#options.flags ?? []));
    if (servesKubernetes) up.push("--face", `kubernetes?listen=${address}:6443`);
    for (const face of faces) up.push("--face", face);
    // Through System V memory, PostgreSQL would notice a copy of itself on another machine.
    // Linux divides a busy CPU among sessions, so each daemon gets one.
    const program = ["setsid", "unshare", "--ipc", ...this.program];
    await this.startDaemon(program, ...up, "--kubelet-dir", this.kubeletDirectory, ...flags);
  }

  async setConnected(isConnected: boolean): Promise<void> {
    await this.#hub.setConnected(this.pid, isConnected);
  }

  /** Ends all its processes. The cable goes first, because a machine that dies closes no connection. */
  async kill(): Promise<void> {
    await this.setConnected(false);
    await this.powerOff();
  }

  /** True if a program runs with these words among its arguments. */
  isRunning(program: string, ...words: readonly string[]): boolean {
    return this.pidsOf(program, ...words).length > 0;
  }

  /** The processes of such a program, as the machine numbers them. */
  pidsOf(program: string, ...words: readonly string[]): readonly string[] {
    const processes = join("/proc", String(this.pid), "root", "proc");
    return readdirSync(processes)
      .filter((entry) => /^\d+$/.test(entry))
      .filter((entry) => {
        const [path = "", ...given] = commandLineOf(join(processes, entry));
        return basename(path) === program && words.every((word) => given.includes(word));
      });
  }

  /** True if a TCP port is open. Asking with a client all the time would load the host. */
  isListening(port: number): boolean {
    const hex = port.toString(16).toUpperCase().padStart(4, "0");
    return readFileSync(`/proc/${this.pid}/net/tcp`, "utf8").includes(`:${hex} 00000000:0000 0A`);
  }

  /** Runs a command of `revoada` against its node. */
  revoada(...words: readonly string[]): Promise<string> {
    return this.run(...this.program, ...words, "--data-dir", this.dataDirectory);
  }

  /** Also removes the empty cgroups of its processes, which are named after their directory. */
  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    const directory = join(this.dataDirectory, "pods", "processes");
    if (existsSync(directory))
      spawnSync("find", ["/sys/fs/cgroup", "-type", "d", "-path", `*/revoada*${ownerOf(directory)}*`, "-delete"]);
  }

  async apply(...objects: readonly object[]): Promise<void> {
    await using node = await connectNode(this.dataDirectory);
    await applyObjects(node.face, ...objects);
  }

  async list<Type>(kind: string, group = ""): Promise<readonly Type[]> {
    await using node = await connectNode(this.dataDirectory);
    return await listObjects<Type>(node.face, { group, kind });
  }
}
