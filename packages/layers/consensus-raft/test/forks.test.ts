import { describe, expect, test } from "vitest";
import { T, World } from "./support/replicas.ts";

const options = { limits: { commitRecordDelayMs: T } };
const compacting = { snapshotIntervalEntries: 20, limits: { trailingEntries: 0 } };

/** Node 2 is restored from a copy that was taken while it ran. Node 3 sees it move on for `seenMs`, and then misses a write. Node 1 is down. */
async function restoredVoter(seenMs: number) {
  const world = new World();
  const leader = await world.form([1, 2, 3], () => options);
  await world.run(leader.consensus.propose("first"));
  await world.clock.advanceAsync(30 * T);
  const copy = world.member(2).disk.image("unsynced-lost");
  if (seenMs > 0) await world.run(leader.consensus.propose("second"));
  await world.clock.advanceAsync(seenMs);
  const three = world.kill(3);
  await world.run(leader.consensus.propose("third"));
  await world.clock.advanceAsync(2 * T);
  const one = world.kill(1);
  world.kill(2);
  const two = await world.start(2, { ...compacting, disk: copy });
  await world.start(3, { ...compacting, disk: three.disk });
  return { world, two, returns: () => world.start(1, { disk: one.disk }) };
}

describe("a voter restored from a copy of its present run", () => {
  test("does not vote if a restarted peer had seen it move on, and no write is lost", async () => {
    const { world, two, returns } = await restoredVoter(30 * T);
    await world.clock.advanceAsync(100 * T);
    expect([two.consensus.status().withheld, world.leader()]).toEqual(["outdated", undefined]);
    await returns();
    await world.until(() => [...world.members.values()].every(({ machine }) => machine.commands.includes("third")));
    await world.until(() => two.consensus.status().withheld === undefined);
  });

  test.each([0, 1, 50])(
    "that no peer can recognize forks the log, and after %i more writes the intact voter stops with its entries",
    async (writes) => {
      const { world, returns } = await restoredVoter(0);
      const leader = await world.newLeader();
      for (let at = 0; at < writes; at += 1) await world.run(leader.consensus.propose(`other${at}`));
      // After 50 writes the leader has compacted its log, and sends a snapshot.
      await world.clock.advanceAsync(T);
      expect(leader.consensus.status().firstIndex > 10).toBe(writes === 50);
      const one = await returns();
      await world.until(() => one.consensus.status().role === "stopped");
      expect(one.consensus.status().withheld).toBe("forked");
      await expect(one.consensus.readBarrier()).rejects.toMatchObject({ cause: { code: "RAFT_LOG_FORKED" } });
      for (const n of [1, 2, 3]) world.kill(n);
      const { machine } = await world.start(1, { disk: one.disk });
      await world.clock.advanceAsync(T);
      expect(machine.commands).toEqual(["first", "third"]);
    },
  );
});

test("a sole voter that its learner knows to be an old copy leads again once restarted without it", async () => {
  const world = new World();
  const { consensus, disk } = await world.form([1]);
  await world.start(2);
  const voters = [world.replica(1)];
  const learners = [world.replica(2)];
  await world.run(consensus.changeVoters({ voters, learners, generation: 2 as never }));
  const copy = disk.image("unsynced-lost");
  await world.run(consensus.propose("a"));
  await world.clock.advanceAsync(30 * T);
  world.kill(1);
  const restored = await world.start(1, { disk: copy });
  await world.until(() => restored.consensus.status().withheld === "outdated");
  await world.clock.advanceAsync(T);
  world.kill(2);
  await world.start(1, { disk: world.kill(1).disk });
  await world.newLeader();
});
