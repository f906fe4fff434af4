import { walLogStore } from "@revoada/consensus-raft";
import type { Configuration, Generation, ReplicaId } from "@revoada/fabric";
import { memoryDisk, seededRandom, type MemoryDisk } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { groupIdOf, Hosts } from "./support/hosts.ts";
import { ListMachine, type Member, type MemberOptions, nodeId, T, textCodec, World } from "./support/replicas.ts";
import { addLearner, identityOf, lone, pass } from "./support/strays.ts";

const identityFile = "wal/runs-identity";
const otherGroup = { code: "RAFT_OTHER_GROUP" };
const group = (voters: readonly ReplicaId[]): Configuration => ({ voters, learners: [], generation: 9 as Generation });

/** A group with one command, named after its first member. */
async function found(world: World, numbers: readonly number[], options?: () => MemberOptions): Promise<Member> {
  const leader = await world.form(numbers, options);
  await world.run(leader.consensus.propose(`of ${leader.n}`));
  await pass(world, T);
  return leader;
}

/** Leaves the files of an earlier release. */
async function killUnnamed(world: World, n: number): Promise<MemoryDisk> {
  const { disk } = world.kill(n);
  await disk.remove(identityFile);
  return disk;
}

async function prepare(n: number): Promise<{ readonly disk: MemoryDisk; readonly replica: ReplicaId }> {
  const disk = memoryDisk({ name: `disk-${n}` });
  await using log = walLogStore({ disk, random: seededRandom(n) });
  return { disk, replica: { id: nodeId(n), storeId: (await log.open()).storeId } };
}

describe("a group's identity", () => {
  test("is the same on the founder, on replicas that join by log or by snapshot, and after a power cut", async () => {
    const world = new World();
    const options = { snapshotIntervalEntries: 2, limits: { trailingEntries: 0 } };
    const leader = await found(world, [1, 2, 3], () => options);
    const late = await world.start(4);
    expect(identityOf(late)).toBeUndefined();
    await world.run(addLearner(leader, world.replica(4)));
    await world.until(() => late.machine.restored > 0);
    const identity = identityOf(leader);
    expect(identity).toMatch(/^[0-9a-f]{24}$/);
    for (const { n, disk } of [1, 2, 3, 4].map((each) => world.kill(each)))
      expect(identityOf(await world.start(n, { disk }))).toBe(identity);
  });

  test("is agreed by several founders before any message, in whatever order they are named", async () => {
    const world = new World();
    const founders = await Promise.all([1, 2, 3].map(prepare));
    const voters = founders.map(({ replica }) => replica);
    const identities = new Set<string | undefined>();
    for (const [at, { disk }] of founders.entries()) {
      const bootstrap = group(at === 0 ? voters.toReversed() : voters);
      identities.add(identityOf(await world.start(at + 1, { disk, bootstrap })));
    }
    expect([...identities]).toEqual([expect.any(String)]);
    await world.run((await world.newLeader()).consensus.propose("a"));
    await world.until(() => world.members.values().every(({ machine }) => machine.commands.length === 1));
  });

  test("differs between founders that disagree about the founders, which then do not mix", async () => {
    const world = new World();
    const founders = await Promise.all([1, 2, 3].map(prepare));
    const voters = founders.map(({ replica }) => replica);
    for (const [at, { disk }] of founders.entries())
      await world.start(at + 1, { disk, bootstrap: group(at === 2 ? voters.slice(1) : voters) });
    const leader = await world.newLeader();
    await world.run(leader.consensus.propose("a"));
    await pass(world, 4 * T);
    expect(world.member(3).consensus.status()).toMatchObject({ term: 0, lastIndex: 0 });
    expect(leader.consensus.status().progress.get(nodeId(3))).toMatchObject({ foreign: true, matchIndex: 0 });
  });

  test("differs between two foundings with equal configurations", async () => {
    const world = new World();
    const { disk } = await prepare(1);
    const copy = disk.image("nothing-lost");
    const first = await world.start(1, { disk, bootstrap: lone });
    world.kill(1);
    const second = await world.start(1, { disk: copy, bootstrap: lone });
    expect(second.consensus.status().configuration).toEqual(first.consensus.status().configuration);
    expect(identityOf(second)).not.toBe(identityOf(first));
  });

  test("is the group id if that is declared unique", async () => {
    const world = new World();
    const leader = await found(world, [1, 2], () => ({ groupId: new Uint8Array(16).fill(7), uniqueGroupId: true }));
    expect([leader, world.member(2)].map(identityOf)).toEqual(Array.from({ length: 2 }, () => "07".repeat(16)));
    await expect(world.start(3, { groupId: groupIdOf("orders"), uniqueGroupId: true })).rejects.toThrow("16 bytes");
  });
});

