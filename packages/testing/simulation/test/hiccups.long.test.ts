import { ClusterDeclaration } from "@revoada/formation";
import { prescribedHomelab, type Duty } from "@revoada/fabric";
import { memoryNetwork, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { emptyTotals, Monitor, SimulatedNode } from "@revoada/simulation";
import { cluster3mnw } from "@revoada/topology";
import { describe, expect, test } from "vitest";
import { cutAll } from "../src/cluster/weather.ts";
import { Trace } from "../src/trace.ts";

/** Three masters with the default strategy, and one singleton duty. */
async function formed() {
  const clock = virtualClock();
  const network = memoryNetwork({ clock, latencyMs: 1 });
  const trace = new Trace();
  const work = { starts: 0, isBroken: false };
  const duty: Duty = {
    name: "work",
    kind: "singleton",
    revokeOnEviction: true,
    async start() {
      if (work.isBroken) throw new Error("broken");
      work.starts += 1;
      return { async [Symbol.asyncDispose]() {} };
    },
  };
  const world = {
    ...{ clock, network, trace, random: seededRandom(1), duties: () => [duty] },
    declaration: ClusterDeclaration.create(
      prescribedHomelab(),
      { name: "raw", kind: { protocol: "pure-raft" } },
      cluster3mnw(),
    ),
    monitor: new Monitor(emptyTotals(), trace, () => clock.monotonicMs()),
    onViolation: (error: unknown) => expect.soft(error).toBeUndefined(),
  };
  const nodes = [0, 1, 2].map((index) => new SimulatedNode(index, world));
  const [founder, ...others] = nodes as [SimulatedNode, ...SimulatedNode[]];
  for (const node of nodes) node.knowPeers(nodes.map(({ id }) => id));
  await clock.run(founder.found());
  const token = await clock.run(founder.cluster().createToken({ ttlMs: 60_000, uses: 2 }));
  for (const node of others) await clock.run(node.join(token));
  await clock.runUntil(() => work.starts > 0, { withinMs: 30_000 });
  await clock.advanceAsync(3_000);
  const standing = () => ({
    starts: work.starts,
    generation: founder.cluster().formation().generation,
    term: founder.cluster().health().consensus.term,
  });
  return { clock, network, nodes, founder, work, standing };
}

describe("three nodes", { timeout: 60_000 }, () => {
  test.each([
    ["take a second per sync", 1_000],
    ["hang", 30_000],
  ])("whose disks %s for 30 s renew their leases, and keep leader, duties and formation", async (_, syncMs) => {
    const { clock, nodes, founder, standing } = await formed();
    const { id } = await clock.run(founder.catalog().leases.grant({ ttlMs: 5_000 }));
    const before = standing();
    for (const node of nodes) node.slowDown(syncMs, 30_000);
    for (let second = 0; second < 28; second += 1) {
      void founder
        .catalog()
        .leases.grant({ ttlMs: 600_000 })
        .catch(() => undefined);
      const renewals = nodes.map((node) => node.catalog().leases.keepAlive(id, { timeoutMs: 100 }));
      await Promise.all([...renewals, clock.advanceAsync(1_000)]);
    }
    expect(standing()).toEqual(before);
    for (const node of nodes) expect(node.cluster().health().slowDisks).toHaveLength(3);
  });

  test("that stall in turn for 1.9 s keep their duties and formation", async () => {
    const { clock, nodes, standing } = await formed();
    const { starts, generation } = standing();
    for (const node of [...nodes, ...nodes, ...nodes]) {
      node.host().stall(1_900);
      await clock.advanceAsync(2_300);
    }
    expect(standing()).toMatchObject({ starts, generation });
  });

  test("with two seconds per sync replace the holder of a duty once", async () => {
    const { clock, nodes, work } = await formed();
    for (const node of nodes) node.slowDown(2_000, 120_000);
    const holder = nodes.find((node) =>
      node
        .cluster()
        .duties()
        .some(({ duty, state }) => duty === "work" && state === "running"),
    );
    holder?.crash("nothing-lost");
    await clock.advanceAsync(60_000);
    expect(work.starts).toBe(2);
  });

  test.each([2_500, 25_000])(
    "evict nobody after an outage of %i ms, although one returns a second late",
    async (outageMs) => {
      const { clock, network, nodes, standing } = await formed();
      const { generation } = standing();
      cutAll(network, nodes);
      await clock.advanceAsync(outageMs);
      network.heal(nodes[0]!.id, nodes[1]!.id);
      await clock.advanceAsync(1_000);
      network.heal();
      await clock.advanceAsync(10_000);
      expect(standing().generation).toBe(generation);
      for (const node of nodes) expect(node.cluster().health().condition).toBe("healthy");
    },
  );

  test("all fail their health check while a duty has had no holder for longer than a takeover needs", async () => {
    const { clock, nodes, work } = await formed();
    const checks = () => nodes.map((node) => node.cluster().check());
    work.isBroken = true;
    for (const node of nodes) node.crash("nothing-lost");
    await clock.run(Promise.all(nodes.map((node) => node.restart())));
    await clock.advanceAsync(10_000);
    expect(checks()).toEqual([undefined, undefined, undefined]);
    await clock.advanceAsync(10_000);
    for (const broken of checks()) expect(broken).toEqual({ name: "duties-held", message: "no node runs work" });
    work.isBroken = false;
    await clock.runUntil(() => checks().every((broken) => broken === undefined), { withinMs: 70_000 });
  });
});
