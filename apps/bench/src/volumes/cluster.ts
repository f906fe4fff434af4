import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { LoopDriver, loopDriverObjects, runSidecars } from "@revoada/csi/unstable/testing";
import { connectNode } from "@revoada/node";
import { isWhole } from "@revoada/node/unstable/fleet";
import { Machine, ownerOf } from "@revoada/runtime-cri/unstable/testing";
import type { Event, Node } from "@revoada/workload/objects";

const daemon = fileURLToPath(new URL("src/main.ts", import.meta.resolve("@revoada/node/package.json")));
const withinMs = 60_000;

/** A machine with a node that runs processes. */
export class Server extends Machine {
  readonly name: string;
  readonly kubeletDirectory: string = join(this.directory, "kubelet");
  readonly #number: number;
  readonly #hub: Machine;

  constructor(directory: string, number: number, hub: Machine) {
    super(join(directory, `n${number}`));
    this.name = `n${number}`;
    this.#number = number;
    this.#hub = hub;
  }

  async boot(...flags: readonly string[]): Promise<void> {
    await this.powerOn();
    const address = `192.0.2.${this.#number}`;
    const cable = `ip link add port${this.pid} master hub up type veth peer eth0 netns ${this.pid}`;
    execFileSync("nsenter", [`--target=${this.#hub.pid}`, "--net", ...cable.split(" ")]);
    await this.run(
      "sh",
      "-ec",
      `ip link set eth0 address 02:00:00:00:00:0${this.#number} up; ip address add ${address}/24 dev eth0`,
    );
    const up = `up --name ${this.name} --listen ${address}:7400 --processes on --containers off`.split(" ");
    const paths = ["--data-dir", this.dataDirectory, "--kubelet-dir", this.kubeletDirectory];
    // Through System V memory, PostgreSQL would notice a copy of itself on another machine.
    const program = ["unshare", "--ipc", process.execPath, "--conditions=@revoada/source", daemon];
    await this.startService("revoada", [...program, ...up, ...paths, ...flags]);
  }

  async setConnected(isConnected: boolean): Promise<void> {
    await this.#hub.run("ip", "link", "set", `port${this.pid}`, ...(isConnected ? ["master", "hub"] : ["nomaster"]));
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
    for (const object of objects) await node.face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) });
  }

  async list<Type>(kind: string, group = ""): Promise<readonly Type[]> {
    await using node = await connectNode(this.dataDirectory);
    const { items } = await node.face.list({ group, kind }, { format: "json" });
    return items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Type);
  }
}

/** Three voters with the default timing on one bridge, and a storage system that all of them reach, even when they are cut off. */
export class StorageCluster implements AsyncDisposable {
  readonly hub: Machine;
  readonly servers: readonly [Server, Server, Server];
  readonly driver: LoopDriver;
  #sidecars: AsyncDisposable | undefined;

  constructor(directory: string) {
    // The database does not run as root.
    chmodSync(directory, 0o755);
    this.hub = new Machine(join(directory, "hub"));
    const server = (number: number): Server => new Server(directory, number, this.hub);
    this.servers = [server(1), server(2), server(3)];
    this.driver = new LoopDriver(join(directory, "storage"));
  }

  async start(): Promise<void> {
    const [first, ...others] = this.servers;
    await this.hub.powerOn();
    await this.hub.run(..."ip link add hub up type bridge".split(" "));
    await first.boot("--bootstrap", "--strategy", "homelab");
    const token = join(first.dataDirectory, "join-token");
    await this.until("the join token", () => existsSync(token));
    await Promise.all(others.map((server) => server.boot("--join", token)));
    await this.untilWhole();
    for (const server of this.servers)
      await this.driver.serve({
        name: server.name,
        root: server.kubeletDirectory,
        run: (...command) => server.run(...command),
      });
    await first.apply(...loopDriverObjects);
    this.#sidecars = runSidecars(
      this.driver,
      this.servers.map((server) => () => connectNode(server.dataDirectory)),
    );
  }

  /** Waits for three voters without taints or stale mounts. */
  async untilWhole(): Promise<void> {
    for (const server of this.servers)
      await this.until(`${server.name} to see three voters`, async () => {
        await using node = await connectNode(server.dataDirectory);
        return isWhole(await node.status(), 3);
      });
    const isClean = ({ spec, status }: Node): boolean =>
      !spec?.taints?.length && (status?.volumesInUse?.length ?? 0) === (status?.volumesAttached?.length ?? 0);
    await this.until("the nodes to clean up", async () => (await this.servers[0].list<Node>("Node")).every(isClean));
  }

  async until<Found>(what: string, find: () => Found | false | undefined | Promise<Found | false>): Promise<Found> {
    let cause: unknown;
    for (const endMs = performance.now() + withinMs; performance.now() < endMs; await sleep(100)) {
      try {
        const found = await find();
        if (found !== false && found !== undefined) return found;
      } catch (error) {
        cause = error;
      }
    }
    throw new Error(`timed out waiting for ${what}\n${await this.#diagnosis()}`, { cause });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sidecars?.[Symbol.asyncDispose]();
    for (const part of [...this.servers, this.hub, this.driver]) await part[Symbol.asyncDispose]();
  }

  async #diagnosis(): Promise<string> {
    const events = await Promise.any(this.servers.map((server) => server.list<Event>("Event"))).catch(() => []);
    const lines = events.map(({ lastTimestamp, reason, message }) => `${lastTimestamp} ${reason}: ${message}`);
    const find = [
      ...this.servers.map(({ directory }) => directory),
      ..."-name *.log -exec tail -v -n 12 {} +".split(" "),
    ];
    const logs = spawnSync("find", find, { encoding: "utf8" }).stdout;
    return [...lines.toSorted().slice(-20), ...this.driver.calls.slice(-10), ...this.driver.violations, logs].join(
      "\n",
    );
  }
}
