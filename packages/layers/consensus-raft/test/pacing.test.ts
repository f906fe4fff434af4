import type { StateMachine } from "@revoada/fabric";
import { memoryDisk } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { ListMachine, World } from "./support/replicas.ts";

test("snapshots are delayed by minSnapshotIntervalMs and then keep the entries since the previous one", async () => {
  const world = new World();
  const limits = { trailingEntries: 0, minSnapshotIntervalMs: 60_000 };
  const options = () => ({ machine: new ListMachine(true), snapshotIntervalEntries: 10, limits });
  const { consensus, machine } = await world.form([1], options);
  const write = async () => {
    for (let at = 0; at < 100; at += 1) await world.run(consensus.propose("w"));
  };
  await write();
  const first = machine.flushedIndex();
  expect(first).toBeLessThan(20);
  await world.clock.advanceAsync(61_000);
  const second = machine.flushedIndex();
  expect(second).toBeGreaterThanOrEqual(100);
  expect(consensus.status().firstIndex).toBe(first + 1);
  await write();
  await world.clock.advanceAsync(61_000);
  expect(consensus.status().firstIndex).toBe(second + 1);
  await world.stop();
});

/** Heartbeats are 2 s apart, so that they do not carry the commit index first. */
async function withNoticeDelay() {
  const world = new World();
  const leader = await world.form([1, 2, 3], () => ({
    electionTimeoutMs: 10_000,
    limits: { commitNoticeDelayMs: 100 },
  }));
  await world.clock.advanceAsync(200);
  return { world, leader, follower: world.member(2) };
}

test("a follower applies a local proposal after commitNoticeDelayMs", async () => {
  const { world, leader, follower } = await withNoticeDelay();
  await world.run(leader.consensus.propose("a"));
  await world.clock.advanceAsync(50);
  expect(follower.machine.commands).toEqual([]);
  await world.clock.advanceAsync(100);
  expect(follower.machine.commands).toEqual(["a"]);
  await world.stop();
});

test("forwarded proposals and follower reads do not wait for commitNoticeDelayMs", async () => {
  const { world, leader, follower } = await withNoticeDelay();
  await world.run(follower.consensus.propose("a"));
  await world.clock.advanceAsync(20);
  expect(follower.machine.commands).toEqual(["a"]);
  await world.run(leader.consensus.propose("b"));
  await world.run(follower.consensus.readBarrier(), 50);
  expect(follower.machine.commands).toEqual(["a", "b"]);
  await world.stop();
});

test("a forwarded proposal is applied where it was made without an empty append to the followers", async () => {
  const { world, follower } = await withNoticeDelay();
  await world.run(follower.consensus.propose("a"));
  await world.clock.advanceAsync(20);
  expect([follower.machine.commands, world.member(3).machine.commands]).toEqual([["a"], []]);
  await world.clock.advanceAsync(100);
  expect(world.member(3).machine.commands).toEqual(["a"]);
  await world.stop();
});

test("a follower applies what commits within followerApplyIntervalMs together, unless a read waits", async () => {
  const world = new World();
  const limits = { followerApplyIntervalMs: 500 };
  const leader = await world.form([1, 2, 3], () => ({ electionTimeoutMs: 10_000, limits }));
  const follower = world.member(2);
  await world.clock.advanceAsync(2_000);
  const apply = vi.spyOn(follower.machine as StateMachine<string, string>, "apply");
  for (const command of ["a", "b", "c"]) await world.run(leader.consensus.propose(command));
  await world.clock.advanceAsync(20);
  expect(follower.machine.commands).toEqual(["a"]);
  await world.clock.advanceAsync(500);
  expect(apply.mock.calls.map(([entries]) => entries.length)).toEqual([1, 2]);
  await world.run(leader.consensus.propose("d"));
  await world.run(follower.consensus.readBarrier(), 50);
  expect(follower.machine.commands).toEqual(["a", "b", "c", "d"]);
  await world.stop();
});

test("a machine that ends overdue batches early gets each entry once, and each caller its own result", async () => {
  const world = new World();
  const { consensus, machine, host } = await world.form([1]);
  const now = vi.spyOn(host, "monotonicMs");
  const apply = machine.apply.bind(machine);
  const offered: number[] = [];
  vi.spyOn(machine as StateMachine<string, string>, "apply").mockImplementation((entries, _detail, isOverdue) => {
    offered.push(entries.length);
    now.mockReturnValueOnce(host.monotonicMs() + 50);
    return apply(isOverdue?.() === true ? entries.slice(0, 1) : entries);
  });
  const commands = ["a", "b", "c", "d"];
  const answers = await world.run(Promise.all(commands.map((command) => consensus.propose(command))));
  expect(machine.commands).toEqual(commands);
  expect(answers.map(({ result }) => result)).toEqual(commands.map((command) => expect.stringContaining(command)));
  expect(offered.slice(-3)).toEqual([3, 2, 1]);
  await world.stop();
});

