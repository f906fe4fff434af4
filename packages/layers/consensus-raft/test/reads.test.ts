/** Reads through the whole replica: by read index, and by lease. */
import { expect, test } from "vitest";
import type { Configuration, NodeId } from "@revoada/fabric";
import { memoryDisk, seededRandom } from "@revoada/fabric/memory";
import { raft } from "@revoada/consensus-raft";
import { ClockWatch } from "../src/driver/clock-watch.ts";
import { T, textCodec, World, type Member, type MemberOptions } from "./support/replicas.ts";

const leased = (): MemberOptions => ({ leaseReads: true });

/** How many virtual milliseconds a read takes: none by lease, a round trip else. */
async function readMs(world: World, member: Member): Promise<number> {
  const startMs = world.clock.monotonicMs();
  await world.run(member.consensus.readBarrier());
  return world.clock.monotonicMs() - startMs;
}

/** Three nodes and a leader that has been confirmed by at least one round of heartbeats. */
async function formLeased(): Promise<{ readonly world: World; readonly one: Member }> {
  const world = new World();
  const one = await world.form([1, 2, 3], leased);
  await world.run(one.consensus.propose("a"));
  await world.clock.advanceAsync(T / 2);
  return { world, one };
}

test("a sole voter answers an early read once its first entry is durable", async () => {
  const world = new World();
  const disk = memoryDisk({
    name: "slow",
    random: seededRandom("slow"),
    onOperation: ({ kind }) =>
      kind === "datasync" ? new Promise((resolve) => void world.clock.schedule(1.5, resolve)) : undefined,
  });
  const one = await world.start(1, {
    disk,
    bootstrap: (self) => ({ voters: [self], learners: [], generation: 1 as Configuration["generation"] }),
  });
  await world.until(() => one.consensus.status().role === "leader");
  expect(one.consensus.status().commitIndex).toBe(0);
  expect(await readMs(world, one)).toBeLessThan(T / 5);
  await world.stop();
});

test("a lease read needs no round on the leader, and one round trip on a follower", async () => {
  const { world, one } = await formLeased();
  expect(await readMs(world, one)).toBe(0);
  expect(await readMs(world, world.member(2))).toBe(2);
  const plain = new World();
  const leader = await plain.form([1, 2, 3]);
  await plain.clock.advanceAsync(T / 2);
  expect(await readMs(plain, leader)).toBe(2);
  expect(await readMs(plain, plain.member(2))).toBe(4);
  await world.stop();
  await plain.stop();
});

test("a stalled leader confirms its quorum before a read, and returns its successor's data if deposed", async () => {
  const { world, one } = await formLeased();
  one.host.stall(10 * T);
  const next = await world.newLeader(one);
  await world.run(next.consensus.propose("b"));
  await world.run(one.consensus.readBarrier({ timeoutMs: 10_000 }));
  expect(one.machine.commands).toEqual(["a", "b"]);
  await world.stop();
});

test("a jump of the wall clock against the monotonic one voids the lease, in either direction, until a round was answered", async () => {
  const { world, one } = await formLeased();
  for (const jumpMs of [T, -T]) {
    one.host.jumpWall(jumpMs);
    expect(await readMs(world, one)).toBe(2);
    expect(await readMs(world, one)).toBe(0);
  }
  await world.stop();
});

test("a partitioned leader serves no lease reads once another may lead", async () => {
  const { world, one } = await formLeased();
  world.network.partition([one.id], [world.member(2).id, world.member(3).id]);
  const next = await world.newLeader(one);
  await world.run(next.consensus.propose("b"));
  await expect(world.run(one.consensus.readBarrier())).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
  await world.stop();
});

test("voters that were all restarted elect a leader that serves reads by lease again", async () => {
  const { world } = await formLeased();
  const dead = [1, 2, 3].map((n) => world.kill(n));
  for (const { n, disk } of dead) await world.start(n, { disk, ...leased() });
  const leader = await world.newLeader();
  await world.run(leader.consensus.readBarrier({ timeoutMs: 10_000 }));
  await world.clock.advanceAsync(T / 2);
  expect(await readMs(world, leader)).toBe(0);
  expect(leader.machine.commands).toEqual(["a"]);
  await world.stop();
});

test("a margin that is zero or consumes the whole lease is refused", () => {
  const world = new World();
  const id = "1".repeat(64) as NodeId;
  for (const leaseMarginMs of [0, -1, T, Number.NaN]) {
    const make = (): unknown =>
      raft<string, string>({
        id,
        transport: world.network.transport(id),
        clock: world.clock,
        random: seededRandom(1),
        disk: memoryDisk(),
        codec: textCodec,
        electionTimeoutMs: T,
        leaseMarginMs,
      });
    expect(make).toThrow(expect.objectContaining({ code: "FABRIC_INVALID_VALUE" }));
  }
});

test("clocks that diverge in small steps are detected, and normal drift is tolerated", () => {
  const world = new World();
  const { clock } = world;
  const host = clock.host("suspended");
  const watch = new ClockWatch(host, T, 7);
  const stepBy = (ms: number): boolean => {
    clock.advance(10);
    host.jumpWall(ms);
    return watch.jumped();
  };
  expect([stepBy(3), stepBy(3), stepBy(3), stepBy(0)]).toEqual([false, false, true, false]);
  for (let at = 0; at < 1000; at += 1) expect(stepBy(0.01)).toBe(false);
});

test("a read on a follower that cannot apply times out with the index that it waits for", async () => {
  const world = new World();
  const one = await world.form([1, 2, 3]);
  const { consensus, machine } = world.member(2);
  const apply = machine.apply.bind(machine);
  const resumed = Promise.withResolvers<void>();
  Object.assign(machine, {
    apply: (...given: Parameters<typeof apply>) => resumed.promise.then(() => apply(...given)),
  });
  await world.run(one.consensus.propose("a"));
  await expect(world.run(consensus.readBarrier({ timeoutMs: T }))).rejects.toMatchObject({
    code: "RAFT_NO_QUORUM",
    message: expect.stringContaining(`did not catch up to index ${one.consensus.status().commitIndex}`),
  });
  resumed.resolve();
  await world.stop();
});
