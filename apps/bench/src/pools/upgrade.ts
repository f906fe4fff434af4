/** A cluster of an earlier release is upgraded node by node, under SQLite on a standby volume. */
import { rmSync, statSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../packaged.ts";
import { Clients } from "../standby/clients.ts";
import { StandbyCluster, whyNoStandbys } from "../standby/cluster.ts";
import { query, sqlite } from "../standby/engines.ts";
import { sqliteProgram, standbyClass, statefulSet } from "../standby/objects.ts";
import { checkPools, imagesOf, releasePools, takenBytesOf } from "../standby/pools.ts";
import type { Server } from "../volumes/server.ts";

/** The settings of {@link upgradePools}. */
export interface UpgradeOptions {
  readonly directory: string;
  /** The main file of the earlier release. */
  readonly from: string;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

const claim = "data-db-0";
const mebibyte = 2 ** 20;
/** Longer than a pool must be quiet before it shrinks. */
const quietMs = 20_000;
/** The earlier release reserves 1,792 MiB. Its chunks keep their size, so a few of them remain. */
const shrunkBytes = 1_024 * mebibyte;

function describePools(images: readonly string[]): string {
  return `pools of ${images.map((image) => Math.round(takenBytesOf(image) / mebibyte)).join(", ")} MiB`;
}

/** Throws if a pool has shrunk or has a hole, which the earlier release would fill. */
function requireEarlierForm(images: readonly string[], leastBytes: number): void {
  if (images.some((image) => takenBytesOf(image) < Math.max(statSync(image).size, leastBytes)))
    throw new Error(`a member still runs the earlier release, but there are ${describePools(images)}`);
}

/** Throws if a row or a point is lost, the copies stop, the program restarts, or a pool shrinks too early or not at all. */
export async function upgradePools({ directory, from, signal, say }: UpgradeOptions): Promise<void> {
  const obstacle = whyNoStandbys();
  if (obstacle !== undefined) throw new Error(obstacle);
  const next = await bundle(join(directory, "program"));
  // Node resolves the link when a daemon starts.
  const main = join(directory, "main");
  symlinkSync(resolve(from), main);
  await using cluster = new StandbyCluster(directory, { main, signal });
  await cluster.start();
  await cluster.servers[0].apply(standbyClass("2s"), statefulSet("db", [sqliteProgram], "512Mi"));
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
    await to.revoada("volume", "move", claim, "--to", to.name);
    if ((await check(what)).node !== to.name) throw new Error(`${what} did not end on ${to.name}`);
  };
  const upgrade = async (server: Server): Promise<number> => {
    const before = clients.commits.at(-1)?.connection;
    await server.restartDaemon();
    await cluster.untilWhole();
    const { connection } = await check(`the upgrade of ${server.name}`);
    if (connection !== before) throw new Error(`the upgrade of ${server.name} interrupted the program`);
    return connection;
  };

  const first = cluster.named((await check("the start")).node);
  const images = cluster.servers.flatMap(imagesOf);
  const earlierBytes = Math.min(...images.map((image) => statSync(image).size));
  await query(sqlite, first, "create table large as select randomblob(40000000)");
  const points = [await cluster.takePoint(claim)];
  rmSync(main);
  symlinkSync(next, main);
  const [second, third] = cluster.servers.filter((server) => server !== first) as [Server, Server];
  await upgrade(first);
  await move(second, "a move to the earlier release");
  await upgrade(third);
  await move(third, "a move to this release");
  points.push(await cluster.takePoint(claim));
  await sleep(quietMs, undefined, { signal });
  requireEarlierForm(images, earlierBytes);
  say(`before the last upgrade: ${describePools(images)}`);
  const connection = await upgrade(second);
  await cluster.until("the pools to shrink", () => images.every((image) => takenBytesOf(image) <= shrunkBytes));
  if ((await check(`shrinking to ${describePools(images)}`)).connection !== connection)
    throw new Error("the shrinking interrupted the program");
  for (const point of points) await cluster.requirePoint(claim, point, { mayGiveWay: false });
  await third.revoada("volume", "verify", claim);
  await Promise.all(cluster.servers.map((server) => server.kill()));
  for (const server of cluster.servers) {
    await releasePools(server);
    await checkPools(server);
  }
}
