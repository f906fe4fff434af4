import { describe, expect, test } from "vitest";
import { memoryDisk, type MemoryDisk } from "@revoada/fabric/memory";
import { ListMachine, nodeId, T, World, type Member } from "./support/replicas.ts";

const copyPort = 7401;

/** A copy of a disk as a snapshot of the running machine has it. */
function copyOf(member: Member): MemoryDisk {
  return member.disk.image("unsynced-lost");
}

async function write(world: World, through: Member, from: number, to: number): Promise<void> {
  for (let at = from; at < to; at += 1) await world.run(through.consensus.propose(`w${at}`));
}

function written(to: number): readonly string[] {
  return Array.from({ length: to }, (_, at) => `w${at}`);
}

async function levelled(world: World, count: number): Promise<void> {
  await world.until(() => [...world.members.values()].every(({ machine }) => machine.commands.length === count));
  for (const { machine } of world.members.values()) expect(machine.commands).toEqual(written(count));
}

describe("a copy of a voter that runs", () => {
  test.each([
    ["a follower", 3],
    ["the leader", 1],
  ])("started beside %s, stops participating without a change of leader", async (_, n) => {
    const world = new World();
    const leader = await world.form([1, 2, 3]);
    await write(world, leader, 0, 5);
    const disk = copyOf(world.member(n));
    await write(world, leader, 5, 10);
    const { term } = leader.consensus.status();
    const copy = await world.start(n, { disk, port: copyPort });
    expect(copy.consensus.status().withheld).toBe("starting");
    await world.until(() => copy.consensus.status().withheld === "duplicate");
    await write(world, leader, 10, 20);
    await levelled(world, 20);
    expect([leader.consensus.status().role, leader.consensus.status().term]).toEqual(["leader", term]);
    expect(copy.consensus.status().role).toBe("follower");
    await world.run(copy.consensus.shutdown());
    await world.stop();
  });

  test("is admitted while the original is paused, and the original stops participating when it resumes", async () => {
    const world = new World();
    const leader = await world.form([1, 2, 3]);
    await write(world, leader, 0, 5);
    const original = world.member(3);
    const disk = copyOf(original);
    await write(world, leader, 5, 10);
    original.host.stall(60 * T);
    const copy = await world.start(3, { disk, port: copyPort });
    // It lacks entries that the original acknowledged, so it is refilled before it counts.
    await world.until(() => copy.consensus.status().withheld === "outdated");
    await write(world, leader, 10, 15);
    await world.until(() => copy.consensus.status().withheld === undefined);
    await world.until(() => original.consensus.status().withheld === "duplicate");
    await write(world, leader, 15, 20);
    await world.until(() => copy.machine.commands.length === 20);
    expect(copy.machine.commands).toEqual(written(20));
    await world.run(copy.consensus.shutdown());
    await world.stop();
  });
});