describe("a replica of another group", () => {
  test.each(["learner", "voter"])("is refused as a %s, and neither group changes", async (role) => {
    const world = new World();
    const leader = await found(world, [1]);
    const stray = await found(world, [2]);
    const before = leader.consensus.status().lastIndex;
    const adding =
      role === "learner"
        ? addLearner(leader, world.replica(2))
        : leader.consensus.changeVoters(group([world.replica(1), world.replica(2)]));
    await expect(world.run(adding)).rejects.toMatchObject({ ...otherGroup, replica: stray.id });
    expect(leader.consensus.status().lastIndex).toBe(before);
    await world.run(stray.consensus.propose("again"));
    expect(stray.machine.commands).toEqual(["of 2", "again"]);
  });

  test("that founded alone and was added while it was down stops, keeps its log, and is not promoted", async () => {
    const world = new World();
    const leader = await found(world, [1]);
    await found(world, [2]);
    const replica = world.replica(2);
    const { disk } = world.kill(2);
    await world.run(addLearner(leader, replica));
    const stray = await world.start(2, { disk });
    await world.until(() => leader.consensus.status().progress.get(stray.id)?.foreign === true);
    await expect(world.run(stray.consensus.readBarrier())).rejects.toMatchObject({ cause: otherGroup });
    await expect(world.run(leader.consensus.changeVoters(group([world.replica(1), replica])))).rejects.toMatchObject(
      otherGroup,
    );
    await world.run(leader.consensus.changeVoters(group([world.replica(1)])));
    await pass(world, 12 * T);
    const again = await world.start(2, { disk: world.kill(2).disk });
    await world.run(again.consensus.readBarrier());
    expect(again.machine.commands).toEqual(["of 2"]);
  });

  test("that has other members goes on serving its own group, whose terms and snapshots stay apart", async () => {
    const world = new World();
    const leader = await found(world, [1], () => ({ snapshotIntervalEntries: 1, limits: { trailingEntries: 0 } }));
    const other = await found(world, [2, 3, 4]);
    await world.run(other.consensus.transferLeadership(nodeId(3)));
    world.network.partition([leader.id], [nodeId(4)]);
    await world.run(addLearner(leader, world.replica(4)));
    world.network.heal();
    await pass(world, 20 * T);
    await world.run(world.member(4).consensus.readBarrier());
    expect(world.member(4).machine).toMatchObject({ commands: ["of 2"], restored: 0 });
    expect(leader.consensus.status()).toMatchObject({ role: "leader", term: 1 });
    expect(leader.consensus.status().progress.get(nodeId(4))).toMatchObject({ foreign: true, matchIndex: 0 });
  });

  test("is not made a needed voter while it is down and cannot be asked", async () => {
    const world = new World();
    const leader = await found(world, [1]);
    await found(world, [2]);
    const change = group([world.replica(1), world.replica(2)]);
    world.kill(2);
    await expect(world.run(leader.consensus.changeVoters(change))).rejects.toMatchObject({
      code: "RAFT_VOTERS_UNREACHABLE",
    });
    await world.run(leader.consensus.propose("still writable"));
  });

  test.each([true, false])("takes no forwarded write or read from this one (identity on disk: %s)", async (isNamed) => {
    const world = new World();
    await found(world, [1, 2]);
    world.kill(1);
    const disk = isNamed ? world.kill(2).disk : await killUnnamed(world, 2);
    const wiped = await world.start(1, { disk: memoryDisk(), bootstrap: lone });
    const { consensus } = await world.start(2, { disk, hintLeader: () => wiped.id });
    await expect(world.run(consensus.propose("lost"))).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
    await expect(world.run(consensus.readBarrier())).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
    expect(wiped.machine.commands).toEqual([]);
  });

  test.each(["snapshot", "durable machine"])("is refused with a new log over its %s, unlike a member", async (kept) => {
    const world = new World();
    const isDurable = kept === "durable machine";
    const options = (): MemberOptions => ({ snapshotIntervalEntries: 1, machine: new ListMachine(isDurable) });
    const leader = await found(world, [1, 2, 3], options);
    await found(world, [4], options);
    for (const n of [3, 4]) {
      const { disk, machine } = world.kill(n);
      for (const name of await disk.list("wal")) await disk.remove(`wal/${name}`);
      expect((await world.start(n, { disk, ...(isDurable && { machine }) })).machine.commands).not.toEqual([]);
    }
    await expect(world.run(addLearner(leader, world.replica(4)))).rejects.toMatchObject(otherGroup);
    await world.run(leader.consensus.changeVoters(group([1, 2, 3].map((n) => world.replica(n)))));
    await world.until(() => identityOf(world.member(3)) === identityOf(leader));
  });

  test("is refused among many groups of a host, each with an identity of its own", async () => {
    const hosts = new Hosts();
    const start = async (n: number, name: string, isFounder: boolean) => {
      const options = { groupId: groupIdOf(name), codec: textCodec, ...(isFounder && { bootstrap: lone }) };
      const consensus = (hosts.sites.get(n) ?? (await hosts.open(n))).host.group(options);
      await hosts.run(consensus.start(new ListMachine()));
      if (isFounder) await hosts.run(consensus.propose(`of ${n}`));
      return { consensus };
    };
    const orders = await start(1, "orders", true);
    const stock = await start(1, "stock", true);
    const stray = await start(2, "orders", true);
    const joiner = await start(2, "stock", false);
    const { id, storeId } = stray.consensus.status();
    await expect(hosts.run(addLearner(orders, { id, storeId }))).rejects.toMatchObject(otherGroup);
    await hosts.run(addLearner(stock, { id, storeId }));
    await hosts.run(joiner.consensus.readBarrier());
    expect(new Set([orders, stock, stray].map(identityOf)).size).toBe(3);

    await hosts.run(stray.consensus.shutdown());
    await hosts.run(addLearner(orders, { id, storeId }));
    const again = await start(2, "orders", false);
    await pass(hosts, 2 * T);
    expect([again.consensus.status().role, identityOf(again)]).toEqual(["stopped", identityOf(stray)]);
    expect(identityOf(joiner)).toBe(identityOf(stock));
  });
});

