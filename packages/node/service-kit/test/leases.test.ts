import { holdLease } from "@revoada/service-kit";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";

const work = { name: "work" };
const start = (): Promise<TestCluster> => new TestCluster({ services: [] }).start();

test("a lease excludes others until it is disposed of, and leaves no timer", async () => {
  await using cluster = await start();
  const lease = await holdLease(cluster.node("a").host, work);
  await cluster.pass(300_000);
  expect(await holdLease(cluster.node("b").host, work)).toBeUndefined();
  await lease?.[Symbol.asyncDispose]();
  expect([lease?.signal.aborted, cluster.clock.pending()]).toEqual([true, 0]);
  expect(await holdLease(cluster.node("b").host, work)).toBeDefined();
});

test("a lease outlasts a short loss of the quorum, but not a long one", async () => {
  await using cluster = await start();
  await using lease = await holdLease(cluster.leader.host, work);
  cluster.setQuorum(false);
  await cluster.pass(50_000);
  cluster.setQuorum(true);
  await cluster.pass(50_000);
  expect(lease?.signal.aborted).toBe(false);
  cluster.setQuorum(false);
  await cluster.pass(60_000);
  expect(lease?.signal.reason).toMatchObject({ code: "SERVICE_LEASE_LOST" });
});

test("a lease without a limit on silence outlasts any loss of the quorum", async () => {
  await using cluster = await start();
  await using lease = await holdLease(cluster.leader.host, { ...work, maxSilenceMs: Infinity });
  cluster.setQuorum(false);
  await cluster.pass(600_000);
  expect(lease?.signal.aborted).toBe(false);
});

test("a lease whose renewals hang is lost", async () => {
  await using cluster = await start();
  const { clock, catalog } = cluster.leader.host;
  const leases = { ...catalog.leases, keepAlive: () => new Promise<never>(() => {}) };
  await using lease = await holdLease({ clock, catalog: { leases } }, work);
  await cluster.pass(60_000);
  expect(lease?.signal.aborted).toBe(true);
});

test("after a crash, only the same holder can replace the lease early", async () => {
  await using cluster = await start();
  const node = cluster.node("b");
  await holdLease(node.host, { ...work, holder: "b" });
  await node.start();
  expect(await holdLease(cluster.leader.host, { ...work, holder: "a", replacesOwn: true })).toBeUndefined();
  expect(await holdLease(node.host, { ...work, holder: "b" })).toBeUndefined();
  expect(await holdLease(node.host, { ...work, holder: "b", replacesOwn: true })).toBeDefined();
});

test("a lease that has ended gives its holder's own error", async () => {
  await using cluster = await start();
  const { host } = cluster.leader;
  await using lease = await holdLease(host, { ...work, lost: (why) => new Error(`the work ${why}`) });
  await host.catalog.leases.revoke(lease!.id);
  await expect(lease?.confirm()).rejects.toThrow("the work has ended");
});

test("renewals come to fall on multiples of their period, where an idle node wakes anyway", async () => {
  await using cluster = await start();
  await cluster.pass(1_700);
  const { clock, catalog } = cluster.leader.host;
  const renewedMs: number[] = [];
  const keepAlive: typeof catalog.leases.keepAlive = (...call) => {
    renewedMs.push(clock.monotonicMs());
    return catalog.leases.keepAlive(...call);
  };
  await using _lease = await holdLease({ clock, catalog: { leases: { ...catalog.leases, keepAlive } } }, work);
  await cluster.pass(60_000);
  expect(renewedMs.slice(-2).map((atMs) => atMs % 5_000)).toEqual([0, 0]);
});
