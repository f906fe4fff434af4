import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseGeneration } from "@revoada/fabric";
import { openReplica, type Replica } from "./replica.ts";

const [directory = "data"] = process.argv.slice(2);

async function startGroup(): Promise<readonly Replica[]> {
  const replicas = await Promise.all(
    ["a", "b", "c"].map((name) =>
      openReplica({ directory: join(directory, name), listen: "127.0.0.1:0", isFounder: name === "a" }),
    ),
  );
  const peers = new Map(replicas.map(({ transport }) => [transport.localId, transport.listening()]));
  await Promise.all(replicas.map((replica) => replica.start(peers)));
  return replicas;
}

async function waitForLeader(replicas: readonly Replica[]): Promise<Replica> {
  const signal = AbortSignal.timeout(60_000);
  for (;;) {
    const leader = replicas.find(({ log }) => log.status().role === "leader");
    if (leader !== undefined) return leader;
    await sleep(50, undefined, { signal });
  }
}

/** New replicas catch up as learners first, because nothing commits until most voters have the whole log. */
async function addVoters(leader: Replica, replicas: readonly Replica[]): Promise<void> {
  await leader.log.readBarrier();
  const { voters, generation } = leader.log.status().configuration;
  const members = replicas.map(({ log }) => ({ id: log.status().id, storeId: log.status().storeId }));
  const learners = members.filter(({ id }) => !voters.some((voter) => voter.id === id));
  if (learners.length === 0) return;
  await leader.log.changeVoters({ voters, learners, generation: parseGeneration(generation + 1) });
  await Promise.all(replicas.map(({ log }) => log.readBarrier()));
  await leader.log.changeVoters({ voters: members, learners: [], generation: parseGeneration(generation + 2) });
}

for (const line of ["São João", "after a restart"]) {
  const replicas = await startGroup();
  const leader = await waitForLeader(replicas);
  await addVoters(leader, replicas);
  await leader.log.propose(line);
  for (const { log, lines } of replicas) {
    // Without the barrier, a follower may not have applied the line yet.
    await log.readBarrier();
    console.log(lines.all().join(", "));
  }
  await Promise.all(replicas.map((replica) => replica.stop()));
}
