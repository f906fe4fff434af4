import { type Duty, prescribedHomelab } from "@revoada/fabric";
import { memoryNetwork, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { ClusterDeclaration } from "@revoada/formation";
import { emptyTotals, Monitor, SimulatedNode } from "@revoada/simulation";
import { cluster3mnw } from "@revoada/topology";
import { describe, expect, test } from "vitest";
import { Trace } from "../src/trace.ts";

const work: Duty = {
  name: "test.work",
  kind: "singleton",
  revokeOnEviction: true,
  start: async () => ({ async [Symbol.asyncDispose]() {} }),
};

/** Two machines and a board, which has founded the cluster and so led it first. */
async function formed(seed = 1) {
  const clock = virtualClock();
  const network = memoryNetwork({ clock, latencyMs: 1 });
  const trace = new Trace();
  const face = { name: "raw", kind: { protocol: "pure-raft" } } as const;
  const world = {
    ...{ clock, network, trace, random: seededRandom(seed), duties: () => [work] },
    declaration: ClusterDeclaration.create(prescribedHomelab(), face, cluster3mnw()),
    monitor: new Monitor(emptyTotals(), trace, () => clock.monotonicMs()),
    onViolation: (error: unknown) => expect.soft(error).toBeUndefined(),
  };
  const board = new SimulatedNode(0, world);
  const machines = [1, 2].map((index) => new SimulatedNode(index, world));
  board.voteOnly = true;
  for (const node of [board, ...machines]) node.knowPeers([board, ...machines].map(({ id }) => id));
  await clock.run(board.found());
  const token = await clock.run(board.cluster().createToken({ ttlMs: 60_000, uses: 2 }));
  for (const node of machines) await clock.run(node.join(token));
  await clock.advanceAsync(30_000);
  const leader = machines.find(leads);
  const follower = machines.find((node) => !leads(node));
  if (leader === undefined || follower === undefined) throw new Error("the board has not handed the leadership over");
  return { clock, network, board, leader, follower };
}

function leads(node: SimulatedNode): boolean {
  return node.status().role === "leader";
}

function dutiesOf(node: SimulatedNode): readonly string[] {
  return node
    .cluster()
    .duties()
    .flatMap(({ duty, state }) => (state === "running" ? duty : []));
}

describe("a vote-only node", { timeout: 60_000 }, () => {
  test.for([1, 2, 3, 4, 5, 6])(
    "leaves the election and the duties to the machine that is left (seed %i)",
    async (seed) => {
      const { clock, network, board, leader, follower } = await formed(seed);
      const { term } = board.status();
      expect(dutiesOf(board)).toEqual([]);
      network.partition([leader.id], [board.id, follower.id]);
      await clock.advanceAsync(2_000);
      expect(follower.status()).toMatchObject({ role: "leader", term: term + 1 });
      await clock.advanceAsync(8_000);
      expect(dutiesOf(follower)).toContain(work.name);
      expect(dutiesOf(board)).toEqual([]);
    },
  );

  test("leads for as long as the two machines do not reach each other", async () => {
    const { clock, network, board, leader, follower } = await formed();
    network.partition([leader.id], [follower.id]);
    await clock.advanceAsync(5_000);
    const { term } = board.status();
    await clock.advanceAsync(40_000);
    expect(board.status()).toMatchObject({ role: "leader", term });
    network.heal();
    await clock.advanceAsync(20_000);
    expect([leader, follower].some(leads)).toBe(true);
  });

  test("is elected if only it has the latest entries, and then hands over", async () => {
    const { clock, network, board, leader, follower } = await formed();
    const { term } = board.status();
    network.partition([follower.id], [leader.id, board.id]);
    await clock.run(leader.cluster().createToken({ ttlMs: 60_000, uses: 1 }));
    network.heal();
    network.partition([leader.id], [board.id, follower.id]);
    await clock.advanceAsync(8_000);
    expect(follower.status()).toMatchObject({ role: "leader", term: term + 2 });
  });

  test("is passed over by a leader that stops", async () => {
    const { clock, leader, follower } = await formed();
    expect(await clock.run(leader.cluster().handOver({ timeoutMs: 1_500 }))).toBe(follower.id);
  });

  test("takes a duty while no other master would, and gives it back", async () => {
    const { clock, network, board, leader, follower } = await formed();
    const holder = [leader, follower].find((node) => dutiesOf(node).includes(work.name)) ?? leader;
    const other = holder === leader ? follower : leader;
    const shift = (verb: "cordon" | "restore") =>
      clock.run(other.cluster().shift({ verb, node: other.id, dryRun: false }, { timeoutMs: 10_000 }));
    await shift("cordon");
    network.partition([holder.id], [board.id, other.id]);
    await clock.advanceAsync(15_000);
    expect(dutiesOf(board)).toContain(work.name);
    await shift("restore");
    await clock.advanceAsync(5_000);
    expect([dutiesOf(board), dutiesOf(other).includes(work.name)]).toEqual([[], true]);
  });
});
