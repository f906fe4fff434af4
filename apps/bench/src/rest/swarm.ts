/**
 * The apps on three Docker Swarm managers, each with an overlay network as `docker stack deploy` makes it.
 *
 * The routing mesh and virtual addresses need IPVS, which not every kernel has. So ports are published on the app's own machine, and names
 * resolve to containers. An app is bound to one machine, because Docker's volumes are local.
 */
import { join } from "node:path";
import { until } from "@revoada/harness";
import { Hub, Machine, testImage } from "@revoada/harness/machines";
import { type Dockerd, startDocker } from "../docker/dockerd.ts";
import { startOrDispose } from "../leftovers.ts";
import { hubAddress } from "../volumes/server.ts";
import { type App, apps, database, visit, web } from "./app.ts";
import type { Side } from "./side.ts";

const managerCount = 3;
const swarmPort = 2377;
const startTimeoutMs = 180_000;

interface Manager {
  readonly machine: Machine;
  readonly address: string;
  readonly dockerd: Dockerd;
}

/** Calls Docker's API. A body makes it a `POST`. */
async function call<Answer>({ machine, dockerd }: Manager, path: string, body?: object): Promise<Answer> {
  const post = body === undefined ? [] : ["-H", "Content-Type: application/json", "-d", JSON.stringify(body)];
  const request = ["-sS", "--fail-with-body", "--unix-socket", dockerd.socket, ...post, `http://localhost${path}`];
  return JSON.parse((await machine.run("curl", ...request)) || "null") as Answer;
}

function servicesOf({ name, port }: App, nodeId: string): readonly object[] {
  const service = (role: string, container: object, ports: readonly object[]): object => ({
    Name: `${name}_${role}`,
    TaskTemplate: {
      ContainerSpec: { Image: testImage, ...container },
      Placement: { Constraints: [`node.id==${nodeId}`] },
      Networks: [{ Target: name, Aliases: [role] }],
    },
    EndpointSpec: { Mode: "dnsrr", Ports: ports },
  });
  const mount = { Type: "volume", Source: `${name}_data`, Target: "/data" };
  const check = { Test: database.healthCheck, Interval: database.healthIntervalSeconds * 1e9 };
  return [
    service("db", { Args: database.command, Mounts: [mount], HealthCheck: check }, []),
    service("web", { Args: web.command, Mounts: [{ ...mount, ReadOnly: true }] }, [
      { TargetPort: web.port, PublishedPort: port, PublishMode: "host" },
    ]),
  ];
}

export class SwarmSide implements Side, AsyncDisposable {
  readonly daemon = "dockerd";
  readonly machines: readonly Machine[];
  readonly #hub: Hub;
  readonly #managers: Manager[] = [];

  static open(directory: string): Promise<SwarmSide> {
    return startOrDispose(new SwarmSide(directory), (side) => side.#start());
  }

  private constructor(directory: string) {
    this.#hub = new Hub(join(directory, "hub"), hubAddress);
    this.machines = Array.from({ length: managerCount }, (_, at) => new Machine(join(directory, `d${at + 1}`)));
  }

  async check(): Promise<void> {
    for (const [index, app] of apps.entries()) await visit(this.#hub, this.#manager(index).address, app);
    const nodes = await call<readonly { ManagerStatus?: { Reachability: string } }[]>(this.#manager(0), "/nodes");
    const reachable = nodes.filter(({ ManagerStatus }) => ManagerStatus?.Reachability === "reachable");
    if (reachable.length !== managerCount) throw new Error(`${reachable.length} of ${managerCount} managers answer`);
  }

  async version(): Promise<string> {
    return (await call<{ Version: string }>(this.#manager(0), "/version")).Version;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of [...this.machines, this.#hub]) await machine[Symbol.asyncDispose]();
  }

  /** The apps take the managers in turn. */
  #manager(index: number): Manager {
    return this.#managers[index % managerCount] as Manager;
  }

  async #start(): Promise<void> {
    await this.#hub.start();
    for (const [index, machine] of this.machines.entries()) await this.#addManager(machine, `192.0.2.${index + 1}`);
    for (const [index, app] of apps.entries()) {
      const { Swarm } = await call<{ Swarm: { NodeID: string } }>(this.#manager(index), "/info");
      await call(this.#manager(0), "/networks/create", { Name: app.name, Driver: "overlay" });
      for (const service of servicesOf(app, Swarm.NodeID)) await call(this.#manager(0), "/services/create", service);
    }
    await this.#untilAppsAnswer();
  }

  async #addManager(machine: Machine, address: string): Promise<void> {
    await this.#hub.boot(machine, { address });
    const manager = { machine, address, dockerd: await startDocker(machine) };
    await manager.dockerd.loadImage(join(machine.directory, "busybox.tar"));
    const own = { ListenAddr: `${address}:${swarmPort}`, AdvertiseAddr: address };
    const [first] = this.#managers;
    if (first === undefined) await call(manager, "/swarm/init", own);
    else {
      const { JoinTokens } = await call<{ JoinTokens: { Manager: string } }>(first, "/swarm");
      const peers = [`${first.address}:${swarmPort}`];
      await call(manager, "/swarm/join", { ...own, RemoteAddrs: peers, JoinToken: JoinTokens.Manager });
    }
    this.#managers.push(manager);
  }

  async #untilAppsAnswer(): Promise<void> {
    await until(
      async () => `Docker's apps to answer: ${await this.#taskErrors()}`,
      () => this.check().then(() => true),
      { withinMs: startTimeoutMs, intervalMs: 1_000, retriesErrors: true },
    );
  }

  async #taskErrors(): Promise<string> {
    const tasks = await call<readonly { Status: { Err?: string } }[]>(this.#manager(0), "/tasks");
    return [...new Set(tasks.flatMap(({ Status }) => Status.Err ?? []))].join("; ");
  }
}
