import { memoryDisk, seededRandom } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { ListMachine, T, World, type Member } from "./support/replicas.ts";

const limits = { applyUnsyncedAfterMs: 250 };

/** A group whose disks can be slowed down. A sync ends early once its disk is fast again. */
async function group(size: number) {
  const world = new World();
  const numbers = Array.from({ length: size }, (_, at) => at + 1);
  const syncMs = new Map<number, number>();
  const sync = async (n: number): Promise<void> => {
    for (let ms = 0; ms < (syncMs.get(n) ?? 0); ms += 50)
      await new Promise<void>((resolve) => void world.clock.schedule(50, resolve));
  };
  const leader = await world.form(numbers, (n) => ({
    limits,
    machine: new ListMachine(true),
    disk: memoryDisk({
      random: seededRandom(`disk-${n}`),
      onOperation: ({ kind }) => (kind === "datasync" || kind === "syncDirectory" ? sync(n) : undefined),
    }),
  }));
  const slow = (ms: number, which = numbers): void => which.forEach((n) => syncMs.set(n, ms));
  return { world, leader, slow };
}

/** Writes and reads on every member once a second, and returns the longest read. */
async function longestReadMs(world: World, seconds: number): Promise<number> {
  let longestMs = 0;
  const read = async ({ consensus }: Member): Promise<void> => {
    const sinceMs = world.clock.monotonicMs();
    await consensus.readBarrier();
    longestMs = Math.max(longestMs, world.clock.monotonicMs() - sinceMs);
  };
  for (let second = 0; second < seconds; second += 1) {
    world
      .leader()
      ?.consensus.propose(`w${second}`)
      .catch(() => undefined);
    await world.clock.advanceAsync(20);
    await world.run(Promise.all([...world.members.values()].map(read)));
    await world.clock.advanceAsync(980);
  }
  return longestMs;
}

describe.each([300, 1_000, 3_000])("with %i ms per sync", (syncMs) => {
  test.each([3, 5])("%i voters replace their leader within two terms, and keep the next", async (size) => {
    const { world, leader, slow } = await group(size);
    const { term } = leader.consensus.status();
    slow(syncMs);
    world.kill(1);
    const next = await world.newLeader();
    for (const command of ["a", "b", "c"]) await world.run(next.consensus.propose(command));
    expect(world.leader()).toBe(next);
    expect(next.consensus.status().term - term).toBeLessThanOrEqual(2);
  });

  test("a fast candidate is elected in one term by the only other voter, which is slow", async () => {
    const { world, leader, slow } = await group(3);
    const { term } = leader.consensus.status();
    world.network.cut(leader.id, world.member(3).id);
    await world.run(leader.consensus.propose("a"));
    slow(syncMs, [3]);
    world.kill(1);
    expect((await world.newLeader()).consensus.status().term).toBe(term + 1);
  });

  test("a sole voter leads again after a restart, in the next term", async () => {
    const { world, leader, slow } = await group(1);
    const { term } = leader.consensus.status();
    slow(syncMs);
    const starting = world.start(1, { disk: world.kill(1).disk });
    const { consensus } = await starting;
    await world.newLeader();
    await world.run(consensus.propose("a"));
    expect(consensus.status()).toMatchObject({ role: "leader", term: term + 1, slowSyncMs: syncMs });
  });
});

test("leadership is transferred under load with a second per sync", async () => {
  const { world, leader, slow } = await group(3);
  slow(1_000);
  await world.run(leader.consensus.propose("a"));
  const pending = leader.consensus.propose("b");
  await world.clock.advanceAsync(10);
  await world.run(Promise.all([leader.consensus.transferLeadership(world.member(2).id), pending]));
  expect(world.leader()?.n).toBe(2);
});

describe("while disks hang for 30 s", () => {
  test.each([
    ["the sole voter's", 1, [1]],
    ["a follower's", 3, [2]],
    ["both followers'", 3, [2, 3]],
    ["the leader's and a follower's", 3, [1, 2]],
    ["all", 3, [1, 2, 3]],
  ])("%s, the leader stays and every replica reads", async (_, size, hung) => {
    const { world, leader, slow } = await group(size);
    const { term } = leader.consensus.status();
    slow(Infinity, hung);
    expect(await longestReadMs(world, 30)).toBeLessThan(3 * T);
    slow(0);
    await world.run(leader.consensus.propose("last"));
    expect(leader.consensus.status()).toMatchObject({ role: "leader", term });
  });

  test("only the leader's, it hands over and goes on reading", async () => {
    const { world, leader, slow } = await group(3);
    slow(Infinity, [1]);
    expect(await longestReadMs(world, 30)).toBeLessThan(3 * T);
    expect(world.leader()?.n).not.toBe(1);
    expect(leader.machine.commands.at(-1)).toBe("w29");
  });

  test("a write fails with an error that names the disk", async () => {
    const { world, leader, slow } = await group(1);
    slow(Infinity);
    await expect(world.run(leader.consensus.propose("a"))).rejects.toThrow(/the disk is slow: .* \d{4,} ms/);
  });
});

test("a replica that crashes with its machine ahead of its log catches up", async () => {
  const { world, leader, slow } = await group(3);
  slow(Infinity, [3]);
  await longestReadMs(world, 3);
  const { disk, machine } = world.kill(3);
  expect(machine.commands).toEqual(["w0", "w1", "w2"]);
  slow(0);
  await world.start(3, { disk, machine });
  await world.run(leader.consensus.propose("last"));
  await world.until(() => machine.commands.length === 4);
});

test("a restarted voter is admitted by a leader whose disk hangs", async () => {
  const { world, slow } = await group(3);
  slow(Infinity, [1, 2]);
  const { disk } = world.kill(3);
  await world.clock.advanceAsync(5 * T);
  const { consensus } = await world.start(3, { disk });
  await world.until(() => consensus.status().leader !== undefined, 3 * T);
});
