/** The etcd API of three daemons beside three members of etcd, with the same gRPC client. */
import { compareBuilds } from "../against/compare.ts";
import { objects } from "../bursts/clients.ts";
import { compareWithPeer } from "../bursts/compare.ts";
import type { Operation, Plan, System } from "../bursts/plan.ts";
import { packagedCommand } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, milliseconds, ratio, words } from "../table.ts";
import { EtcdCluster, noEtcd } from "./cluster.ts";
import { FaceCluster } from "./face-cluster.ts";
import { deletedKeys, deleteLargePrefix, type LargeDeletion } from "./large-deletion.ts";
import type { Servers } from "./servers.ts";

const aims = { first: 0.7, later: 1 };
const operations: readonly Operation[] = [
  { name: "put", verb: "put", callers: 100, count: objects, warmCount: 12_000, turnMs: 2_000, aims },
  { name: "linearizable get", verb: "get", callers: 100, count: 4_000, warmCount: 16_000, turnMs: 1_200, aims },
];

async function startOurs(stack: AsyncDisposableStack, command: string): Promise<System> {
  return await stack.use(await FaceCluster.open({ tls: true, command })).system();
}

/** Puts and gets at the leader. Both sides require TLS and a client certificate, as the face does by default. */
export async function measureCalls(scope: Scope): Promise<string> {
  if (scope.builds !== undefined) return await compareBuilds({ operations, startOurs }, scope.builds, scope);
  if (scope.etcd === undefined) return noEtcd;
  const plan: Plan = {
    operations,
    rounds: 5,
    peerName: `etcd ${scope.etcd}`,
    startPeer: async (stack) => stack.use(await EtcdCluster.open({ tls: true })).system(),
    startOurs,
  };
  return await compareWithPeer(plan, scope);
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
  const ours = await failoversMs(FaceCluster.open({ command: packagedCommand() }), scope);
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
  const ours = await deletions(FaceCluster.open({ command: packagedCommand() }), scope);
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
