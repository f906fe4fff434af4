import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type FabricStrategy, quorumSizeOf } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { isWhole } from "@revoada/harness/daemons";
import { formCluster, Hub } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import type { Event, Node } from "@revoada/workload/internal/objects";
import { hubAddress, Server, type ServerOptions } from "./server.ts";

const defaultWaitMs = 120_000;

/** The settings of a {@link Cluster}. */
export interface ClusterOptions extends ServerOptions {
  /** Default: `homelab`. */
  readonly strategy?: FabricStrategy;
  /** Ends all waits. */
  readonly signal?: AbortSignal | undefined;
}

/** Writes a strategy to a file, and returns its path. */
function strategyFile(directory: string, strategy: FabricStrategy): string {
  const path = join(directory, "strategy.json");
  writeFileSync(path, JSON.stringify(strategy));
  return path;
}

/** Three machines on one bridge. */
export class Cluster implements AsyncDisposable {
  readonly hub: Hub;
  readonly servers: readonly [Server, Server, Server];
  readonly #options: ClusterOptions;

  constructor(directory: string, options: ClusterOptions = {}) {
    // The database does not run as root.
    chmodSync(directory, 0o755);
    this.hub = new Hub(join(directory, "hub"), hubAddress);
    const server = (number: number): Server => new Server(directory, number, this.hub, options);
    this.servers = [server(1), server(2), server(3)];
    this.#options = options;
  }

  async start(): Promise<void> {
    const { strategy, signal } = this.#options;
    await this.hub.start();
    await formCluster(this.servers, {
      start: (server, flags) => server.boot(...flags),
      founderFlags: ["--strategy", strategy === undefined ? "homelab" : strategyFile(this.hub.directory, strategy)],
      signal,
    });
    if (strategy === undefined || quorumSizeOf(strategy) > 1) await this.untilWhole();
  }

  /** Runs a script on the hub, with `revoada`, and with `kubectl` set up for the first server. */
  async onWorkstation(script: string): Promise<string> {
    const [first] = this.servers;
    const kubeconfig = join(this.hub.directory, "kubeconfig");
    if (!existsSync(kubeconfig))
      writeFileSync(kubeconfig, await this.until("the API", () => first.revoada("kubeconfig")), { mode: 0o600 });
    const preamble = `export KUBECONFIG=$0; program=("$@"); revoada() { "\${program[@]}" "$@"; }`;
    return this.hub.run("bash", "-ec", `${preamble}\n${script}`, kubeconfig, ...first.program);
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

  /** Also waits through errors. At the deadline, its own error has the events and the ends of the logs. */
  until<Found>(
    what: string,
    find: () => Found | false | undefined | Promise<Found | false | undefined>,
    withinMs: number = defaultWaitMs,
  ): Promise<Found> {
    const { signal } = this.#options;
    return until(async () => `${what}\n${await this.diagnosis()}`, find, { withinMs, retriesErrors: true, signal });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const part of [...this.servers, this.hub]) await part[Symbol.asyncDispose]();
  }

  protected async diagnosis(): Promise<string> {
    const events = await Promise.any(this.servers.map((server) => server.list<Event>("Event"))).catch(() => []);
    const lines = events.map(({ lastTimestamp, reason, message }) => `${lastTimestamp} ${reason}: ${message}`);
    const find = [
      ...this.servers.map(({ directory }) => directory),
      ..."-name *.log -exec tail -v -n 12 {} +".split(" "),
    ];
    const logs = spawnSync("find", find, { encoding: "utf8" }).stdout;
    return [...lines.toSorted().slice(-20), logs].join("\n");
  }
}
