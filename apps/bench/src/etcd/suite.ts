/** The etcd API of three daemons beside three members of etcd, with the same gRPC client. */
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, milliseconds, ratio, ratioOfRounds, words } from "../table.ts";
import { takeTurns, type Comparison, type Standing } from "../turns.ts";
import { EtcdCluster } from "./cluster.ts";
import { FaceCluster } from "./face-cluster.ts";
import { deletedKeys, deleteLargePrefix, type LargeDeletion } from "./large-deletion.ts";
import type { Servers } from "./servers.ts";

const noEtcd = "Not measured: `etcd` is not on the path.";

const load = { callers: 100, payloadBytes: 256, warmUpMs: 200, measureMs: 1_200 };
/** V8 optimizes for several seconds on busy cores. Gets come second, so that they find values. */
const warmUpRounds = { puts: 9, gets: 4 };

function rowOf(verb: string, { standings }: Comparison, ours: Servers, { name }: Servers): readonly string[] {
  const [our, their] = [standings[ours.name], standings[name]] as [Standing, Standing];
  if (our.failed + their.failed > 0) throw new Error(`${our.failed} and ${their.failed} ${verb} of a round failed`);
  return [
    `${verb}/s, ${load.callers} callers`,
    figure(our.perSecond),
    name,
    figure(their.perSecond),
    ratioOfRounds(our.rounds.map((rate, round) => rate / (their.rounds[round] ?? Number.NaN))),
    ratioOfRounds(our.p99Ratios?.[name]),
    ratioOfRounds(our.cpuRatios?.[name]),
  ];
}

/** Puts and linearizable gets at the leader, each of them audited, beside etcd and beside daemons without an audit log. */
export async function measureCalls({ etcd, quick, rounds = quick ? 1 : 5, say }: Scope): Promise<string> {
  if (etcd === undefined) return noEtcd;
  await using ours = await FaceCluster.open({ environment: { REVOADA_AUDIT: "file" } });
  await using unaudited = await FaceCluster.open({ name: "no audit log", environment: { REVOADA_AUDIT: "none" } });
  await using theirs = await EtcdCluster.open();
  const rows: (readonly string[])[] = [];
  for (const [verb, warmUps] of Object.entries(warmUpRounds)) {
    const programs = [ours, theirs, unaudited].map((servers) => servers.program(verb === "gets"));
    const turns = { rounds, withinMs: 300_000, firstWarmUpMs: load.warmUpMs };
    // In turns too: a daemon that waits ten seconds for the others shrinks its heap, and has to optimize again.
    await takeTurns(programs, [load], { ...turns, rounds: quick ? 1 : warmUps }, (line) => say(`warm-up ${line}`));
    for (const comparison of await takeTurns(programs, [load], turns, say))
      rows.push(rowOf(verb, comparison, ours, theirs), rowOf(verb, comparison, ours, unaudited));
  }
  return markdownTable(
    [words(""), ours.name, words("baseline"), "its rate", "ratio", "p99", "CPU of all members"],
    rows,
  );
}

async function failoversMs(opening: Promise<Servers>, { quick, rounds, say }: Scope): Promise<readonly number[]> {
  await using servers = await opening;
  const times: number[] = [];
  while (times.length < (rounds ?? (quick ? 1 : 5))) times.push(await servers.failoverMs());
  say(`${servers.name}, ms from kill to write: ${times.map(Math.round).join(", ")}`);
  return times;
}

/** The time from the kill of the leader to the next write. */
export async function measureKills(scope: Scope): Promise<string> {
  if (scope.etcd === undefined) return noEtcd;
  const ours = await failoversMs(FaceCluster.open(), scope);
  const theirs = await failoversMs(EtcdCluster.open(), scope);
  const row = (name: string, our: number, their: number): readonly string[] => [
    `${name} of ${ours.length}`,
    milliseconds(our),
    milliseconds(their),
    ratio(our / their),
  ];
  return markdownTable(
    [words("next write after the leader's kill"), "Revoada", "etcd", "ratio"],
    [row("median", median(ours), median(theirs)), row("worst", Math.max(...ours), Math.max(...theirs))],
  );
}

async function deletions(opening: Promise<Servers>, { quick, rounds, say }: Scope): Promise<readonly LargeDeletion[]> {
  await using servers = await opening;
  const results: LargeDeletion[] = [];
  while (results.length < (rounds ?? (quick ? 1 : 3))) results.push(await deleteLargePrefix(servers));
  if (results.some(({ elections }) => elections > 0)) say(`${servers.name} held an election during a deletion`);
  return results;
}

/** The time to delete a large prefix, and how long another writer waits meanwhile. */
export async function measureDeletions(scope: Scope): Promise<string> {
  if (scope.etcd === undefined) return noEtcd;
  const ours = await deletions(FaceCluster.open(), scope);
  const theirs = await deletions(EtcdCluster.open(), scope);
  const row = (name: string, field: "tookMs" | "longestPutMs"): readonly string[] => {
    const our = median(ours.map((result) => result[field]));
    const their = median(theirs.map((result) => result[field]));
    return [name, milliseconds(our), milliseconds(their), ratio(our / their)];
  };
  return markdownTable(
    [words(`deleting ${figure(deletedKeys)} keys`), "Revoada", "etcd", "ratio"],
    [row("the call", "tookMs"), row("longest put of another client", "longestPutMs")],
  );
}
