import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { applyObjects, eventually, listObjects, program } from "@revoada/harness";
import { formCluster, Hub, Machine } from "@revoada/harness/machines";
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
export function nodeOn({ dataDirectory, daemonLog }: Machine): TestNode {
  return new TestNode(dataDirectory, daemonLog);
}

export function logsOn(machines: Readonly<Record<string, Machine>>): Logs {
  return Object.fromEntries(Object.entries(machines).map(([name, machine]) => [name, nodeOn(machine).log()]));
}

/** Three machines with containerd, and a router that also acts as the outside world. */
export class ContainerCluster implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), "revoada-pods-"));
  readonly router = new Hub(join(this.directory, "router"), routerAddress);
  readonly a = new Machine(join(this.directory, "a"));
  readonly b = new Machine(join(this.directory, "b"));
  readonly c = new Machine(join(this.directory, "c"));
  /** The node that {@link start} joins with a worker token. It serves no face. */
  readonly #worker: NodeName | undefined;
  #lastLogs: Logs | undefined;

  constructor(options: { readonly worker?: NodeName } = {}) {
    this.#worker = options.worker;
  }

  /** Powers all machines on, without nodes. */
  async powerOn(): Promise<void> {
    writeFileSync(join(this.directory, "resolv.conf"), `nameserver ${routerAddress}\n`);
    await this.router.start();
    await this.router.run("sh", "-ec", "echo 1 >/proc/sys/net/ipv4/ip_forward; ip address add 198.51.100.1/24 dev hub");
    await Promise.all((["a", "b", "c"] as const).map((name) => this.boot(name)));
  }

  async start(...flags: readonly string[]): Promise<void> {
    await this.powerOn();
    // Two nodes that may vote are too few for three seats.
    const strategy = this.#worker === undefined ? "homelab" : "solo";
    const start = async ({ directory }: Machine, formationFlags: readonly string[]): Promise<void> => {
      const name = basename(directory) as NodeName;
      if (name !== this.#worker) return this.up(name, ...formationFlags, ...flags);
      await this.ready("a");
      await this.up(name, "--join", await this.ask("a", (node) => node.createToken({ role: "worker" })));
    };
    await formCluster([this.a, this.b, this.c], { start, founderFlags: ["--strategy", strategy] });
    await this.ready("a", "b", "c");
  }

  async boot(name: NodeName): Promise<void> {
    const machine = this[name];
    const address = addresses[name];
    await this.router.boot(machine, { address, mac: `02:00:00:00:00:0${name}`, gateway: address.replace(/\d+$/, "1") });
    // The link in the machine's own /run lets the node find its runtime without a setting.
    await machine.run("sh", "-ec", `mkdir /run/containerd; ln -s ${machine.socket} /run/containerd/containerd.sock`);
    await machine.startContainerd();
  }

  async up(name: NodeName | "router", ...flags: readonly string[]): Promise<void> {
    const listen = flags.includes("--listen")
      ? []
      : ["--listen", `${name === "router" ? routerAddress : addresses[name]}:7400`];
    const place = ["--resolv-conf", join(this.directory, "resolv.conf")];
    await this[name].startDaemon(program, "--name", name, ...listen, ...place, ...flags);
    await this.node(name).status();
  }

  down(name: NodeName): Promise<void> {
    return this[name].stopDaemon();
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
    await this.ask("a", ({ face }) => applyObjects(face, ...objects));
  }

  list<T>(kind: string): Promise<T[]> {
    return this.ask("a", ({ face }) => listObjects<T>(face, { kind }));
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
