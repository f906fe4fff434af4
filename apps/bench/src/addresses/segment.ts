import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { applyObjects, listObjects, until } from "@revoada/harness";
import { isWhole } from "@revoada/harness/daemons";
import { formCluster, Hub, Machine, testImage } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { packagedCommand } from "../packaged.ts";
import { AddressRecord, nowMs, type Visit } from "./record.ts";

const addresses = { revoada: "192.0.2.100", keepalived: "192.0.2.200" };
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
  readonly #hub: Hub;

  constructor(directory: string, number: number, hub: Hub) {
    super(join(directory, `n${number}`));
    this.mac = `02:00:00:00:00:${number}`;
    this.#number = number;
    this.#hub = hub;
  }

  async boot(...flags: readonly string[]): Promise<void> {
    await this.#hub.boot(this, { address: `192.0.2.${this.#number}`, mac: this.mac, gateway: this.#hub.address });
    // Off the bridge, the port would itself answer ARP for the gateway.
    await this.#hub.run("ip", "link", "set", this.#hub.portOf(this.pid), "arp", "off");
    await this.startService("httpd", httpd.split(" "));
    await this.startContainerd();
    await this.startNode(...flags);
  }

  /** The machine keeps its carrier, as when a switch further on fails. */
  async setConnected(isConnected: boolean): Promise<void> {
    await this.#hub.setConnected(this.pid, isConnected);
  }

  startNode(...flags: readonly string[]): Promise<void> {
    const place = `--name n${this.#number} --listen 192.0.2.${this.#number}:7400 --resolv-conf /dev/null`.split(" ");
    return this.startDaemon([packagedCommand()], ...place, "--containers", this.socket, ...flags);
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
    const pods = await listObjects<Pod>(node.face, { kind: "Pod" });
    const isForwarding = status.runtimes.some(({ name, state }) => name === "services" && state === "running");
    return isForwarding && pods.length === 3 && pods.every(isPodReady) && isWhole(status, 3);
  }
}

/** Three servers on one bridge. The machine with the bridge is their gateway, which forwards nothing, and runs the client and the ARP observer. */
export class Segment implements AsyncDisposable {
  readonly revoada: AddressRecord = new AddressRecord();
  readonly keepalived: AddressRecord = new AddressRecord();
  readonly #hub: Hub;
  readonly #servers: readonly Server[];

  constructor(directory: string) {
    this.#hub = new Hub(join(directory, "hub"), "192.0.2.1");
    this.#servers = [11, 12, 13].map((number) => new Server(directory, number, this.#hub));
  }

  async start(): Promise<void> {
    const first = this.#servers[0] as Server;
    await this.#hub.start();
    await this.#hub.run("ip", "link", "set", "hub", "promisc", "on");
    await formCluster(this.#servers, {
      start: (server, flags) => server.boot(...flags),
      founderFlags: ["--strategy", "homelab"],
    });
    await using node = await connectNode(first.dataDirectory);
    await this.until("three voters", async () => isWhole(await node.status(), 3));
    const pool = `address set --pool ${addresses.revoada} --api none --data-dir`.split(" ");
    await first.run(packagedCommand(), ...pool, first.dataDirectory);
    await applyObjects(node.face, ...objects);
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
    await until(() => `${what}\n${this.logs()}`, isMet, { retriesErrors: true });
  }

  /** The last lines of each node. */
  logs(): string {
    const files = this.#servers.map(({ daemonLog }) => daemonLog);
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
