import { expect, test } from "vitest";
import { seededRandom, virtualClock } from "@revoada/fabric/memory";
import { ApplyPace } from "../src/driver/apply-pace.ts";
import { walLogStore } from "../src/wal/wal-log-store.ts";
import { entry } from "./support/cluster.ts";
import { ListMachine, World } from "./support/replicas.ts";

test("the batch size follows the time that the last batch took", () => {
  const clock = virtualClock();
  const pace = new ApplyPace(clock, 8 * 1024 * 1024);
  const small = Array.from({ length: 10_000 }, (_, at) => entry(at + 1, 1));
  const large = small.map((each) => ({ ...each, payload: new Uint8Array(100_000) }));
  const applyAt = (entryMs: number, entries = small): number => {
    const batch = pace.batchOf(entries);
    pace.measure(batch, () => clock.advance(batch.length * entryMs));
    return batch.length;
  };
  expect(applyAt(0)).toBe(64);
  for (let round = 0; round < 20; round += 1) applyAt(0);
  expect(applyAt(1)).toBe(8192);
  expect(applyAt(1)).toBe(40);
  for (let round = 0; round < 20; round += 1) applyAt(0.1);
  expect(applyAt(0.1)).toBe(192);
  for (let round = 0; round < 20; round += 1) applyAt(1 / 64);
  expect(applyAt(1)).toBe(640);
  expect(applyAt(100, large)).toBe(1);
});

test("other events are handled between two batches of a long backlog", async () => {
  const world = new World();
  const batches: number[] = [];
  let turns = 0;
  class Watched extends ListMachine {
    override apply(entries: Parameters<ListMachine["apply"]>[0]): ReturnType<ListMachine["apply"]> {
      batches.push(turns);
      if (entries.length > 1) member.host.nextTurn(() => void (turns += 1));
      return super.apply(entries);
    }
  }
  const machine = new Watched();
  const member = await world.form([1], () => ({ machine }));
  batches.length = 0;
  await world.run(Promise.all(Array.from({ length: 1000 }, (_, at) => member.consensus.propose(`${at}`))));
  expect(machine.commands).toHaveLength(1000);
  expect(batches.length).toBeGreaterThan(3);
  expect(new Set(batches).size).toBe(batches.length);
  await world.stop();
});

test("a slow machine that replays its log reads each entry about once", async () => {
  const world = new World();
  const first = await world.form([1]);
  for (let at = 0; at < 100; at++) await world.run(first.consensus.propose("x".repeat(20_000)));
  const { disk } = world.kill(1);
  let slowMs = 0;
  let entriesRead = 0;
  class Slow extends ListMachine {
    override apply(entries: Parameters<ListMachine["apply"]>[0]): ReturnType<ListMachine["apply"]> {
      slowMs += 10 * entries.length;
      return super.apply(entries);
    }
  }
  const logStore = () => {
    const store = walLogStore({ disk, clock: world.clock, random: seededRandom("log") });
    const read = store.read.bind(store);
    store.read = async (...range) => {
      const entries = await read(...range);
      entriesRead += entries.length;
      return entries;
    };
    return store;
  };
  const hostOf = world.clock.host.bind(world.clock);
  world.clock.host = (name) => {
    const host = hostOf(name);
    const monotonicMs = host.monotonicMs.bind(host);
    return Object.assign(host, { monotonicMs: () => monotonicMs() + slowMs });
  };
  const { machine } = await world.start(1, { disk, logStore, machine: new Slow() });
  await world.until(() => machine.commands.length === 100);
  expect(entriesRead).toBeGreaterThanOrEqual(100);
  expect(entriesRead).toBeLessThan(150);
  await world.stop();
});
