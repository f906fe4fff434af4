import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { MachineStore } from "@revoada/fabric";
import { keySpace } from "@revoada/fabric/key-space";
import { expect, test } from "vitest";
import { type Replica, replica } from "./space-replica.ts";

const never = (): Promise<never> => new Promise(() => {});

/** Reaches the leader, and never catches up. */
function follower({ clock, front }: Replica, store: MachineStore = memoryStore()) {
  return catalog({
    clock,
    store,
    machine: catalogMachine(),
    leadership: {
      term: () => undefined,
      confirm: never,
      onChange: () => () => {},
      ask: (bytes) => front.answerLease(bytes, {}),
    },
    logStatus: () => ({ clusterId: "1", term: 1, commitIndex: 0, appliedIndex: 0, quorum: true }),
    readBarrier: never,
    propose: never,
  });
}

test("a follower renews a lease that it does not have yet, and reports its quorum", async () => {
  const leader = replica();
  const { clock } = leader;
  using lagging = follower(leader);
  const space = keySpace(lagging, "one", clock);
  const missing = { code: "CATALOG_LEASE_NOT_FOUND" };
  await expect(clock.run(space.keepAlive(1n))).rejects.toMatchObject(missing);
  await leader.space.grant({ id: 1n, ttlMs: 5_000 });
  expect(await clock.run(space.keepAlive(1n))).toEqual({ ttlMs: 5_000 });
  await expect(clock.run(space.keepAlive(2n))).rejects.toMatchObject(missing);
  expect((await space.status({ consistency: "stale" })).log?.quorum).toBe(true);
});

test("a stale look at a lease tells its holder without catching up", async () => {
  const leader = replica();
  const { id } = await leader.front.leases.grant({ ttlMs: 5_000, holder: "a" });
  using lagging = follower(leader, leader.follower.store);
  expect(await leader.clock.run(lagging.leases.timeToLive(id, { consistency: "stale" }))).toMatchObject({
    holder: "a",
  });
});
