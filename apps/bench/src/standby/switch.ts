/** PostgreSQL on a standby volume, under writing clients, through outages of the switch between all machines. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../packaged.ts";
import { milliseconds } from "../table.ts";
import type { Server } from "../volumes/server.ts";
import { Clients } from "./clients.ts";
import { StandbyCluster, whyNoStandbys } from "./cluster.ts";
import { postgres, query } from "./engines.ts";
import { postgresProgram, standbyClass, statefulSet } from "./objects.ts";

/** The first ends before the pause begins, and the next two before and with the session. */
const outagesMs: readonly number[] = [5, 8, 10, 15, 20, 30, 45, 60, 90, 120].map((seconds) => seconds * 1000);

/** The settings of {@link runSwitchOutages}. */
export interface SwitchOptions {
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** The outcome of the outages. */
export interface SwitchCampaign {
  /** For each outage, the time from its end to the next commit. */
  readonly answersMs: readonly number[];
  /** The number of acknowledged rows. */
  readonly rows: number;
}

async function identityOf(server: Server): Promise<string> {
  const sql = "select split_part(pg_read_file('postmaster.pid'), chr(10), 1), pg_postmaster_start_time()";
  return `${server.name}|${(await query(postgres, server, sql)).join("")}`;
}

/** Throws if the database is restarted or moved, drops a connection, or loses a row. */
export async function runSwitchOutages(options: SwitchOptions): Promise<SwitchCampaign> {
  const { directory, signal, say } = options;
  const obstacle = whyNoStandbys();
  if (obstacle !== undefined) throw new Error(obstacle);
  const main = await bundle(join(directory, "program"));
  await using cluster = new StandbyCluster(directory, { main, signal });
  await cluster.start();
  await cluster.servers[0].apply(standbyClass(), statefulSet("db", [postgresProgram()], "512Mi"));
  await using clients = new Clients(postgres, cluster.servers);
  const nextCommit = (afterMs: number) => cluster.until("a commit", () => clients.firstAfter(afterMs));
  const first = await nextCommit(0);
  const identity = await identityOf(cluster.named(first.node));
  const answersMs: number[] = [];
  for (const outageMs of outagesMs) {
    await cluster.untilCopied();
    await cluster.hub.run("ip", "link", "set", "hub", "down");
    await sleep(outageMs, undefined, { signal });
    const backMs = performance.now();
    await cluster.hub.run("ip", "link", "set", "hub", "up");
    const { atMs } = await nextCommit(backMs);
    await cluster.untilWhole();
    const { node, connection } = await nextCommit(performance.now());
    const now = await identityOf(cluster.named(node));
    if (now !== identity) throw new Error(`after ${milliseconds(outageMs)}, ${identity} has become ${now}`);
    if (connection !== first.connection) throw new Error("the client's connection has ended");
    const { ids } = await clients.audit(cluster.named(node));
    if (ids.length > 0) throw new Error(`${ids.length} rows are lost`);
    answersMs.push(atMs - backMs);
    say(`off for ${milliseconds(outageMs)}: the same process committed ${milliseconds(atMs - backMs)} later`);
  }
  return { answersMs, rows: clients.commits.length };
}
