import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually, program } from "@revoada/harness";
import { Machine } from "@revoada/harness/machines";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { type NodeClient } from "../../src/client.ts";
import type { Logs } from "./logs.ts";
import { TestNode, untilReady } from "./test-node.ts";

/** `a` and `b` share a subnet and route directly. `c` is behind the router and needs VXLAN. */
export const addresses = { a: "192.0.2.11", b: "192.0.2.12", c: "198.51.100.13" };
export const routerAddress = "192.0.2.1";
export type NodeName = keyof typeof addresses;

const mainOf = (name: string) => ({ pod: { namespace: "default", name }, container: "main" });

/** The daemon that runs on a machine as its service `revoada`. */
export function nodeOn({ dataDirectory, directory }: Machine): TestNode {
  return new TestNode(dataDirectory, join(directory, "revoada.log"));
}

export function logsOn(machines: Readonly<Record<string, Machine>>): Logs {
  return Object.fromEntries(Object.entries(machines).map(([name, machine]) => [name, nodeOn(machine).log()]));
}

/** Three machines with containerd, and a router that also acts as the outside world. */
export class ContainerCluster implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), "revoada-pods-"));
  readonly router = new Machine(join(this.directory, "router"));
  readonly a = new Machine(join(this.directory, "a"));
  readonly b = new Machine(join(this.directory, "b"));
  readonly c = new Machine(join(this.directory, "c"));
  /** The node that {@link start} joins with a worker token. It serves no face. */
  readonly #worker: NodeName | undefined;
  #lastLogs: Logs | undefined;
  #boots = 0;

  constructor(options: { readonly worker?: NodeName } = {}) {
    this.#worker = options.worker;
  }

  /** Powers all machines on, without nodes. */
  async powerOn(): Promise<void> {
    writeFileSync(join(this.directory, "resolv.conf"), `nameserver ${routerAddress}\n`);
    await this.router.powerOn();
    await this.router.run(
      "sh",
      "-ec",
      `ip link add hub address 02:00:00:00:00:01 up type bridge; echo 1 >/proc/sys/net/ipv4/ip_forward
      ip address add ${routerAddress}/24 dev hub; ip address add 198.51.100.1/24 dev hub`,
    );
    await Promise.all((["a", "b", "c"] as const).map((name) => this.boot(name)));
  }

  async start(...flags: readonly string[]): Promise<void> {
    await this.powerOn();
    // Two nodes that may vote are too few for three seats.
    const strategy = this.#worker === undefined ? "homelab" : "solo";
    await this.up("a", "--bootstrap", "--strategy", strategy, ...flags);
    const joinNode = async (name: NodeName): Promise<void> => {
      if (name !== this.#worker) return this.up(name, "--join", join(this.a.dataDirectory, "join-token"), ...flags);
      await this.ready("a");
      await this.up(name, "--join", await this.ask("a", (node) => node.createToken({ role: "worker" })));
    };
    await Promise.all([joinNode("b"), joinNode("c")]);
    await this.ready("a", "b", "c");
  }

  async boot(name: NodeName): Promise<void> {
    const machine = this[name];
    const port = `port${(this.#boots += 1)}`;
    const address = addresses[name];
    await machine.powerOn();
    execFileSync("nsenter", [
      `--target=${this.router.pid}`,
      "--net",
      ...`ip link add ${port} master hub up type veth peer eth0 netns ${machine.pid}`.split(" "),
    ]);
    // The link in the machine's own /run lets the node find its runtime without a setting.
    await machine.run(
      "sh",
      "-ec",
      `ip link set eth0 address 02:00:00:00:00:0${name} up; ip address add ${address}/24 dev eth0
      ip route add default via ${address.replace(/\d+$/, "1")}
      mkdir /run/containerd; ln -s ${machine.socket} /run/containerd/containerd.sock`,
    );
    await machine.startContainerd();
  }

  async up(name: NodeName | "router", ...flags: readonly string[]): Promise<void> {
    const listen = flags.includes("--listen")
      ? []
      : ["--listen", `${name === "router" ? routerAddress : addresses[name]}:7400`];
    const place = ["--data-dir", this[name].dataDirectory, "--resolv-conf", join(this.directory, "resolv.conf")];
    await this[name].startService("revoada", [...program, "up", "--name", name, ...listen, ...place, ...flags]);
    await this.node(name).status();
  }

  async down(name: NodeName): Promise<void> {
    await this[name].signalService("revoada", "TERM");
    await this[name].run("sh", "-c", 'while [ -e "/proc/$(cat /run/revoada.pid)" ]; do sleep 0.1; done');
  }

  node(name: NodeName | "router"): TestNode {
    return nodeOn(this[name]);
  }

  ready(...names: readonly (NodeName | "router")[]): Promise<void> {
    return untilReady(...names.map((name) => this.node(name)));
  }

  ask<T>(name: NodeName | "router", work: (node: NodeClient) => Promise<T>): Promise<T> {
    return this.node(name).ask(work);
  }

  /** Also after the cluster was disposed of. */
  nodeLogs(): Logs {
    return this.#lastLogs ?? logsOn({ a: this.a, b: this.b, c: this.c, router: this.router });
  }

  revoada(name: NodeName | "router", verb: string, ...words: readonly string[]): Promise<string> {
    return this[name].run("env", `REVOADA_DATA_DIR=${this[name].dataDirectory}`, ...program, verb, ...words);
  }

  async apply(...objects: readonly object[]): Promise<void> {
    for (const object of objects)
      await this.ask("a", (node) => node.face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) }));
  }

  async list<T>(kind: string): Promise<T[]> {
    const { items } = await this.ask("a", (node) => node.face.list({ kind }, { format: "json" }));
    return items.map(({ body }) => JSON.parse(Buffer.from(body).toString()));
  }

  /** Waits until the app has exactly `count` pods, all ready and accepted. */
  readyPods(app: string, count: number, accept: (pod: Pod) => boolean = () => true): Promise<Pod[]> {
    return eventually(async () => {
      const pods = (await this.list<Pod>("Pod")).filter(({ metadata }) => metadata.labels?.["app"] === app);
      if (pods.length === count && pods.every((pod) => isPodReady(pod) && accept(pod))) return pods;
      throw new Error(`${app} does not have ${count} ready pods: ${JSON.stringify(pods.map(({ status }) => status))}`);
    });
  }

  async delete(kind: string, name: string, group?: string): Promise<void> {
    await this.ask("a", (node) =>
      node.face.delete({ kind, name, namespace: "default", ...(group === undefined ? {} : { group }) }),
    );
  }

  /** Rejects with the output if the script fails. */
  exec(pod: string, script: string, node: NodeName = "a"): Promise<string> {
    return this.#read(node, { verb: "exec", ...mainOf(pod), command: ["sh", "-c", script], stdin: false, tty: false });
  }

  logs(pod: string): Promise<string> {
    return this.#read("a", { verb: "logs", ...mainOf(pod) });
  }

  #read(node: NodeName, call: Parameters<NodeClient["openPod"]>[0]["call"]): Promise<string> {
    return this.ask("a", async (client) => {
      await using stream = await client.openPod({ node, call });
      let output = "";
      for await (const { channel, bytes } of stream.receive()) {
        const text = Buffer.from(bytes).toString();
        if (channel !== "exit") output += text;
        else if (JSON.parse(text).code !== 0) throw new Error(output + text);
      }
      return output;
    });
  }

  /** The links, routes, rules, container mounts and CNI files of a machine. */
  async footprint(name: NodeName): Promise<string[]> {
    const script = `ls /proc/sys/net/ipv4/conf ${this[name].cniDirectory}; ip route; nft list ruleset; grep -E 'containerd-state|/netns/cni' /proc/mounts; true`;
    return (await this[name].run("sh", "-c", script))
      .split(/[\n,{}]/)
      .map((line) => line.trim())
      .toSorted();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const machines = [this.a, this.b, this.c, this.router];
    for (const machine of machines) await machine[Symbol.asyncDispose]();
    this.#lastLogs = this.nodeLogs();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
