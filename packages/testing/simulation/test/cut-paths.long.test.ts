import { shortId } from "@revoada/fabric/internal";
import { ClusterDeclaration } from "@revoada/formation";
import {
  type FabricStrategy,
  type NodeId,
  prescribedDatacenter,
  prescribedHomelab,
  quorumSizeOf,
} from "@revoada/fabric";
import { memoryNetwork, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { emptyTotals, Monitor, SimulatedNode } from "@revoada/simulation";
import { cluster3mnw, meshAllPeers } from "@revoada/topology";
import { cutPairs, voterPaths } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import { cutAll } from "../src/cluster/weather.ts";
import { Trace } from "../src/trace.ts";

type Nodes = [SimulatedNode, SimulatedNode, SimulatedNode, SimulatedNode, SimulatedNode];

const fiveVoters: FabricStrategy = {
  ...prescribedHomelab(),
  consensus: { ...prescribedHomelab().consensus, protocol: "raft", quorumSize: 5 },
};

/** A settled cluster. Its nodes are ordered: the leader, the other voters, the rest. */
async function formed(size = 3, strategy = prescribedHomelab()) {
  const clock = virtualClock();
  const network = memoryNetwork({ clock, latencyMs: 1 });
  const trace = new Trace();
  const world = {
    ...{ clock, network, trace, random: seededRandom(1), duties: () => [] },
    declaration: ClusterDeclaration.create(
      strategy,
      { name: "raw", kind: { protocol: "pure-raft" } },
      quorumSizeOf(strategy) === 3 ? cluster3mnw() : meshAllPeers({ minNodes: 5 }),
    ),
    monitor: new Monitor(emptyTotals(), trace, () => clock.monotonicMs()),
    onViolation: (error: unknown) => expect.soft(error).toBeUndefined(),
  };
  const all = Array.from({ length: size }, (_, index) => new SimulatedNode(index, world));
  const [founder, ...others] = all as Nodes;
  for (const node of all) node.knowPeers(all.map(({ id }) => id));
  await clock.run(founder.found());
  const token = await clock.run(founder.cluster().createToken({ ttlMs: 60_000, uses: size }));
  for (const node of others) await clock.run(node.join(token));
  await clock.advanceAsync(20_000);
  const rank = (node: SimulatedNode): number => ["leader", "follower", "learner"].indexOf(node.status().role) >>> 0;
  const nodes = all.toSorted((one, other) => rank(one) - rank(other)) as Nodes;
  const cut = (one: SimulatedNode, other: SimulatedNode): void => network.partition([one.id], [other.id]);
  const leader = () => nodes.find((node) => node.isUp() && node.status().role === "leader");
  const term = () => Math.max(...nodes.filter((node) => node.isUp()).map((node) => node.status().term));
  /** All that `read` gives during that time. */
  const during = async <Value>(durationMs: number, read: () => readonly Value[]): Promise<Value[]> => {
    const seen = new Set<Value>();
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 250) {
      await clock.advanceAsync(250);
      for (const value of read()) seen.add(value);
    }
    return [...seen];
  };
  const alarms = () => nodes.flatMap((node) => (node.isUp() ? alarmsOf(node) : []));
  return { clock, network, nodes, cut, leader, term, during, alarms };
}

function nodesSeenBy(node: SimulatedNode) {
  const cluster = node.cluster();
  const list = [...cluster.gossip().view().members.values()].map(({ id, status, addresses, keys }) => ({
    ...{ id, name: shortId(id), addresses, facts: keys },
    isAlive: status === "alive" || status === "suspect",
  }));
  return { formation: () => cluster.formation(), list: () => list };
}

const pathsSeenBy = (node: SimulatedNode) => voterPaths(nodesSeenBy(node));

function alarmsOf(node: SimulatedNode): readonly string[] {
  return cutPairs(nodesSeenBy(node)).map(({ nodes: [one, other], cause }) => `${one.name} and ${other.name}: ${cause}`);
}

function alarmOf(one: SimulatedNode, other: SimulatedNode, cause: string): string {
  const names = [one.id, other.id].map(shortId).toSorted().join(" and ");
  return `${names}: ${cause}`;
}

