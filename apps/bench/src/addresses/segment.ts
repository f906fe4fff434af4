import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { isWhole } from "@revoada/harness/daemons";
import { Machine, testImage } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { packagedCommand } from "../packaged.ts";
import { AddressRecord, nowMs, type Visit } from "./record.ts";

const addresses = { revoada: "192.0.2.100", keepalived: "192.0.2.200" };
const withinMs = 90_000;
const httpd = "busybox httpd -f -p 0.0.0.0:8080 -h /etc";
const metadata = { name: "web", namespace: "default", labels: { app: "web" } };
const container = {
  name: "main",
  image: testImage,
  command: httpd.split(" "),
  readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
};
const objects = [
  {
    ...{ apiVersion: "apps/v1", kind: "DaemonSet", metadata },
    spec: {
      selector: { matchLabels: metadata.labels },
      template: {
        metadata: { labels: metadata.labels },
        spec: { containers: [container], terminationGracePeriodSeconds: 1 },
      },
    },
  },
  {
    ...{ apiVersion: "v1", kind: "Service", metadata },
    spec: { type: "LoadBalancer", selector: metadata.labels, ports: [{ port: 80, targetPort: 8080 }] },
  },
];

/** A machine with a node, keepalived, and a web server for keepalived's address. */
export class Server extends Machine {
  readonly mac: string;
  readonly #number: number;
  readonly #hub: Machine;
  #port = "";

  constructor(directory: string, number: number, hub: Machine) {
    super(join(directory, `n${number}`));
    this.mac = `02:00:00:00:00:${number}`;
    this.#number = number;
    this.#hub = hub;
  }

  async boot(...flags: readonly string[]): Promise<void> {
    await this.powerOn();
    this.#port = `port${this.pid}`;
    // Off the bridge, the port would itself answer ARP for the gateway.
    const cable = `ip link add ${this.#port} master hub arp off up type veth peer eth0 netns ${this.pid}`;
    execFileSync("nsenter", [`--target=${this.#hub.pid}`, "--net", ...cable.split(" ")]);
    await this.run(
      "sh",
      "-ec",
      `ip link set eth0 address ${this.mac} up; ip address add 192.0.2.${this.#number}/24 dev eth0`,
    );
    await this.run("ip", "route", "add", "default", "via", "192.0.2.1");
    await this.startService("httpd", httpd.split(" "));
    await this.startContainerd();
    await this.startNode(...flags);
  }

  /** The machine keeps its carrier, as when a switch further on fails. */
  async setConnected(isConnected: boolean): Promise<void> {
    await this.#hub.run("ip", "link", "set", this.#port, ...(isConnected ? ["master", "hub"] : ["nomaster"]));
  }

  startNode(...flags: readonly string[]): Promise<void> {
    const up = `up --name n${this.#number} --listen 192.0.2.${this.#number}:7400 --resolv-conf /dev/null`.split(" ");
    const paths = ["--data-dir", this.dataDirectory, "--containers", this.socket];
    return this.startService("revoada", [packagedCommand(), ...up, ...paths, ...flags]);
  }

  /** With its default timing. */
  startKeepalived(priority: number): Promise<void> {
    const file = join(this.directory, "keepalived.conf");
    const settings = `interface eth0\nvirtual_router_id 1\npriority ${priority}\nvirtual_ipaddress {\n${addresses.keepalived}\n}`;
    writeFileSync(file, `vrrp_instance web {\n${settings}\n}\n`, { mode: 0o644 });
    return this.startService("peer", [
      "keepalived",
      "--dont-fork",
      "--log-console",
      "--no-syslog",
      "--vrrp",
      "-f",
      file,
    ]);
  }

  /** Does nothing if it does not run. `peer` is keepalived, which uses the pid file of its own name. */
  async stop(service: "revoada" | "peer"): Promise<void> {
    const script = "pid=$(cat $0) || exit 0; rm $0; kill $pid; while [ -e /proc/$pid ]; do sleep 0.05; done";
    await this.run("sh", "-c", script, `/run/${service}.pid`);
  }

  /** True if its Services work, and it sees a ready pod on each of three voters. */
  async isSettled(): Promise<boolean> {
    await using node = await connectNode(this.dataDirectory);
    const status = await node.status();
    const { items } = await node.face.list({ kind: "Pod" }, { format: "json" });
    const pods = items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Pod);
    const isForwarding = status.runtimes.some(({ name, state }) => name === "services" && state === "running");
    return isForwarding && pods.length === 3 && pods.every(isPodReady) && isWhole(status, 3);
  }
}