describe("a peer that has just restarted and accepts a copy", () => {
  /** Restarts node 2 without a link to the leader, and starts a copy of node 3 that reaches node 2 first. */
  async function withForgetfulPeer(): Promise<{ world: World; copy: Member; reconnect: () => void }> {
    const world = new World();
    const leader = await world.form([1, 2, 3]);
    await write(world, leader, 0, 5);
    await levelled(world, 5);
    const image = copyOf(world.member(3));
    const { disk } = world.kill(2);
    world.member(3).host.stall(T);
    let isCut = true;
    world.network.shape(({ from, to, channel }) => {
      const between = (one: number, other: number): boolean =>
        [from, to].includes(nodeId(one)) && [from, to].includes(nodeId(other));
      if (isCut && between(1, 2)) return { drop: true };
      return { delayMs: channel === "gossip" && between(1, 3) ? 5 : 0 };
    });
    await world.start(2, { disk });
    const copy = await world.start(3, { disk: image, port: copyPort });
    return { world, copy, reconnect: () => (isCut = false) };
  }

  test("does not admit it by answering before the leader", async () => {
    const { world, copy } = await withForgetfulPeer();
    await world.until(() => copy.consensus.status().withheld !== "starting");
    expect(copy.consensus.status().withheld).toBe("duplicate");
    await world.run(copy.consensus.shutdown());
    await world.stop();
  });

  test("does not take the original for an old copy afterwards", async () => {
    const { world, copy, reconnect } = await withForgetfulPeer();
    await world.until(() => copy.consensus.status().withheld !== "starting");
    await world.run(copy.consensus.shutdown());
    world.network.down(copy.id, copyPort);
    const seen = new Set<string | undefined>();
    world.member(3).consensus.onChange(({ withheld }) => seen.add(withheld));
    reconnect();
    await world.clock.advanceAsync(60 * T);
    expect([...seen].filter((withheld) => withheld !== undefined)).toEqual([]);
    await world.stop();
  });

  test("forgets the copy on disk too, so that it accepts the original after another restart", async () => {
    const { world, copy, reconnect } = await withForgetfulPeer();
    await world.until(() => copy.consensus.status().withheld !== "starting");
    await world.run(copy.consensus.shutdown());
    world.network.down(copy.id, copyPort);
    reconnect();
    await world.clock.advanceAsync(30 * T);
    const seen = new Set<string | undefined>();
    world.member(3).consensus.onChange(({ withheld }) => seen.add(withheld));
    await world.start(2, { disk: world.kill(2).disk });
    await world.clock.advanceAsync(30 * T);
    expect([...seen]).not.toContain("outdated");
    await world.stop();
  });
});

test("a copy that one peer has told to wait is not admitted by that peer's consent right after it restarts", async () => {
  const world = new World();
  await write(world, await world.form([1, 2, 3, 4, 5]), 0, 5);
  await levelled(world, 5);
  await world.clock.advanceAsync(25 * T);
  const image = copyOf(world.member(3));
  world.member(3).host.stall(100 * T);
  for (const n of [1, 4, 5]) world.kill(n);
  const copy = await world.start(3, { disk: image, port: copyPort });
  await world.clock.advanceAsync(12 * T);
  expect(copy.consensus.status().withheld).toBe("starting");
  await world.start(2, { disk: world.kill(2).disk });
  await world.clock.advanceAsync(7 * T);
  expect(copy.consensus.status().withheld).toBe("starting");
  await world.until(() => copy.consensus.status().withheld === undefined, 10 * T);
  await world.run(copy.consensus.shutdown());
  await world.stop();
});

test("a copy is not admitted by a restarted peer while the claims to a peer that had objected are lost", async () => {
  const world = new World();
  await write(world, await world.form([1, 2, 3]), 0, 5);
  await levelled(world, 5);
  const copy = await world.start(3, { disk: copyOf(world.member(3)), port: copyPort });
  await world.clock.advanceAsync(T / 4);
  world.member(3).host.stall(3 * T);
  world.network.shape(({ from, to, channel }) => ({
    drop: channel === "gossip" && from === copy.id && to === nodeId(2),
  }));
  await world.start(1, { disk: world.kill(1).disk });
  await world.clock.advanceAsync(3 * T);
  expect(copy.consensus.status().withheld).toBe("starting");
  world.network.shape(undefined);
  await world.until(() => copy.consensus.status().withheld === "duplicate");
  await world.run(copy.consensus.shutdown());
  await world.stop();
});

test("a copy is not admitted by a restarted peer while its first claims to the leader are lost", async () => {
  const world = new World();
  await write(world, await world.form([1, 2, 3]), 0, 5);
  await levelled(world, 5);
  const image = copyOf(world.member(3));
  const { disk } = world.kill(2);
  world.member(3).host.stall(2 * T);
  world.network.shape(({ from, to, channel }) => ({
    drop: to === nodeId(2) ? from === nodeId(1) : channel === "gossip" && from === nodeId(3) && to === nodeId(1),
  }));
  await world.start(2, { disk });
  const copy = await world.start(3, { disk: image, port: copyPort });
  await world.clock.advanceAsync(2 * T);
  expect(copy.consensus.status().withheld).toBe("starting");
  world.network.shape(undefined);
  await world.until(() => copy.consensus.status().withheld !== "starting");
  expect(copy.consensus.status().withheld).toBe("duplicate");
  await world.run(copy.consensus.shutdown());
  await world.stop();
});

