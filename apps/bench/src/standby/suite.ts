/** What standby copies cost, and how fast they take over. All with the default interval. */
import { fail } from "node:assert";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "@revoada/fabric/memory";
import { postgresDirectory } from "../chaos/host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { bundle } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, milliseconds, ratioOfRounds, words } from "../table.ts";
import { psql } from "../volumes/postgres.ts";
import { Clients } from "./clients.ts";
import { StandbyCluster, whyNoStandbys } from "./cluster.ts";
import { postgres, query } from "./engines.ts";
import { postgresProgram, standbyClass, statefulSet } from "./objects.ts";
import type { Step } from "./plan.ts";
import { describeRound, type Round, runRound } from "./round.ts";
import { type Stage, untilCommits } from "./steps.ts";

const intervalMs = 10_000;

type Measure = (scope: Scope) => Promise<string>;

function inCluster(measure: (cluster: StandbyCluster, scope: Scope) => Promise<string>): Measure {
  return async (scope) => {
    const obstacle = whyNoStandbys();
    if (obstacle !== undefined) return `Not measured: ${obstacle}.`;
    await using directory = new TemporaryDirectory("standby");
    const main = await bundle(join(directory.path, "program"));
    await using cluster = new StandbyCluster(directory.path, { main });
    await cluster.start();
    await cluster.servers[0].apply(standbyClass());
    return await measure(cluster, scope);
  };
}

async function repeat(stage: Stage, step: Step, count: number, say: Scope["say"]): Promise<readonly Round[]> {
  await stage.cluster.untilCopied();
  const rounds: Round[] = [];
  while (rounds.length < count) {
    const round = await runRound(stage, step);
    say(describeRound(round));
    rounds.push(round);
  }
  return rounds;
}

function outageRow(name: string, rounds: readonly Round[]): readonly string[] {
  const outages = rounds.map(({ outageMs }) => outageMs);
  const losses = rounds.map(({ lostMs }) => lostMs);
  const times = [median(outages), Math.max(...outages), median(losses), Math.max(...losses)];
  return [name, figure(rounds.length), ...times.map(milliseconds)];
}

/** The time without commits after a kill, and in the move of a small and of a large volume. */
export const measureOutages: Measure = inCluster(async (cluster, { quick, rounds = quick ? 1 : 20, say }) => {
  await cluster.servers[0].apply(statefulSet("db", [postgresProgram()], "3Gi"));
  await using clients = new Clients(postgres, cluster.servers);
  const stage: Stage = { cluster, clients: [clients], random: seededRandom(1), intervalMs, onFinding: fail };
  await untilCommits(stage);
  const moves = Math.min(rounds, 3);
  const kills = await repeat(stage, { kind: "any time", fault: "kill" }, rounds, say);
  const small = await repeat(stage, { kind: "move" }, moves, say);
  const megabytes = quick ? 200 : 2000;
  const fill = `copy (select where false) to program 'head -c ${megabytes}MB /dev/urandom >/data/ballast'`;
  await query(postgres, await untilCommits(stage), fill);
  const large = await repeat(stage, { kind: "move" }, moves, say);
  return markdownTable(
    [words("event"), "rounds", "no commit, median", "worst", "writes lost, median", "worst"],
    [outageRow("kill", kills), outageRow("move", small), outageRow(`move with ${figure(megabytes)} MB more`, large)],
  );
});

/** The entries that the log gains without a volume, and with one that does not change. */
export const measureIdle: Measure = inCluster(async (cluster, { quick }) => {
  const windowMs = (quick ? 2 : 6) * intervalMs;
  const countEntries = async (): Promise<string> => {
    await sleep(2 * intervalMs);
    const before = await cluster.commitIndex();
    await sleep(windowMs);
    return figure((await cluster.commitIndex()) - before);
  };
  const without = await countEntries();
  await cluster.servers[0].apply(
    statefulSet("idle", [{ name: "file", script: "date >/data/file; exec sleep 3600" }], "64Mi"),
  );
  await cluster.untilCopied(0);
  return markdownTable(
    [words("cluster"), `log entries in ${windowMs / 1000} s`],
    [
      ["without a volume", without],
      ["with a volume that does not change", await countEntries()],
    ],
  );
});

/** Starts and fills a database. Resolves with a function that measures its transactions per second. */
async function preparePgbench(
  cluster: StandbyCluster,
  className: string,
  port: number,
): Promise<(seconds: number) => Promise<number>> {
  await cluster.servers[0].apply(statefulSet(className, [postgresProgram(port)], "2Gi", className));
  const server = await cluster.until("PostgreSQL", () => cluster.servers.find((one) => one.isListening(port)));
  const connection = `host=127.0.0.1 port=${port} user=postgres`;
  await cluster.until("an answer", () => server.run(...psql(connection), "-c", "select 1"));
  const pgbench = `${postgresDirectory}/pgbench`;
  await server.run(pgbench, "--initialize", "--scale=10", connection);
  return async (seconds) => {
    // The copies of the previous turn would slow this one.
    await cluster.untilCopied();
    const output = await server.run(pgbench, "--skip-some-updates", "--client=4", `--time=${seconds}`, connection);
    return Number(/^tps = ([\d.]+)/m.exec(output)?.[1]);
  };
}

/** The rate of `pgbench` on a local volume and on one with two standbys, in turns. */
export const measureRate: Measure = inCluster(async (cluster, { quick, say }) => {
  const onLocal = await preparePgbench(cluster, "local-path", 5433);
  const onStandby = await preparePgbench(cluster, "standby", 5432);
  const seconds = quick ? 10 : 20;
  const rounds: { local: number; standby: number }[] = [];
  while (rounds.length < (quick ? 1 : 3)) {
    const local = await onLocal(seconds);
    const standby = await onStandby(seconds);
    say(`pgbench: ${figure(local)} transactions/s on a local volume, ${figure(standby)} with standbys`);
    rounds.push({ local, standby });
  }
  const ratios = ratioOfRounds(rounds.map(({ local, standby }) => standby / local));
  return markdownTable(
    [words("volume"), "transactions/s", "× local"],
    [
      ["local", figure(median(rounds.map(({ local }) => local))), "–"],
      ["with two standbys", figure(median(rounds.map(({ standby }) => standby))), ratios],
    ],
  );
});
