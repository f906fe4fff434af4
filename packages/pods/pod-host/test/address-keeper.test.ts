import { expect, test } from "vitest";
import { successorRank } from "../src/addresses/core/offers.ts";
import { tickMs } from "../src/addresses/core/tenure.ts";
import type { KeeperPorts } from "../src/addresses/keeper-ports.ts";
import { Segment, type SimulatedMachine } from "./address-segment.ts";

const seeds = Array.from({ length: 60 }, (_, seed) => seed);
const nodes = ["a", "b", "c"];

async function settled(witnesses = ["gateway"], plant?: (ports: KeeperPorts) => KeeperPorts) {
  const segment = new Segment(1, plant);
  segment.witnesses = witnesses;
  await segment.clock.advanceAsync(6_000);
  const holder = segment.answering()[0] as SimulatedMachine;
  return { segment, holder, others: segment.machines.filter((one) => one !== holder) };
}

type Fault = (machine: SimulatedMachine) => unknown;

async function runFaults(segment: Segment, steps = 30, further: readonly Fault[] = []): Promise<void> {
  const { random, clock, machines } = segment;
  const faults: readonly Fault[] = [
    (machine) => segment.kill(machine),
    (machine) => segment.crash(machine),
    (machine) => (machine.side = 1),
    (machine) => machines.forEach((one) => (one.side = Number(one !== machine))),
    (machine) => (machine.isBlocked = true),
    (machine) => (machine.wantsToYield = true),
    (machine) => machine.daemon?.clock.stall(random.below(6_000)),
    (machine) =>
      machine.daemon?.keeper
        .park()
        .catch(() => undefined)
        .then(() => segment.crash(machine)),
    () => (segment.witnesses = random.pick([["gateway"], nodes, []])),
    (machine) => segment.heal([machine]),
    ...further,
  ];
  for (let step = 0; step < steps; step += 1) {
    if (random.chance(0.35)) segment.heal();
    random.pick(faults)((random.chance(0.6) && segment.answering()[0]) || random.pick(machines));
    await clock.advanceAsync(1_200 + random.below(6_000));
  }
}

test("under random faults no two machines answer at once, and one does after they end", async () => {
  let takeovers = 0;
  for (const seed of seeds) {
    const segment = new Segment(seed);
    await runFaults(segment);
    segment.heal();
    await segment.clock.advanceAsync(40_000);
    expect([segment.overlaps, segment.answering().length], `seed ${seed}`).toEqual([0, 1]);
    takeovers += segment.takeovers;
  }
  expect(takeovers).toBeGreaterThan(5 * seeds.length);
});

test.for<[string, (ports: KeeperPorts) => Partial<KeeperPorts>]>([
  [
    "hears no probe answered",
    ({ links }) => ({ links: { ...links, probe: (...call) => links.probe(...call).then(() => undefined) } }),
  ],
  ["takes every witness for reachable", ({ links }) => ({ links: { ...links, reaches: async () => true } })],
  [
    "takes over without the witness",
    (ports) => ({ situation: () => ({ ...ports.situation(), ignoresWitnesses: true }) }),
  ],
  ["hands over without muting", ({ links }) => ({ links: { ...links, mute: async () => true } })],
])("the simulation finds two holders if a keeper %s", async ([, plant]) => {
  let overlaps = 0;
  for (let seed = 0; seed < 50 && overlaps === 0; seed += 1) {
    const segment = new Segment(seed, (ports) => ({ ...ports, ...plant(ports) }));
    await runFaults(segment);
    overlaps = segment.overlaps;
  }
  expect(overlaps).toBeGreaterThan(0);
});

test.for([[["gateway"]], [nodes], [[]]])(
  "with the witnesses %j, a holder that is cut off is replaced",
  async ([witnesses]) => {
    const { segment, holder } = await settled(witnesses);
    holder.side = 1;
    await segment.clock.advanceAsync(5_000);
    expect(segment.answering()).toMatchObject([{ side: 0 }]);
  },
);

test.for([
  ["the gateway", ["gateway"], "kill"],
  ["the other machines", nodes, "crash"],
] as const)("without a quorum, a holder that reaches %s keeps the address", async ([, witnesses, fault]) => {
  const { segment, holder, others } = await settled([...witnesses]);
  for (const other of others) segment[fault](other);
  await segment.clock.advanceAsync(30_000);
  segment.heal();
  await segment.clock.advanceAsync(10_000);
  expect([segment.answering().map(({ name }) => name), segment.takeovers]).toEqual([[holder.name], 1]);
});

test("a holder whose cluster port is blocked gives way to the majority", async () => {
  const { segment, holder } = await settled();
  holder.isBlocked = true;
  await segment.clock.advanceAsync(10_000);
  expect(segment.answering()).toMatchObject([{ isBlocked: false }]);
});

test("a holder that reaches only the gateway has let go before the majority takes over", async () => {
  const { segment, holder } = await settled();
  holder.isIsolated = true;
  await segment.clock.advanceAsync(5_000);
  expect([segment.answering(), segment.overlaps]).toMatchObject([[{ isIsolated: false }], 0]);
});

test("with isolated ports among the random faults, two holders last only if no notice is sent", async () => {
  const isolate: Fault = (machine) => (machine.isIsolated = true);
  const lastingPairs = async (plant?: (ports: KeeperPorts) => KeeperPorts): Promise<number> => {
    let count = 0;
    for (const seed of seeds) {
      const segment = new Segment(seed, plant);
      await runFaults(segment, 10, [isolate, isolate, isolate]);
      await segment.clock.advanceAsync(10_000);
      count += Number(segment.answering().length > 1);
    }
    return count;
  };
  expect(await lastingPairs()).toBe(0);
  const withoutNotices = (ports: KeeperPorts) => ({ ...ports, links: { ...ports.links, sendNotice: async () => {} } });
  expect(await lastingPairs(withoutNotices)).toBeGreaterThan(0);
});

