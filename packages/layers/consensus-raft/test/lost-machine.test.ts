import { expect, test } from "vitest";
import { ListMachine, World, type Member, type MemberOptions } from "./support/replicas.ts";

/** Replicas with durable machines, so that logs are compacted up to the flushed index. */
const options = (): MemberOptions => ({
  machine: new ListMachine(true),
  snapshotIntervalEntries: 20,
  limits: { trailingEntries: 5 },
});

async function write(world: World, through: Member, from: number, to: number): Promise<void> {
  for (let at = from; at < to; at += 1) await world.run(through.consensus.propose(`w${at}`));
}

const written = (to: number): readonly string[] => Array.from({ length: to }, (_, at) => `w${at}`);

test("a voter whose machine has lost its state is refilled by the leader before it votes again", async () => {
  const world = new World();
  const leader = await world.form([1, 2, 3], options);
  await write(world, leader, 0, 100);
  await world.until(() => world.member(3).machine.commands.length === 100);
  const { disk } = world.kill(3);
  const restored = await world.start(3, { ...options(), disk });
  expect(restored.consensus.status().storage).toBe("corrupt");
  await world.until(() => restored.machine.commands.length === 100);
  await world.until(() => restored.consensus.status().storage === "ok");
  await write(world, leader, 100, 110);
  await world.until(() => restored.machine.commands.length === 110);
  expect(restored.machine.commands).toEqual(written(110));
  await world.stop();
});

test("a voter that is killed before it was refilled still has no vote after its next start", async () => {
  const world = new World();
  const leader = await world.form([1, 2, 3], options);
  await write(world, leader, 0, 100);
  const { disk } = world.kill(3);
  world.network.shape(({ channel }) => ({ drop: channel === "bulk" }));
  await world.start(3, { ...options(), disk });
  await world.clock.advanceAsync(1_000);
  world.kill(3);
  const again = await world.start(3, { ...options(), disk });
  await world.until(() => again.consensus.status().withheld === "outdated");
  world.network.shape(undefined);
  await world.until(() => again.consensus.status().withheld === undefined);
  await world.until(() => again.machine.commands.length === 100);
  expect(again.machine.commands).toEqual(written(100));
  await world.stop();
});

test("the only voter whose machine has lost its state is RAFT_MACHINE_BEHIND, and its log stays as it was", async () => {
  const world = new World();
  const leader = await world.form([1], options);
  await write(world, leader, 0, 100);
  const { disk } = world.kill(1);
  for (let start = 0; start < 2; start += 1) {
    await expect(world.start(1, { ...options(), disk })).rejects.toMatchObject({ code: "RAFT_MACHINE_BEHIND" });
    world.network.down(leader.id);
  }
});
