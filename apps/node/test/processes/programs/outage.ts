/**
 * Runs six nodes (three voters, two learners, one without a replica) that each renew a lease, and drops all packets between them for each of the given
 * numbers of milliseconds. Prints one line of JSON per outage. Must run in a network namespace of its own.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { ClusterMember } from "@revoada/formation";
import { silentLogger } from "@revoada/fabric";
import { startNode } from "../../../src/daemon/daemon.ts";

const [folder = "", ...outagesMs] = process.argv.slice(2);
const clusters: ClusterMember[] = [];
// A running node does not hand out its cluster.
const start = Reflect.get(ClusterMember.prototype, "start");
ClusterMember.prototype.start = function (this: ClusterMember): Promise<void> {
  clusters.push(this);
  return start.call(this);
};

async function msUntil(isDone: () => boolean): Promise<number> {
  const sinceMs = performance.now();
  while (!isDone()) await pause(10);
  return Math.round(performance.now() - sinceMs);
}

for (let place = 0; place < 6; place += 1) {
  const config = {
    dataDir: join(folder, String(place)),
    listen: `127.0.0.1:${7400 + place}`,
    name: `node-${place}`,
    adminListen: "127.0.0.1:0",
    logLevel: "silent" as const,
    bootstrap: place === 0,
    ...(place === 0 ? {} : { join: join(folder, "0", "join-token") }),
  };
  await startNode({ config, logger: silentLogger, signal: new AbortController().signal });
}
const hearsAll = (): boolean => clusters.every((cluster) => cluster.health().members.alive === clusters.length);
const hasLeader = (): boolean => clusters.some((cluster) => cluster.health().consensus.quorum);
const generation = (): number => Math.max(...clusters.map((cluster) => cluster.formation().generation));
await msUntil(() => hearsAll() && clusters.every((cluster) => cluster.health().mode === "read-write"));
await msUntil(() => hearsAll() && clusters.filter((cluster) => cluster.running().holdsReplica()).length === 5);

const renewedAtMs = clusters.map(() => 0);
for (const [place, cluster] of clusters.entries()) {
  const { leases } = cluster.catalog();
  const { id } = await leases.grant({ ttlMs: 120_000 });
  void (async () => {
    for (;;) {
      await leases.keepAlive(id, { timeoutMs: 1_000 }).then(
        () => (renewedAtMs[place] = performance.now()),
        () => undefined,
      );
      await pause(100);
    }
  })();
}

await pause(6_000);
for (const outageMs of outagesMs.map(Number)) {
  const before = generation();
  execFileSync("nft", [
    "add table inet cut; add chain inet cut in { type filter hook input priority 0; policy drop; }",
  ]);
  await pause(outageMs);
  execFileSync("nft", ["delete table inet cut"]);
  const backMs = performance.now();
  const [leaderMs, gossipMs, renewalMs] = await Promise.all(
    [hasLeader, hearsAll, () => renewedAtMs.every((atMs) => atMs > backMs)].map(msUntil),
  );
  await pause(6_000);
  console.log(JSON.stringify({ outageMs, leaderMs, gossipMs, renewalMs, shifts: generation() - before }));
}
process.exit(0);