test("two restarted voters are admitted within five election timeouts while the third is silent", async () => {
  const world = new World();
  await write(world, await world.form([1, 2, 3]), 0, 5);
  world.member(3).host.stall(10 * T);
  const disks = [1, 2].map((n) => world.kill(n).disk);
  const restarted = [await world.start(1, { disk: disks[0]! }), await world.start(2, { disk: disks[1]! })];
  await world.clock.advanceAsync(5 * T);
  expect(restarted.map(({ consensus }) => consensus.status().withheld)).toEqual([undefined, undefined]);
  await world.stop();
});

describe("a voter that cannot record its start", () => {
  async function withFullDisk() {
    const world = new World();
    const state = { isFull: false };
    const onOperation = ({ path }: { path: string }): void => {
      if (state.isFull && path.endsWith("runs.tmp")) throw new Error("no space left");
    };
    const disk = memoryDisk({ onOperation });
    const leader = await world.form([1, 2, 3], (n) => (n === 3 ? { disk } : {}));
    /** Returns the reasons for which it was withheld. */
    const restart = async (whileStopped = async () => {}): Promise<Set<string | undefined>> => {
      await world.run(world.member(3).consensus.shutdown());
      world.kill(3);
      await whileStopped();
      const { consensus } = await world.start(3, { disk });
      const seen = new Set<string | undefined>();
      await world.until(() => seen.add(consensus.status().withheld).has(undefined));
      return seen;
    };
    await write(world, leader, 0, 5);
    await world.clock.advanceAsync(25 * T);
    return { world, leader, state, restart, copy: () => disk.image("unsynced-lost", { onOperation }) };
  }

  test("is not taken for an old copy, although its disk is freed only while it is stopped", async () => {
    const { world, state, restart } = await withFullDisk();
    state.isFull = true;
    expect(await restart()).not.toContain("outdated");
    expect(await restart()).not.toContain("outdated");
    expect(await restart(async () => void (state.isFull = false))).not.toContain("outdated");
    await world.stop();
  });

  test("is taken for an old copy if its log lacks what it had acknowledged", async () => {
    const { world, leader, state, copy } = await withFullDisk();
    const disk = copy();
    await write(world, leader, 5, 10);
    await levelled(world, 10);
    world.kill(3);
    state.isFull = true;
    const { consensus } = await world.start(3, { disk });
    await world.until(() => consensus.status().withheld === "outdated");
    await world.stop();
  });
});

