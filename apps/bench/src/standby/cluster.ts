import { setTimeout as sleep } from "node:timers/promises";
import type { Incident } from "@revoada/fabric";
import { until, whyMissing } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import { missing } from "../chaos/host.ts";
import { Cluster } from "../volumes/cluster.ts";
import type { Server } from "../volumes/server.ts";
import { DataDisk } from "./data-disk.ts";
import type { Fault } from "./plan.ts";
import { cutPower, releasePools } from "./pools.ts";

/** A line of `revoada volume ls --json`. */
export interface Claim {
  readonly namespace: string;
  readonly name: string;
  readonly node?: string;
  /** The directory of a local volume. */
  readonly path?: string;
  readonly copies?: readonly { readonly node: string; readonly ageMs?: number }[];
  readonly damagedOn?: readonly string[];
  readonly setAside?: readonly { readonly node: string; readonly path: string }[];
}

/** Why a {@link StandbyCluster} and its databases cannot run on this host; undefined if they can. */
export function whyNoStandbys(): string | undefined {
  const programs = ["btrfs", "kubectl", "perl", "socat", "sqlite3"];
  return whyNoContainers() ?? missing("images") ?? missing("postgres") ?? whyMissing(...programs);
}

/** A cluster with standby volumes, and the faults of its machines. */
export class StandbyCluster extends Cluster {
  readonly #faults = new Map<Server, Fault>();
  readonly #disks = new Map<Server, DataDisk>();

  /** The machines without a fault. */
  get healthy(): readonly Server[] {
    return this.servers.filter((server) => !this.#faults.has(server));
  }

  named(name: string | undefined): Server {
    const server = this.servers.find((one) => one.name === name);
    if (server === undefined) throw new Error(`there is no machine ${name}`);
    return server;
  }

  /** Gives each machine a small disk of its own, before the start. */
  async addDisks(): Promise<void> {
    for (const server of this.servers) await this.#disks.getOrInsert(server, new DataDisk(server)).mount();
  }

  diskOf(server: Server): DataDisk {
    const disk = this.#disks.get(server);
    if (disk === undefined) throw new Error(`${server.name} has no disk of its own`);
    return disk;
  }

  async strike(server: Server, fault: Fault): Promise<void> {
    this.#faults.set(server, fault);
    switch (fault) {
      case "cut":
        return server.setConnected(false);
      case "kill":
        return server.kill();
      case "power cut":
        await cutPower(server);
        return this.#disks.get(server)?.cutPower();
    }
  }

  async heal(server: Server): Promise<void> {
    if (this.#faults.get(server) === "cut") {
      await server.setConnected(true);
    } else {
      await releasePools(server);
      await this.#disks.get(server)?.mount();
      await server.boot();
    }
    this.#faults.delete(server);
  }

  async claims(): Promise<readonly Claim[]> {
    await using node = await this.#connect();
    const answer: unknown = await node.control.call("volume.list", {});
    return (answer as { readonly volumes: readonly Claim[] }).volumes;
  }

  /** The directories with writes that failovers have left behind. */
  async setAside(): Promise<readonly string[]> {
    return (await this.claims()).flatMap(({ setAside = [] }) => setAside.map(({ path }) => path));
  }

  /** Resolves with its number, once the standbys have it too. */
  async takePoint(name: string): Promise<number> {
    await using node = await this.#connect();
    const answer: unknown = await node.control.call(
      "volume.snapshot",
      { claim: { namespace: "default", name } },
      { timeoutMs: 180_000 },
    );
    return (answer as { readonly number: number }).number;
  }

  /** Throws unless the history of a claim has this point, or says that points have given way. Resolves with its length. */
  async requirePoint(
    name: string,
    number: number,
    { mayGiveWay = true }: { mayGiveWay?: boolean } = {},
  ): Promise<number> {
    await using node = await this.#connect();
    const answer: unknown = await node.control.call("volume.history", { claim: { namespace: "default", name } });
    const { points, warnings = [] } = answer as {
      readonly points: readonly { readonly number: number }[];
      readonly warnings?: readonly string[];
    };
    const hasGivenWay = mayGiveWay && warnings.some((one) => one.includes("lacks room"));
    if (points.some((point) => point.number === number) || hasGivenWay) return points.length;
    throw new Error(`the history of ${name} has lost point ${number}: ${JSON.stringify(answer)}`);
  }

  async incidents(): Promise<readonly Incident[]> {
    await using node = await this.#connect();
    return await node.incidents();
  }

  async commitIndex(): Promise<number> {
    await using node = await this.#connect();
    return (await node.status()).consensus?.commitIndex ?? Number.NaN;
  }

  /** Waits until both standbys of each standby volume have what was written before `sinceMs`. */
  async untilCopied(sinceMs: number = performance.now()): Promise<void> {
    await this.until("two fresh copies", async () => {
      // Each listing asks the other nodes.
      await sleep(400);
      const maxAgeMs = performance.now() - sinceMs;
      const lists = (await this.claims()).map(({ copies }) => copies).filter((copies) => copies !== undefined);
      const counts = lists.map((copies) => copies.filter(({ ageMs = Infinity }) => ageMs < maxAgeMs).length);
      return counts.length > 0 && counts.every((count) => count === 2);
    });
  }

  /** Resolves while the machine sends or receives a copy. */
  async untilCopying(server: Server, verb: "send" | "receive"): Promise<void> {
    await until(`btrfs ${verb}`, () => server.isRunning("btrfs", verb), { withinMs: 60_000, intervalMs: 10 });
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    for (const server of this.servers) {
      await using _disk = this.#disks.get(server);
      await releasePools(server);
    }
  }

  protected override async diagnosis(): Promise<string> {
    return `${JSON.stringify(await this.claims().catch(String))}\n${await super.diagnosis()}`;
  }

  #connect(): ReturnType<typeof connectNode> {
    return connectNode((this.healthy[0] ?? this.servers[0]).dataDirectory);
  }
}
