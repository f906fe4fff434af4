/** PostgreSQL and SQLite, each at 80 % of its own claim, rewrite all their rows many times. Between the rounds, their disk is filled, or a point is taken and their machine fails. */
import { join } from "node:path";
import { type SeededRandom, seededRandom } from "@revoada/fabric/memory";
import { bundle } from "../packaged.ts";
import { StandbyCluster, whyNoStandbys } from "../standby/cluster.ts";
import { type Engine, postgres, query, sqlite } from "../standby/engines.ts";
import {
  fastHistory,
  postgresProgram,
  type Program,
  sqliteProgram,
  standbyClass,
  statefulSet,
} from "../standby/objects.ts";
import { describeStep, type Filler, fillers, resizeFaults } from "../standby/plan.ts";
import { checkPools, imagesOf, releasePools, takenBytesOf } from "../standby/pools.ts";
import { fillDisk, untilResizing } from "../standby/room.ts";
import type { Server } from "../volumes/server.ts";

const fullShare = 0.8;
const batchRows = 500;

interface Database {
  readonly engine: Engine;
  readonly program: Program;
  readonly claimMebibytes: number;
  /** Matches its files in the volume. */
  readonly files: string;
  readonly schema: string;
  /** An expression for a value that does not compress. */
  readonly value: string;
  /** Keeps the log short. */
  readonly checkpoint: string;
}

const databases: readonly Database[] = [
  {
    engine: postgres,
    program: postgresProgram(),
    claimMebibytes: 192,
    files: "pg",
    // Each page has room for the next version of its row, so the table does not grow.
    schema: `create extension pgcrypto; create table blobs (id integer primary key, body bytea) with (fillfactor = 50);
      alter table blobs alter body set storage plain;
      alter system set min_wal_size = '32MB'; alter system set max_wal_size = '32MB'; select pg_reload_conf()`,
    value: "gen_random_bytes(1024) || gen_random_bytes(1024) || gen_random_bytes(1024)",
    checkpoint: "checkpoint",
  },
  {
    engine: sqlite,
    program: sqliteProgram,
    claimMebibytes: 128,
    files: "db*",
    schema: "create table blobs (id integer primary key, body blob)",
    value: "randomblob(3500)",
    checkpoint: "pragma wal_checkpoint",
  },
];