describe("an old copy of a voter's directory that is put back", () => {
  test("blocks elections until a voter with the latest writes returns", async () => {
    const world = new World();
    const one = await world.form([1, 2, 3]);
    await write(world, one, 0, 5);
    const { disk } = world.kill(3);
    const old = disk.image("nothing-lost");
    await world.start(3, { disk });
    await world.until(() => world.member(3).consensus.status().withheld === undefined);
    await levelled(world, 5);
    const away = world.kill(2);
    await write(world, world.leader()!, 5, 50);
    const gone = world.kill(1);
    world.kill(3);
    const restored = await world.start(3, { disk: old });
    const two = await world.start(2, { disk: away.disk });
    await world.until(() => restored.consensus.status().withheld === "outdated");
    await world.clock.advanceAsync(40 * T);
    expect([restored, two].map(({ consensus }) => consensus.status().role)).not.toContain("leader");
    await world.start(1, { disk: gone.disk });
    const leader = await world.newLeader();
    await world.until(() => restored.consensus.status().withheld === undefined);
    await write(world, leader, 50, 55);
    await levelled(world, 55);
    await world.stop();
  });

  test("is refilled by the leader, which remembers the voter's acknowledged index", async () => {
    const world = new World();
    const leader = await world.form([1, 2, 3]);
    await write(world, leader, 0, 5);
    // Copied while the voter runs, so no later start distinguishes it from the original.
    const old = copyOf(world.member(3));
    await write(world, leader, 5, 20);
    world.kill(3);
    const restored = await world.start(3, { disk: old });
    await world.until(() => restored.consensus.status().withheld === "outdated");
    await world.until(() => restored.consensus.status().withheld === undefined);
    expect(restored.consensus.status().storage).toBe("ok");
    await levelled(world, 20);
    await world.stop();
  });

  test("as the log alone, beside a machine that is newer, does not stay behind", async () => {
    const world = new World();
    const machine = new ListMachine(true);
    const leader = await world.form([1, 2, 3], (n) => (n === 3 ? { machine } : {}));
    await write(world, leader, 0, 5);
    const { disk } = world.kill(3);
    const old = disk.image("nothing-lost");
    await world.start(3, { disk, machine });
    await write(world, leader, 5, 40);
    await world.until(() => machine.commands.length === 40);
    world.kill(3);
    const restored = await world.start(3, { disk: old, machine });
    await world.until(() => restored.consensus.status().withheld === "outdated");
    await world.until(() => restored.consensus.status().withheld === undefined);
    await write(world, leader, 40, 45);
    await levelled(world, 45);
    await world.stop();
  });

  test("that was put back and started again before it was refilled still has no vote", async () => {
    const world = new World();
    const leader = await world.form([1, 2, 3]);
    const old = copyOf(world.member(3));
    await write(world, leader, 0, 20);
    world.kill(3);
    const restored = await world.start(3, { disk: old });
    // Dropping these frames keeps its log from being refilled.
    world.network.shape(({ channel, to }) => ({ drop: channel === "consensus" && to === nodeId(3) }));
    await world.until(() => restored.consensus.status().withheld === "outdated");
    await world.clock.advanceAsync(1);
    world.kill(3);
    const again = await world.start(3, { disk: old });
    expect(again.consensus.status().withheld).toBe("outdated");
    world.network.shape(undefined);
    await world.until(() => again.consensus.status().withheld === undefined);
    await levelled(world, 20);
    await world.stop();
  });
});

describe("a peer without the runs protocol", () => {
  test("does not admit an old copy if it is only starting, and has not opened its log yet", async () => {
    const world = new World();
    await write(world, await world.form([1, 2, 3]), 0, 5);
    const old = copyOf(world.member(3));
    await write(world, world.member(1), 5, 10);
    await world.clock.advanceAsync(25 * T);
    for (const n of [1, 2, 3]) world.kill(n);
    const starting = [1, 2].map((n) => world.network.transport(nodeId(n), { clock: world.clock }));
    for (const transport of starting) await world.run(transport.start());
    const { consensus } = await world.start(3, { disk: old });
    await world.clock.advanceAsync(20 * T);
    expect(consensus.status().withheld).toBe("starting");
    for (const transport of starting) await world.run(transport.shutdown());
    await world.stop();
  });
});

test("a restarted voter that no peer admits times out proposals and reads", async () => {
  const world = new World();
  await world.form([1, 2, 3]);
  const { disk } = world.kill(3);
  for (const n of [1, 2]) world.kill(n);
  const { consensus } = await world.start(3, { disk });
  await expect(world.run(consensus.propose("lost"))).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
  await expect(world.run(consensus.readBarrier())).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
  expect(consensus.status().withheld).toBe("starting");
  await world.stop();
});

