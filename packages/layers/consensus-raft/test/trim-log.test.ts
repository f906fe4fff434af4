import { walLogStore } from "@revoada/consensus-raft";
import { memoryDisk, seededRandom } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { ListMachine, World } from "./support/replicas.ts";

const command = "x".repeat(4_000);

async function soleVoter() {
  const world = new World();
  const disk = memoryDisk({ capacityBytes: 256 << 10 });
  const logStore = () => walLogStore({ disk, random: seededRandom(1), segmentBytes: 32 << 10, allocateBytes: 8 << 10 });
  const options = { disk, logStore, machine: new ListMachine(true) };
  const { consensus, machine } = await world.form([1], () => options);
  const write = async (count: number): Promise<void> => {
    for (let done = 0; done < count; done++) await world.run(consensus.propose(command));
  };
  return { world, options, consensus, machine, write };
}

test("a trimmed log keeps the newest entries, and takes more than its disk holds", async () => {
  const { world, options, consensus, machine, write } = await soleVoter();
  for (let round = 0; round < 10; round++) {
    await write(20);
    await world.run(consensus.trimLog!(10 * command.length));
    const { firstIndex, lastIndex } = consensus.status();
    expect(lastIndex - firstIndex).toBeGreaterThanOrEqual(9);
    expect(firstIndex - 1).toBeLessThanOrEqual(machine.flushedIndex());
  }
  await world.stop();
  const restarted = await world.start(1, options);
  expect((await world.run(restarted.consensus.propose("last"))).result).toBe("201:last");
});

test("a write that waits for room commits after a trim, also if the machine cannot flush", async () => {
  const { world, consensus, machine, write } = await soleVoter();
  await write(30);
  await machine.flush();
  await write(14);
  machine.flush = () => Promise.reject(new Error("no space"));
  const waiting = consensus.propose(command.repeat(20));
  await world.clock.advanceAsync(1_000);
  expect(machine.commands).toHaveLength(44);
  await expect(world.run(consensus.trimLog!(0))).rejects.toThrow("no space");
  await world.run(waiting);
  expect(consensus.status().firstIndex - 1).toBe(machine.flushedIndex());
});