/** The settings of {@link runRewrites}. */
export interface RewriteOptions {
  readonly directory: string;
  readonly rewrites: number;
  readonly failovers: number;
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

function claimOf({ program }: Database): string {
  return `data-${program.name}-0`;
}

async function shareOfClaim({ files, claimMebibytes }: Database, server: Server): Promise<number> {
  const script = `du -cm "$0"/standby/pools/*/live-*/${files} | tail -n 1`;
  return Number.parseInt(await server.run("sh", "-c", script, server.dataDirectory), 10) / claimMebibytes;
}

/** Resolves with the number of rows. */
async function fill(database: Database, server: Server): Promise<number> {
  const { engine, schema, value, checkpoint } = database;
  await query(engine, server, schema);
  let rows = 0;
  for (; (await shareOfClaim(database, server)) < fullShare; rows += batchRows) {
    const ids = `generate_series(${rows + 1}, ${rows + batchRows}) as value`;
    await query(engine, server, `insert into blobs select value, ${value} from ${ids}; ${checkpoint}`);
  }
  return rows;
}

/** Updates as many rows as there are, in ranges that overlap at random. That leaves the most extents partly used. */
async function rewrite(database: Database, server: Server, rows: number, random: SeededRandom): Promise<void> {
  const lengths = [1, 10, 100, batchRows];
  const rowsPerQuery = lengths.reduce((sum, length) => sum + length);
  for (let updated = 0; updated < rows; updated += rowsPerQuery) {
    const updates = lengths.map((length) => {
      const first = 1 + random.below(rows - length + 1);
      return `update blobs set body = ${database.value} where id >= ${first} and id < ${first + length}`;
    });
    await query(database.engine, server, [...updates, database.checkpoint].join("; "));
  }
}

function serverOf(cluster: StandbyCluster, { engine }: Database): Promise<Server> {
  return cluster.until(`${engine.name} to answer`, async () => {
    const server = cluster.healthy.find((one) => one.isListening(engine.port));
    if (server !== undefined) await query(engine, server, "select 1");
    return server;
  });
}

/** Brings the databases to one machine, so that each failover hits both. */
async function gather(cluster: StandbyCluster): Promise<Server> {
  let home: Server | undefined;
  for (const database of databases) {
    const server = await serverOf(cluster, database);
    home ??= server;
    if (server === home) continue;
    await home.revoada("volume", "move", claimOf(database), "--to", home.name);
    await serverOf(cluster, database);
  }
  return cluster.named(home?.name);
}

async function audit(database: Database, server: Server, rows: number): Promise<string> {
  const { engine } = database;
  const [found] = await query(engine, server, "select count(body) from blobs");
  if (Number(found) !== rows) throw new Error(`${engine.name} has ${found} of ${rows} rows`);
  await engine.check(server);
  const share = await shareOfClaim(database, server);
  const text = `${engine.name} at ${Math.round(100 * share)} %`;
  if (share > 1) throw new Error(`the run proves nothing with ${text} of its claim`);
  return text;
}

function describePools({ servers }: StandbyCluster): string {
  const images = servers.flatMap(imagesOf);
  return `pools of ${images.map((image) => Math.round(takenBytesOf(image) / 2 ** 20)).join(", ")} MiB`;
}

interface Table {
  readonly database: Database;
  readonly rows: number;
  readonly random: SeededRandom;
}

/** Statements may fail meanwhile. Resolves with a description of how they went. */
async function rewriteOnFullDisk(cluster: StandbyCluster, tables: readonly Table[], filler: Filler): Promise<string> {
  const home = await gather(cluster);
  let outcomes: readonly PromiseSettledResult<void>[];
  {
    await using _full = await fillDisk(cluster, home, filler);
    outcomes = await Promise.allSettled(
      tables.map(({ database, rows, random }) => rewrite(database, home, rows, random)),
    );
  }
  await cluster.untilWhole();
  for (const { database, rows } of tables) await audit(database, await serverOf(cluster, database), rows);
  const failed = outcomes.filter(({ status }) => status === "rejected").length;
  return `${describeStep({ kind: "full disk", filler })}: ${failed} of ${tables.length} rewrites were refused`;
}

/** Of five faults, four strike while a pool grows or shrinks. Resolves with a description. */
async function failOver(cluster: StandbyCluster, home: Server, round: number): Promise<string> {
  const step = resizeFaults[round % (resizeFaults.length + 1)] ?? { kind: "any time", fault: "kill" };
  const points = await Promise.all(databases.map((database) => cluster.takePoint(claimOf(database))));
  if (step.kind !== "any time") await untilResizing(home, step.kind);
  await cluster.strike(home, step.fault);
  for (const database of databases) await serverOf(cluster, database);
  const counts = await Promise.all(
    databases.map((database, index) => cluster.requirePoint(claimOf(database), points[index] ?? 0)),
  );
  await cluster.heal(home);
  return `${describeStep(step)}: ${counts.join(" and ")} points have outlasted the failover`;
}

/** Throws at the first statement that fails on a disk with room, and if a database does not come back whole or its copies stop. */
export async function runRewrites(options: RewriteOptions): Promise<void> {
  const { directory, rewrites, failovers, seed, signal, say } = options;
  const obstacle = whyNoStandbys();
  if (obstacle !== undefined) throw new Error(obstacle);
  const main = await bundle(join(directory, "program"));
  await using cluster = new StandbyCluster(directory, { main, signal });
  await cluster.addDisks();
  await cluster.start();
  const sets = databases.map(({ program, claimMebibytes }) =>
    statefulSet(program.name, [program], `${claimMebibytes}Mi`),
  );
  await cluster.servers[0].apply(standbyClass(undefined, fastHistory), ...sets);
  const tables = await Promise.all(
    databases.map(async (database) => {
      const rows = await fill(database, await serverOf(cluster, database));
      return { database, rows, random: seededRandom(seed) };
    }),
  );
  let done = 0;
  for (let round = 0; round <= failovers; round += 1) {
    await cluster.untilCopied();
    const filler = fillers[round];
    if (filler !== undefined) {
      say(await rewriteOnFullDisk(cluster, tables, filler));
      await cluster.untilCopied();
    }
    const home = await gather(cluster);
    for (; done < (rewrites * (round + 1)) / (failovers + 1); done += 1) {
      signal.throwIfAborted();
      await Promise.all(tables.map(({ database, rows, random }) => rewrite(database, home, rows, random)));
    }
    const shares = await Promise.all(tables.map(({ database, rows }) => audit(database, home, rows)));
    say(`${done} rewrites and ${round} failovers, on ${home.name}: ${shares.join(", ")}; ${describePools(cluster)}`);
    if (round < failovers) say(await failOver(cluster, home, round));
  }
  await cluster.untilCopied();
  await Promise.all(cluster.servers.map((server) => server.kill()));
  for (const server of cluster.servers) {
    await releasePools(server);
    await checkPools(server);
  }
}