describe("the only voter of a group with a learner", () => {
  async function withLearner(): Promise<{ world: World; voter: Member }> {
    const world = new World();
    const voter = await world.form([1]);
    await world.start(2);
    const configuration = { voters: [world.replica(1)], learners: [world.replica(2)], generation: 2 as never };
    await world.run(voter.consensus.changeVoters(configuration));
    await write(world, voter, 0, 5);
    return { world, voter };
  }

  test("leads again after a restart, although the learner is down", async () => {
    const { world } = await withLearner();
    world.kill(2);
    const { consensus, machine } = await world.start(1, { disk: world.kill(1).disk });
    await world.until(() => consensus.status().role === "leader", 15 * T);
    await world.run(consensus.propose("w5"));
    expect(machine.commands).toEqual(written(6));
    await world.stop();
  });

  test("is recognized as an old copy by a learner that starts a little later", async () => {
    const { world, voter } = await withLearner();
    const copy = copyOf(voter);
    await world.start(1, { disk: world.kill(1).disk });
    await write(world, await world.newLeader(), 5, 10);
    const { disk } = world.kill(2);
    world.kill(1);
    const { consensus } = await world.start(1, { disk: copy });
    await world.clock.advanceAsync(5 * T);
    expect(consensus.status().withheld).toBe("starting");
    await world.start(2, { disk });
    await world.until(() => consensus.status().withheld === "outdated", 4 * T);
    await world.stop();
  });
});

describe("a voter that was down while the leader joined", () => {
  test.each([
    ["a former peer refers it to the leader", []],
    ["all its former peers are gone", [1, 2]],
  ])("is admitted and catches up if %s", async (_, replaced) => {
    const world = new World();
    const one = await world.form([1, 2, 3]);
    const away = world.replica(3);
    const { disk } = world.kill(3);
    const four = await world.start(4);
    await world.start(5);
    const voters = [away, ...[1, 2, 4, 5].map((n) => world.replica(n))];
    await world.run(one.consensus.changeVoters({ voters, learners: [], generation: 4 as never }));
    await world.run(one.consensus.transferLeadership(four.id));
    await write(world, four, 0, 5);
    const remaining = voters.filter(({ id }) => !replaced.some((n) => id === nodeId(n)));
    await world.run(four.consensus.changeVoters({ voters: remaining, learners: [], generation: 5 as never }));
    for (const n of replaced) world.kill(n);
    await world.start(3, { disk });
    await levelled(world, 5);
    expect(world.leader()).toBe(four);
    await world.stop();
  });
});

test("a restarted replica catches up at once with a leader that knows its last run and is not in its configuration", async () => {
  const world = new World();
  const three = await world.form([3, 1, 2, 4]);
  const one = world.replica(1);
  const two = world.replica(2);
  const away = world.replica(3);
  const four = world.replica(4);
  // Node 4 learns the run of node 3 from its periodic claim.
  await world.clock.advanceAsync(25 * T);
  await world.run(three.consensus.changeVoters({ voters: [away, one, two], learners: [], generation: 4 as never }));
  const { disk } = world.kill(3);
  const between = await world.newLeader();
  await world.run(between.consensus.changeVoters({ voters: [one, two, four], learners: [], generation: 5 as never }));
  await write(world, between, 0, 5);
  await world.clock.advanceAsync(40 * T);
  const restarted = await world.start(3, { disk });
  await world.until(() => restarted.consensus.status().withheld === undefined);
  await world.run(between.consensus.transferLeadership(four.id));
  await write(world, world.member(4), 5, 10);
  const configuration = { voters: [one, two, four], learners: [away], generation: 6 as never };
  await world.run(world.member(4).consensus.changeVoters(configuration));
  await world.until(() => restarted.machine.commands.length === 10, 2 * T);
  await world.stop();
});

test("a restarted voter whose claim did not reach the next leader repeats it as soon as it hears from that leader", async () => {
  const world = new World();
  const one = await world.form([1, 2, 3]);
  await world.run(one.consensus.transferLeadership(nodeId(2)));
  await world.clock.advanceAsync(25 * T);
  const { disk } = world.kill(3);
  let isCut = true;
  const cutEnds = new Set([nodeId(1), nodeId(3)]);
  world.network.shape(({ from, to }) => ({ drop: isCut && cutEnds.has(from) && cutEnds.has(to) }));
  const restarted = await world.start(3, { disk });
  await world.until(() => restarted.consensus.status().withheld === undefined);
  await world.clock.advanceAsync(5 * T);
  isCut = false;
  await world.run(world.member(2).consensus.transferLeadership(one.id));
  world.kill(2);
  // Node 3 is needed for the quorum.
  await world.run(one.consensus.propose("w0"), 2 * T);
  await world.stop();
});