test("a holder keeps the address if no machine reaches another, and gives way once two do", async () => {
  const { segment, holder, others } = await settled();
  for (const machine of segment.machines) machine.isIsolated = true;
  await segment.clock.advanceAsync(30_000);
  expect([segment.answering().map(({ name }) => name), segment.takeovers]).toEqual([[holder.name], 1]);
  segment.heal(others);
  await segment.clock.advanceAsync(6_000);
  expect([segment.answering(), segment.overlaps]).toMatchObject([[{ isIsolated: false }], 0]);
});

test("a former holder that has missed its notices gets more, until it is back", async () => {
  let isLost = true;
  let notices = 0;
  const { segment, holder } = await settled(["gateway"], (ports) => ({
    ...ports,
    links: {
      ...ports.links,
      async sendNotice(...call) {
        notices += 1;
        if (!isLost) await ports.links.sendNotice(...call);
      },
    },
  }));
  holder.isIsolated = true;
  await segment.clock.advanceAsync(20_000);
  expect(segment.answering()).toHaveLength(2);
  isLost = false;
  await segment.clock.advanceAsync(6_000);
  expect(segment.answering()).toMatchObject([{ isIsolated: false }]);
  segment.heal();
  notices = 0;
  await segment.clock.advanceAsync(20_000);
  expect(notices).toBe(0);
});

test("a holder that ranks last may take its lapsed claim again, which the others cannot without its witness", () => {
  const ranked = ["a", "b", "c", "d"].map((id) => ({ id }));
  const ranks = (released: boolean) => ranked.map(({ id }) => successorRank(ranked, id, { nodeId: "d", released }));
  expect(ranks(false)).toEqual([0, 1, undefined, 2]);
  expect(ranks(true)).toEqual([0, 1, undefined, undefined]);
});

async function settledAlone() {
  const { segment, holder } = await settled([]);
  segment.soleVoter = holder;
  await segment.clock.advanceAsync(1_000);
  return { segment, holder };
}

test("a sole voter's address stays without a gap through a stall, and ends ten minutes after its daemon", async () => {
  const { segment, holder } = await settledAlone();
  holder.daemon?.clock.stall(60_000);
  await segment.clock.advanceAsync(70_000);
  expect([segment.answering().length, segment.takeovers]).toEqual([1, 1]);
  for (const machine of segment.machines) segment.crash(machine);
  await segment.clock.advanceAsync(600_000);
  expect(segment.answering()).toEqual([]);
});

test("a sole voter that has got fellows is replaced as fast as any holder", async () => {
  const { segment, holder } = await settledAlone();
  segment.soleVoter = undefined;
  await segment.clock.advanceAsync(500);
  holder.side = 1;
  await segment.clock.advanceAsync(7_000);
  expect([segment.answering().map(({ side }) => side), segment.overlaps]).toEqual([[0], 0]);
});

test("a sole voter that stops keeps its address only for the time of a restart", async () => {
  const { segment, holder } = await settledAlone();
  expect(await segment.clock.run(holder.daemon!.keeper.park())).toBe(true);
  await segment.clock.advanceAsync(25_000);
  expect(segment.answering()).toHaveLength(1);
  await segment.clock.advanceAsync(5_000);
  expect(segment.answering()).toEqual([]);
});

test("while the holder renews, its successors ask for its lease about once in its lifetime, and not at each tick", async () => {
  let questions = 0;
  const segment = new Segment(1, (ports) => ({
    ...ports,
    leases: {
      ...ports.leases,
      remainingMs(claim) {
        questions += 1;
        return ports.leases.remainingMs(claim);
      },
    },
  }));
  await segment.clock.advanceAsync(10_000);
  questions = 0;
  await segment.clock.advanceAsync(36_000);
  expect(questions).toBeGreaterThan(2 * 8);
  expect(questions).toBeLessThan(2 * 12);
});

test("keepers that start at different times come to tick at the same moment", async () => {
  const askedMs = new Set<number>();
  const segment = new Segment(1, (ports) => ({
    ...ports,
    situation() {
      askedMs.add(ports.clock.monotonicMs() % tickMs);
      return { ...ports.situation(), isUsed: false, claim: undefined };
    },
  }));
  await segment.clock.advanceAsync(400);
  expect(askedMs.size).toBeGreaterThan(1);
  await segment.clock.advanceAsync(5_000);
  askedMs.clear();
  await segment.clock.advanceAsync(2_000);
  expect([...askedMs]).toEqual([0]);
});

test("a handover that nobody takes up is repeated within seconds, and then ever more rarely", async () => {
  const { segment, holder, others } = await settled();
  segment.soleVoter = holder;
  holder.wantsToYield = true;
  const attemptsIn = async (durationMs: number): Promise<number> => {
    const before = segment.takeovers;
    await segment.clock.advanceAsync(durationMs);
    return segment.takeovers - before;
  };
  for (const other of others) segment.kill(other);
  expect(await attemptsIn(8_000)).toBe(2);
  await attemptsIn(60_000);
  expect(await attemptsIn(300_000)).toBeLessThanOrEqual(10);
  segment.soleVoter = undefined;
  segment.heal(others);
  await attemptsIn(35_000);
  expect(others).toContain(segment.answering()[0]);
});