describe("a stored group without an identity", () => {
  test("serves without one while a member is away, refuses strays meanwhile, and gains one when it returns", async () => {
    const world = new World();
    await found(world, [1, 2, 3]);
    await found(world, [4, 5]);
    const disks = new Map<number, MemoryDisk>();
    for (const n of [1, 2, 3, 4, 5]) disks.set(n, await killUnnamed(world, n));
    for (const n of [1, 2, 4]) await world.start(n, { disk: disks.get(n)! });
    const leader = await world.newLeader();
    await world.run(leader.consensus.propose("b"));
    expect(identityOf(leader)).toBeUndefined();
    await expect(world.run(addLearner(leader, world.replica(4)))).rejects.toMatchObject(otherGroup);

    const third = await world.start(3, { disk: disks.get(3)! });
    await world.until(() => [1, 2, 3].every((n) => identityOf(world.member(n)) !== undefined));
    expect(new Set([1, 2, 3].map((n) => identityOf(world.member(n)))).size).toBe(1);
    await world.run(third.consensus.readBarrier());
    expect(third.machine.commands).toEqual(["of 1", "b"]);

    const stray = world.replica(4);
    world.kill(4);
    await world.run(addLearner(leader, stray));
    const again = await world.start(4, { disk: disks.get(4)! });
    await world.until(() => leader.consensus.status().progress.get(stray.id)?.foreign === true);
    expect([identityOf(again), again.consensus.status().leader]).toEqual([undefined, undefined]);
  });

  test("takes the identity that one member has, instead of making a second", async () => {
    const world = new World();
    const identity = identityOf(await found(world, [1, 2, 3]));
    const { disk } = world.kill(3);
    for (const n of [1, 2]) await world.start(n, { disk: await killUnnamed(world, n) });
    await world.run((await world.newLeader()).consensus.propose("b"));
    await world.start(3, { disk });
    await world.until(() => world.members.values().every((member) => identityOf(member) === identity));
  });

  test("lets a member follow a leader that joined while it was away", async () => {
    const world = new World();
    const first = await found(world, [1, 2, 3]);
    const voters = [1, 2, 3].map((n) => world.replica(n));
    const disk = await killUnnamed(world, 3);
    await world.start(4);
    await world.run(first.consensus.changeVoters(group([...voters, world.replica(4)])));
    await world.run(first.consensus.transferLeadership(nodeId(4)));
    const third = await world.start(3, { disk });
    await world.until(() => third.consensus.status().leader === nodeId(4));
    expect(identityOf(third)).toBe(identityOf(first));
  });
});
