/** Installs Patroni with the commands of the manual, and kills the machine of its primary under writing clients. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { whyMissing } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { missing } from "../chaos/host.ts";
import { bundle } from "../packaged.ts";
import { milliseconds } from "../table.ts";
import { Cluster } from "./cluster.ts";
import { psql, Writers } from "./postgres.ts";
import type { Server } from "./server.ts";

/** Stands in for `useradd`, which would change the host. */
const addUser = `(echo patroni:x:15432:15432::/nonexistent:/usr/sbin/nologin; cat /etc/passwd) >/run/passwd
  mount --bind /run/passwd /etc/passwd`;

/** The settings of {@link killPrimaries}. */
export interface PatroniOptions {
  readonly directory: string;
  readonly kills: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** Why {@link killPrimaries} cannot run on this host; undefined if it can. */
export function whyNoPatroni(): string | undefined {
  return whyNoContainers() ?? missing("postgres") ?? whyMissing("patroni", "kubectl");
}

/** The first group of a pattern in the page on databases. */
function fromManual(pattern: RegExp): string {
  const text = pattern.exec(readFileSync(join(import.meta.dirname, "../../../../docs/database.md"), "utf8"))?.[1];
  if (text === undefined) throw new Error(`docs/database.md does not match ${pattern}`);
  return text;
}

/** Resolves with a connection string for the Service. */
async function install(cluster: Cluster): Promise<string> {
  const commands = fromManual(/^# on the workstation, for Patroni\n(.*?)^```/ms);
  await cluster.onWorkstation(commands.replace(/^ssh \S+ /, ""));
  const get = "kubectl --namespace patroni get";
  const host = await cluster.onWorkstation(`${get} service db --output jsonpath={.spec.clusterIP}`);
  const password = await cluster.onWorkstation(`${get} secret patroni --output jsonpath={.data.superuser} | base64 -d`);
  return `host=${host} password=${password} ${fromManual(/`(connect_timeout=.*?)`/)}`;
}

/** Waits until the primary has two standbys, one of which Patroni may promote. */
function untilReplicated(cluster: Cluster, connection: string): Promise<Server> {
  const query = `select inet_server_addr(), application_name from pg_stat_replication
    where sync_state = 'sync' and (select count(*) from pg_stat_replication where state = 'streaming') = 2`;
  const [first] = cluster.servers;
  return cluster.until("two standbys", async () => {
    const [address, standby] = (await first.run(...psql(connection), "-c", query)).trim().split("|");
    if (standby === undefined) return false;
    const records = await first.list<{ metadata: { annotations?: Record<string, string> } }>("Endpoints");
    const isRecorded = records.some(({ metadata }) => metadata.annotations?.["sync_standby"] === standby);
    return isRecorded && cluster.servers.find((server) => server.address === address);
  });
}

/** Resolves with the time from the kill to the next commit. */
async function killPrimary(cluster: Cluster, writers: Writers, victim: Server): Promise<number> {
  const { acknowledged } = writers;
  const enough = acknowledged.length + 200;
  await cluster.until("the database to take rows", () => acknowledged[enough]);
  const startMs = performance.now();
  await victim.kill();
  // Each client may still have one answer of the old primary to report.
  const next = acknowledged.length + cluster.servers.length;
  const { machine, atMs } = await cluster.until("a commit elsewhere", () => acknowledged[next]);
  const lost = await cluster.until("the rows", () => writers.lostRows(machine));
  if (lost.length > 0) throw new Error(`${lost.length} acknowledged rows are lost, first ${lost[0]}`);
  return atMs - startMs;
}

/** Throws if a row is lost, or a killed member does not become a standby again. */
export async function killPrimaries(
  options: PatroniOptions,
): Promise<{ readonly outagesMs: readonly number[]; readonly rows: number }> {
  const { directory, kills, signal, say } = options;
  const obstacle = whyNoPatroni();
  if (obstacle !== undefined) throw new Error(obstacle);
  const main = await bundle(join(directory, "program"));
  await using cluster = new Cluster(directory, {
    main,
    signal,
    servesKubernetes: true,
    hasContainers: true,
    bootScript: addUser,
  });
  await cluster.start();
  const connection = await install(cluster);
  let primary = await untilReplicated(cluster, connection);
  await primary.run(...psql(connection), "-c", "create table rows (id integer primary key, filler text)");
  await using writers = new Writers(cluster.servers, connection);
  const outagesMs: number[] = [];
  for (let number = 1; number <= kills; number += 1) {
    const outageMs = await killPrimary(cluster, writers, primary);
    outagesMs.push(outageMs);
    say(`kill ${number}, of ${primary.name}: a commit after ${milliseconds(outageMs)}, and no row lost`);
    await primary.boot();
    await cluster.untilWhole();
    primary = await untilReplicated(cluster, connection);
  }
  await writers[Symbol.asyncDispose]();
  for (const server of cluster.servers) {
    const member = `${connection} host=${server.address} port=15432`;
    await cluster.until(
      `all rows on ${server.name}`,
      async () => (await writers.lostRows(server, member)).length === 0,
    );
  }
  return { outagesMs, rows: writers.acknowledged.length };
}