/** Three servers on one bridge. The machine with the bridge is their gateway, which forwards nothing, and runs the client and the ARP observer. */
export class Segment implements AsyncDisposable {
  readonly revoada: AddressRecord = new AddressRecord();
  readonly keepalived: AddressRecord = new AddressRecord();
  readonly #hub: Machine;
  readonly #servers: readonly Server[];

  constructor(directory: string) {
    this.#hub = new Machine(join(directory, "hub"));
    this.#servers = [11, 12, 13].map((number) => new Server(directory, number, this.#hub));
  }

  async start(): Promise<void> {
    const [first, ...others] = this.#servers as [Server, ...Server[]];
    await this.#hub.powerOn();
    const bridge = "ip link add hub address 02:00:00:00:00:01 up type bridge; ip link set hub promisc on";
    await this.#hub.run("sh", "-ec", `${bridge}; ip address add 192.0.2.1/24 dev hub`);
    await first.boot("--bootstrap", "--strategy", "homelab");
    const token = join(first.dataDirectory, "join-token");
    await this.until("the join token", () => readFileSync(token).length > 0);
    await Promise.all(others.map((server) => server.boot("--join", token)));
    await using node = await connectNode(first.dataDirectory);
    await this.until("three voters", async () => isWhole(await node.status(), 3));
    const pool = `address set --pool ${addresses.revoada} --api none --data-dir`.split(" ");
    await first.run(packagedCommand(), ...pool, first.dataDirectory);
    for (const object of objects) await node.face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) });
    await this.untilSettled();
    this.#observe();
  }

  /** Waits until one server holds both addresses and both work, so that one fault hits both programs. */
  async commonHolder(): Promise<Server> {
    let holder: Server | undefined;
    let sinceMs = 0;
    await this.until("one holder of both addresses", async () => {
      const current = this.#servers.find(({ mac }) => mac === this.revoada.holder);
      if (current !== holder) {
        await Promise.all(this.#servers.map((server) => server.stop("peer")));
        await Promise.all(
          this.#servers.map((one, index) => one.startKeepalived(one === current ? 200 : 100 + 10 * index)),
        );
        [holder, sinceMs] = [current, nowMs()];
      }
      return holder !== undefined && this.keepalived.holder === holder.mac && this.#isSteady(sinceMs);
    });
    return holder as Server;
  }

  untilSteady(): Promise<void> {
    const sinceMs = nowMs();
    return this.until("both addresses to answer", () => this.#isSteady(sinceMs));
  }

  async untilSettled(): Promise<void> {
    for (const server of this.#servers) await this.until("three voters with ready pods", () => server.isSettled());
  }

  async until(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
    let failure = "";
    for (const endMs = nowMs() + withinMs; nowMs() < endMs; await sleep(100)) {
      try {
        if (await isMet()) return;
      } catch (error) {
        failure = ` (${String(error)})`;
      }
    }
    throw new Error(`timed out waiting for ${what}${failure}\n${this.logs()}`);
  }

  /** The last lines of each node. */
  logs(): string {
    const files = this.#servers.map(({ directory }) => join(directory, "revoada.log"));
    return spawnSync("tail", ["-n", "20", ...files], { encoding: "utf8" }).stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of [this.#hub, ...this.#servers]) await machine[Symbol.asyncDispose]();
  }

  #isSteady(sinceMs: number): boolean {
    return this.revoada.isSteady(sinceMs) && this.keepalived.isSteady(sinceMs);
  }

  #observe(): void {
    const recordOf = (address: string) => (address === addresses.revoada ? this.revoada : this.keepalived);
    const linesOf = (program: string, file: string, ...words: readonly string[]) => {
      const child = this.#hub.spawn(
        [program, join(import.meta.dirname, file), ...words],
        ["ignore", "pipe", "inherit"],
      );
      return createInterface(child.stdout as Readable);
    };
    const urls = [`http://${addresses.revoada}/hosts`, `http://${addresses.keepalived}:8080/hosts`];
    linesOf(process.execPath, "client.ts", ...urls).on("line", (line) => {
      const visit = JSON.parse(line) as Visit;
      recordOf(visit.address).addVisit(visit);
    });
    linesOf("python3", "arp-observer.py", "hub", "192.0.2.2", ...Object.values(addresses)).on("line", (line) => {
      const [request = "", address = "", mac = ""] = line.split(" ");
      recordOf(address).addReply(request, mac);
    });
  }
}