describe("the paths between voters", { timeout: 60_000 }, () => {
  test("work in the view of every node, and probing them writes nothing", async () => {
    const { clock, nodes } = await formed(5);
    const { lastIndex } = nodes[0].status();
    await clock.advanceAsync(40_000);
    for (const node of nodes) expect(pathsSeenBy(node).map(({ result }) => result)).toEqual(Array(6).fill("works"));
    expect(nodes[0].status().lastIndex).toBe(lastIndex);
  });

  test("fail between two followers that are cut, in the view of every node, until they heal", async () => {
    const { clock, network, nodes, cut, term } = await formed();
    const [, one, other] = nodes;
    const termBefore = term();
    cut(one, other);
    await clock.advanceAsync(20_000);
    const reason = alarmOf(one, other, "packets to the peer port are lost; check firewalls and routes");
    for (const node of nodes) {
      expect(alarmsOf(node)).toEqual([reason]);
      const failing = pathsSeenBy(node).filter(({ result }) => result !== "works");
      expect(failing.map(({ from }) => from).toSorted()).toEqual([one.id, other.id].toSorted());
    }
    network.heal();
    await clock.advanceAsync(7_000);
    for (const node of nodes) expect(pathsSeenBy(node).filter(({ result }) => result !== "works")).toEqual([]);
    expect(term()).toBe(termBefore);
  });

  test("fail with the MTU as the cause where only full-size requests break their connection", async () => {
    const { clock, network, nodes, alarms } = await formed();
    const [, one, other] = nodes;
    network.shape(({ from, to, bytes, channel }) => {
      if (from !== one.id || to !== other.id || bytes < 9_000) return undefined;
      clock.schedule(5_000, () => other.cluster().running().transport.disconnect?.(one.id, channel));
      return { drop: true };
    });
    await clock.advanceAsync(60_000);
    const reason = alarmOf(one, other, "small packets pass and full-size ones are lost; check the MTU");
    expect(alarms()).toEqual([reason, reason, reason]);
    network.shape(undefined);
    await clock.advanceAsync(12_000);
    expect(alarms()).toEqual([]);
  });

  test("do not fail while bulk data delays the full-size requests", async () => {
    const { network, during, alarms } = await formed();
    network.shape(({ channel }) => (channel === "bulk" ? { delayMs: 20_000 } : undefined));
    expect(await during(100_000, alarms)).toEqual([]);
  });

  test.each([
    ["homelab", 3, prescribedHomelab()],
    ["datacenter", 5, prescribedDatacenter()],
  ])("raise no alarm under %s for a stall, a restart, a dead machine or an outage", async (_, size, strategy) => {
    const { clock, network, nodes, during, alarms, term } = await formed(size, strategy);
    const [, node] = nodes;
    const termBefore = term();
    for (const stallMs of [1_900, 2_600, 4_000, 20_000]) {
      node.host().stall(stallMs);
      expect(await during(stallMs + 5_000, alarms)).toEqual([]);
    }
    node.crash("nothing-lost");
    expect(await during(20_000, alarms)).toEqual([]);
    await clock.run(node.restart());
    expect(await during(10_000, alarms)).toEqual([]);
    network.partition(
      [node.id],
      nodes.filter((one) => one !== node).map(({ id }) => id),
    );
    expect(await during(30_000, alarms)).toEqual([]);
    network.heal();
    expect(await during(10_000, alarms)).toEqual([]);
    expect(term(), "no needless move of the leader").toBe(termBefore);
    cutAll(network, nodes);
    expect(await during(30_000, alarms)).toEqual([]);
    network.heal();
    expect(await during(10_000, alarms)).toEqual([]);
  });
});

