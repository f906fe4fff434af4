/** The etcd API of three daemons beside three members of etcd, with the same gRPC client. */
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, milliseconds, ratio, ratioOfRounds, words } from "../table.ts";
import { takeTurns, type Standing } from "../turns.ts";
import { EtcdCluster } from "./cluster.ts";
import { FaceCluster } from "./face-cluster.ts";
import type { Servers } from "./servers.ts";

const noEtcd = "Not measured: `etcd` is not on the path.";

async function compareCalls(ours: Servers, theirs: Servers, { quick, rounds, say }: Scope): Promise<string> {
  const load = { callers: 100, payloadBytes: 256, warmUpMs: 200, measureMs: 1_200 };
  const turns = { rounds: rounds ?? (quick ? 1 : 5), withinMs: 60_000, firstWarmUpMs: quick ? 1_000 : 3_000 };
  const rows: string[][] = [];
  // Gets come second, so that they find values.
  for (const verb of ["puts", "gets"]) {
    const programs = [ours, theirs].map((servers) => servers.program(verb === "gets"));
    const [comparison] = await takeTurns(programs, [load], turns, say);
    const [our, their] = programs.map(({ name }) => comparison?.standings[name]) as [Standing, Standing];
    if (our.failed + their.failed > 0) throw new Error(`${our.failed} and ${their.failed} ${verb} of a round failed`);
    rows.push([
      `${verb}/s, ${load.callers} callers`,
      figure(our.perSecond),
      figure(their.perSecond),
      ratioOfRounds(our.rounds.map((rate, round) => rate / (their.rounds[round] ?? Number.NaN))),
      ratioOfRounds(our.p99Ratios?.[theirs.name]),
      ratioOfRounds(our.cpuRatios?.[theirs.name]),
    ]);
  }
  return markdownTable([words(""), ours.name, theirs.name, "ratio", "p99", "CPU of all members"], rows);
}

/** Puts and linearizable gets at the leader, with the default settings of both. */
export async function measureCalls(scope: Scope): Promise<string> {
  if (scope.etcd === undefined) return noEtcd;
  await using ours = await FaceCluster.open();
  await using theirs = await EtcdCluster.open();
  return await compareCalls(ours, theirs, scope);
}

/** The same calls with a record of each in a file, and without an audit log. */
export async function measureAuditing(scope: Scope): Promise<string> {
  await using on = await FaceCluster.open({ name: "audited", environment: { REVOADA_AUDIT: "file" } });
  await using off = await FaceCluster.open({ name: "not audited", environment: { REVOADA_AUDIT: "none" } });
  return await compareCalls(on, off, scope);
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
