import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type FabricStrategy, quorumSizeOf } from "@revoada/fabric";
import { isWhole } from "@revoada/harness/daemons";
import { Machine } from "@revoada/harness/machines";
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
  readonly hub: Machine;
  readonly servers: readonly [Server, Server, Server];
  readonly #options: ClusterOptions;

  constructor(directory: string, options: ClusterOptions = {}) {
    // The database does not run as root.
    chmodSync(directory, 0o755);
    this.hub = new Machine(join(directory, "hub"));
    const server = (number: number): Server => new Server(directory, number, this.hub, options);
    this.servers = [server(1), server(2), server(3)];
    this.#options = options;
  }

  async start(): Promise<void> {
    const [first, ...others] = this.servers;
    const { strategy } = this.#options;
    await this.hub.powerOn();
    await this.hub.run(
      "sh",
      "-ec",
      `ip link add hub address 02:00:00:00:00:fe up type bridge; ip address add ${hubAddress}/24 dev hub`,
    );
    await first.boot(
      "--bootstrap",
      "--strategy",
      strategy === undefined ? "homelab" : strategyFile(this.hub.directory, strategy),
    );
    const token = join(first.dataDirectory, "join-token");
    await this.until("the join token", () => existsSync(token));
    await Promise.all(others.map((server) => server.boot("--join", token)));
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

  async until<Found>(
    what: string,
    find: () => Found | false | undefined | Promise<Found | false | undefined>,
    withinMs: number = defaultWaitMs,
  ): Promise<Found> {
    let cause: unknown;
    for (const endMs = performance.now() + withinMs; performance.now() < endMs; await sleep(100)) {
      this.#options.signal?.throwIfAborted();
      try {
        const found = await find();
        if (found !== false && found !== undefined) return found;
      } catch (error) {
        cause = error;
      }
    }
    throw new Error(`timed out waiting for ${what}\n${await this.diagnosis()}`, { cause });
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
