/** A cluster of an earlier release is upgraded node by node, under SQLite on a standby volume. */
import { rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { bundle } from "../packaged.ts";
import { Clients } from "../standby/clients.ts";
import { StandbyCluster, whyNoStandbys } from "../standby/cluster.ts";
import { query, sqlite } from "../standby/engines.ts";
import { sqliteProgram, standbyClass, statefulSet } from "../standby/objects.ts";
import { checkPools, releasePools } from "../standby/pools.ts";
import type { Server } from "../volumes/server.ts";

/** The settings of {@link upgradePools}. */
export interface UpgradeOptions {
  readonly directory: string;
  /** The main file of the earlier release. */
  readonly from: string;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** Throws if a row is lost, the copies stop, an upgrade restarts the program, or a pool keeps its quota. */
export async function upgradePools({ directory, from, signal, say }: UpgradeOptions): Promise<void> {
  const obstacle = whyNoStandbys();
  if (obstacle !== undefined) throw new Error(obstacle);
  const next = await bundle(join(directory, "program"));
  // Node resolves the link when a daemon starts.
  const main = join(directory, "main");
  symlinkSync(resolve(from), main);
  await using cluster = new StandbyCluster(directory, { main, signal });
  await cluster.start();
  await cluster.servers[0].apply(standbyClass("2s"), statefulSet("db", [sqliteProgram], "32Mi"));
  await using clients = new Clients(sqlite, cluster.servers);

  const check = async (what: string): Promise<{ readonly node: string; readonly connection: number }> => {
    const nowMs = performance.now();
    const commit = await cluster.until("a commit", () => clients.firstAfter(nowMs));
    await cluster.untilCopied();
    const { ids } = await clients.audit(cluster.named(commit.node));
    if (ids.length > 0) throw new Error(`${ids.length} rows are lost after ${what}`);
    say(`after ${what}: ${commit.node} has all rows, and both standbys a fresh copy`);
    return commit;
  };
  const move = async (to: Server, what: string): Promise<void> => {
    await to.revoada("volume", "move", "data-db-0", "--to", to.name);
    if ((await check(what)).node !== to.name) throw new Error(`${what} did not end on ${to.name}`);
  };
  const upgrade = async (server: Server): Promise<void> => {
    const before = clients.commits.at(-1)?.connection;
    await server.restartDaemon();
    await cluster.untilWhole();
    const { connection } = await check(`the upgrade of ${server.name}`);
    if (connection !== before) throw new Error(`the upgrade of ${server.name} interrupted the program`);
  };

  const first = cluster.named((await check("the start")).node);
  rmSync(main);
  symlinkSync(next, main);
  const [second, third] = cluster.servers.filter((server) => server !== first) as [Server, Server];
  await upgrade(first);
  await move(second, "a move to the earlier release");
  await upgrade(third);
  await move(third, "a move to this release");
  await upgrade(second);
  await query(sqlite, third, "create table large as select randomblob(40000000)");
  await check("a write beyond the former quota");
  await third.revoada("volume", "verify", "data-db-0");
  await Promise.all(cluster.servers.map((server) => server.kill()));
  for (const server of cluster.servers) {
    await releasePools(server);
    await checkPools(server);
  }
}
