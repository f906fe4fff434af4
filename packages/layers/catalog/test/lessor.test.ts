import { silentLogger, type Term } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test, vi } from "vitest";
import { Lessor } from "../src/lessor.ts";

async function leaderWithLease(ttlMs: number) {
  const time = virtualClock();
  const clock = time.host("leader");
  const expire = vi.fn<() => Promise<void>>(async () => lessor.changed([], [1]));
  const lessor: Lessor<number> = new Lessor({
    clock,
    leadership: {
      term: () => 1 as Term,
      onChange: () => () => undefined,
      confirm: async () => 1 as Term,
      ask: () => Promise.reject(new Error("it leads itself")),
    },
    leases: () => [{ id: 1, ttlMs }],
    expiry: () => expire,
    onCount: () => undefined,
    logger: silentLogger,
  });
  onTestFinished(() => lessor.close());
  await lessor.count(1, "look", {});
  return { time, clock, lessor, expire };
}

test("a lease of ten minutes expires although the leader stalls every minute", async () => {
  const { time, clock, expire } = await leaderWithLease(600_000);
  for (let minute = 0; minute < 12; minute += 1) {
    clock.stall(6_000);
    await time.advanceAsync(60_000);
  }
  expect(expire).toHaveBeenCalledOnce();
});

test("a long lease that runs out during a stall lasts ten seconds after it", async () => {
  const { time, clock, expire } = await leaderWithLease(30_000);
  await time.advanceAsync(29_000);
  clock.stall(5_000);
  await time.advanceAsync(14_900);
  expect(expire).not.toHaveBeenCalled();
  await time.advanceAsync(200);
  expect(expire).toHaveBeenCalledOnce();
});

test("a lease does not expire while its last-moment renewal is being confirmed", async () => {
  const { time, lessor, expire } = await leaderWithLease(3_000);
  await time.advanceAsync(2_950);
  const renewal = lessor.count(1, "renew", {});
  time.advance(100);
  expect(await renewal).toBe(3_000);
  expect(expire).not.toHaveBeenCalled();
});
