import { type NodeId, sessionTimings, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { SessionLease } from "../src/agent/session-lease.ts";
import { encodeSession } from "../src/contract/session.ts";

test("renewals are repeated while their answers are missing, but not while they are only late", async () => {
  const clock = virtualClock();
  const node = { id: "ab".repeat(32) as NodeId, name: "a" };
  const held = { lease: 1, value: encodeSession({ node: node.id }) };
  let [delayMs, sent] = [0, 0];
  const keepAlive = () => {
    sent += 1;
    return new Promise((resolve) => clock.schedule(delayMs, () => resolve(sessionTimings())));
  };
  await using session = new SessionLease({
    ...{ node, clock, runtimes: [], logger: silentLogger, timings: sessionTimings },
    keys: { get: async () => held, txn: async () => ({ succeeded: true }) } as never,
    leases: { keepAlive } as never,
    hrtime: () => BigInt(clock.monotonicMs()) * 1_000_000n,
  });
  const perSecondWith = async (answerMs: number, settleMs: number): Promise<number> => {
    delayMs = answerMs;
    await clock.advanceAsync(settleMs);
    sent = 0;
    await clock.advanceAsync(1_000);
    return sent;
  };
  session.start();
  expect(await perSecondWith(10, 5_000)).toBe(1);
  expect(await perSecondWith(1_600, 10_000)).toBe(1);
  expect(await perSecondWith(60_000, 4_000)).toBe(4);
});