test("coalesced proposals wait for the leader's write in flight, but no longer than a heartbeat interval", async () => {
  const world = new World();
  const blocked = Promise.withResolvers<void>();
  let isBlocked = false;
  const disk = memoryDisk({ onOperation: () => (isBlocked ? blocked.promise : undefined) });
  const { consensus } = await world.form([1], () => ({ disk, coalesceProposals: true }));
  await world.clock.advanceAsync(1_000);
  const before = consensus.status().lastIndex;
  const appended = () => consensus.status().lastIndex - before;
  const proposals: Promise<unknown>[] = [];
  const propose = async () => {
    proposals.push(consensus.propose("w"));
    await world.clock.advanceAsync(1);
  };
  isBlocked = true;
  for (let count = 0; count < 3; count++) await propose();
  expect(appended()).toBe(1);
  await world.clock.advanceAsync(30);
  expect(appended()).toBe(3);
  await propose();
  expect(appended()).toBe(3);
  blocked.resolve();
  await world.run(Promise.all(proposals), 5);
  await world.stop();
});

test("coalesced proposals wait for the previous append to commit, but no longer than 5 ms", async () => {
  const world = new World();
  const blocked = Promise.withResolvers<void>();
  let isBlocked = false;
  const slowDisk = () => memoryDisk({ onOperation: () => (isBlocked ? blocked.promise : undefined) });
  const { consensus } = await world.form([1, 2], (id) =>
    id === 1 ? { coalesceProposals: true } : { disk: slowDisk() },
  );
  await world.clock.advanceAsync(1_000);
  const before = consensus.status().lastIndex;
  const appended = () => consensus.status().lastIndex - before;
  isBlocked = true;
  const proposals = [consensus.propose("a")];
  await world.clock.advanceAsync(1);
  proposals.push(consensus.propose("b"), consensus.propose("c"));
  await world.clock.advanceAsync(4);
  expect(appended()).toBe(1);
  await world.clock.advanceAsync(2);
  expect(appended()).toBe(3);
  blocked.resolve();
  await world.run(Promise.all(proposals));
  await world.stop();
});

async function windowedLeader(slowIds: readonly number[]) {
  const world = new World();
  const blocked = Promise.withResolvers<void>();
  let isBlocked = false;
  const { consensus } = await world.form([1, 2, 3], (id) => ({
    limits: { appendWindowBytes: 2_500 },
    disk: memoryDisk({ onOperation: () => (isBlocked && slowIds.includes(id) ? blocked.promise : undefined) }),
  }));
  await world.clock.advanceAsync(1_000);
  isBlocked = true;
  const before = consensus.status().lastIndex;
  return { world, consensus, before, unblock: blocked.resolve };
}

test.each([
  { disks: "leader's disk", slowIds: [1] },
  { disks: "followers' disks", slowIds: [2, 3] },
])("proposals beyond appendWindowBytes wait for the $disks, and then commit in order", async ({ slowIds }) => {
  const { world, consensus, before, unblock } = await windowedLeader(slowIds);
  const proposals = Array.from({ length: 20 }, () => consensus.propose("w".repeat(1_000)));
  await world.clock.advanceAsync(500);
  expect(consensus.status().lastIndex).toBe(before + 3);
  unblock();
  const committed = await world.run(Promise.all(proposals), 100);
  expect(committed.map(({ index }) => index)).toEqual(proposals.map((_, at) => before + at + 1));
  await world.stop();
});

test("a proposal whose deadline passes behind a full window is RAFT_BACKPRESSURE and is never appended", async () => {
  const { world, consensus, before, unblock } = await windowedLeader([2, 3]);
  const large = consensus.propose("w".repeat(5_000));
  await expect(world.run(consensus.propose("late", { timeoutMs: 300 }))).rejects.toMatchObject({
    code: "RAFT_BACKPRESSURE",
  });
  unblock();
  await world.run(large);
  await world.clock.advanceAsync(100);
  expect(consensus.status().lastIndex).toBe(before + 1);
  await world.stop();
});

test("a machine is told how much of its results the local callers need", async () => {
  const world = new World();
  const leader = await world.form([1, 2, 3]);
  const follower = world.member(2);
  const spies = [leader, follower].map(({ machine }) => vi.spyOn(machine as StateMachine<string, string>, "apply"));
  const details = async (...proposals: Promise<unknown>[]) => {
    await world.run(Promise.all(proposals));
    await world.clock.advanceAsync(100);
    return spies.map((spy) => spy.mock.lastCall?.[1]);
  };
  const brief = { brief: true };
  expect(await details(leader.consensus.propose("a", brief), leader.consensus.propose("b"))).toEqual(["full", "none"]);
  expect(await details(leader.consensus.propose("c", brief))).toEqual(["brief", "none"]);
  expect(await details(follower.consensus.propose("d"))).toEqual(["full", "none"]);
  await world.stop();
});