describe("a leader that is cut from one replica", { timeout: 60_000 }, () => {
  /** The longest time between two renewals of a lease by `node`, which tries four times a second. */
  async function longestGapMs(kit: Awaited<ReturnType<typeof formed>>, node: SimulatedNode, strike: () => void) {
    const { clock } = kit;
    const { id } = await clock.run(node.catalog().leases.grant({ ttlMs: 10_000 }));
    let renewedMs = clock.monotonicMs();
    strike();
    const gaps = await kit.during(30_000, () => {
      const sentMs = clock.monotonicMs();
      const renewal = node.catalog().leases.keepAlive(id, { timeoutMs: 3_000 });
      renewal.then(() => (renewedMs = Math.max(renewedMs, sentMs))).catch(() => undefined);
      return [sentMs - renewedMs];
    });
    return Math.max(...gaps);
  }

  test.each<[string, (leader: NodeId, node: NodeId) => [NodeId, NodeId][]]>([
    [
      "both ways",
      (leader, node) => [
        [leader, node],
        [node, leader],
      ],
    ],
    ["towards the voter", (leader, node) => [[leader, node]]],
    ["towards the leader", (leader, node) => [[node, leader]]],
  ])("%s hands over once, before a session would stop its singletons", async (_, cuts) => {
    const kit = await formed();
    const [leader, node, third] = kit.nodes;
    const termBefore = kit.term();
    const { generation } = third.cluster().formation();
    const gapMs = await longestGapMs(kit, node, () => {
      for (const [from, to] of cuts(leader.id, node.id)) kit.network.cut(from, to);
    });
    expect(gapMs).toBeLessThan(6_000);
    expect([kit.leader(), kit.term()]).toEqual([third, termBefore + 1]);
    expect(third.cluster().formation().generation).toBe(generation);
  });

  test("hands over for a learner too", async () => {
    const kit = await formed(5);
    const [leader, , , learner] = kit.nodes;
    expect(learner.status().role).toBe("learner");
    expect(await longestGapMs(kit, learner, () => kit.cut(leader, learner))).toBeLessThan(6_000);
  });

  test("hands over for a worker without a replica too", async () => {
    const { clock, nodes, cut, leader } = await formed(7);
    const worker = nodes.find((node) => node.status().role === "outsider")!;
    cut(nodes[0], worker);
    await clock.advanceAsync(5_000);
    expect(nodes.slice(1, 3)).toContain(leader());
  });

  test("hands over in time under the datacenter strategy", async () => {
    const kit = await formed(5, prescribedDatacenter());
    const [leader, node] = kit.nodes;
    expect(await longestGapMs(kit, node, () => kit.cut(leader, node))).toBeLessThan(6_000);
  });

  test("stays if each other voter would lose a node that it reaches", async () => {
    const { clock, nodes, cut, leader, term } = await formed(5, fiveVoters);
    const [a, b, c, d, e] = nodes;
    const termBefore = term();
    cut(a, b);
    cut(c, d);
    cut(d, e);
    await clock.advanceAsync(60_000);
    expect([leader(), term()]).toEqual([a, termBefore]);
  });

  test("does not hand over to a voter whose disk is slow", async () => {
    const { clock, nodes, cut, leader, during } = await formed(5, fiveVoters);
    const [a, b, c, d, e] = nodes;
    for (const node of [c, d]) node.slowDown(3_000, 60_000);
    await clock.run(a.catalog().leases.grant({ ttlMs: 600_000 }));
    await clock.advanceAsync(2_000);
    cut(a, b);
    expect((await during(20_000, () => [leader()])).filter(Boolean)).toEqual([a, e]);
  });

  test("hands over ever more rarely while the cut follows it", async () => {
    const { clock, network, nodes, cut, leader, term } = await formed();
    const movesIn = async (durationMs: number): Promise<number> => {
      const termBefore = term();
      let followed: SimulatedNode | undefined;
      for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 1_000) {
        const now = leader();
        if (now !== undefined && now !== followed) {
          network.heal();
          await clock.advanceAsync(1_000);
          cut(now, nodes[(nodes.indexOf(now) + 1) % 3]!);
          followed = now;
        }
        await clock.advanceAsync(1_000);
      }
      return term() - termBefore;
    };
    const early = await movesIn(80_000);
    expect(await movesIn(80_000)).toBeLessThan(early / 2);
  });
});

/** The 63 ways to cut some of the six directions between three nodes. */
const cutSets = Array.from({ length: 63 }, (_, index) => index + 1);
const directions = [
  [0, 1],
  [1, 0],
  [0, 2],
  [2, 0],
  [1, 2],
  [2, 1],
] as const;

test(
  "three voters keep one leader under each set of one-way cuts that leaves a pair",
  { timeout: 300_000 },
  async () => {
    const { clock, network, nodes, leader, term } = await formed();
    for (const set of cutSets) {
      const ordered = nodes.toSorted((one, other) => Number(other === leader()) - Number(one === leader()));
      const cuts = directions.filter((_, bit) => (set >> bit) % 2 === 1);
      const pairs = new Set(cuts.map(([from, to]) => from + to));
      if (pairs.size === 3) continue;
      for (const [from, to] of cuts) network.cut(ordered[from]!.id, ordered[to]!.id);
      await clock.advanceAsync(8_000);
      const settled = { leader: leader()?.index, term: term() };
      await clock.advanceAsync(12_000);
      expect({ leader: leader()?.index, term: term() }, `cuts ${cuts.join(" ")}`).toEqual(settled);
      await clock.run(leader()!.catalog().leases.grant({ ttlMs: 1_000 }));
      network.heal();
      await clock.advanceAsync(8_000);
      // A restart ends the wait between moves, which would hide them.
      for (const node of nodes) node.crash("nothing-lost");
      await clock.run(Promise.all(nodes.map((node) => node.restart())));
      await clock.advanceAsync(4_000);
    }
  },
);
