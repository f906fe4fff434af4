import { type NodeId, type ReadOptions, silentLogger } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { virtualClock } from "@revoada/fabric/memory";
import { FailureMonitor } from "@revoada/utils";
import { expect, test } from "vitest";
import { SessionLease } from "../src/agent/session-lease.ts";
import { encodeSession } from "../src/contract/session.ts";

test("renewals are repeated while their answers are missing, but not while they are only late", async () => {
  const clock = virtualClock();
  const node = { id: "ab".repeat(32) as NodeId, name: "a" };
  const held = { lease: 1, value: encodeSession({ node: node.id }) };
  let delayMs = 0;
  let sent = 0;
  const keepAlive = () => {
    sent += 1;
    return new Promise((resolve) => clock.schedule(delayMs, () => resolve(sessionTimings())));
  };
  await using session = new SessionLease({
    ...{ node, clock, runtimes: [], logger: silentLogger, timings: sessionTimings },
    keys: { revision: () => 1, get: async () => held, txn: async () => ({ succeeded: true, revision: 1 }) } as never,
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

test.for([
  { replica: "has its key", revision: 5, hasKey: true, isOpen: true },
  { replica: "does not have its key yet", revision: 4, hasKey: false, isOpen: true },
  { replica: "has seen its key deleted", revision: 6, hasKey: false, isOpen: false },
])("while only urgent reads are answered, a session whose replica $replica is open: $isOpen", async (given) => {
  const clock = virtualClock();
  const node = { id: "ab".repeat(32) as NodeId, name: "a" };
  const held = { lease: 1, value: encodeSession({ node: node.id }) };
  const get = async (_key: Uint8Array, { isUrgent }: ReadOptions) => {
    if (clock.monotonicMs() < congestedMs) return held;
    if (isUrgent !== true) throw new Error("timed out");
    return given.hasKey ? held : undefined;
  };
  const congestedMs = clock.monotonicMs() + 100;
  await using session = new SessionLease({
    ...{ node, clock, runtimes: [], logger: silentLogger, timings: sessionTimings },
    keys: { revision: () => given.revision, get, txn: async () => ({ succeeded: true, revision: 5 }) } as never,
    leases: { keepAlive: async () => sessionTimings() } as never,
    hrtime: () => BigInt(clock.monotonicMs()) * 1_000_000n,
  });
  session.start();
  await clock.advanceAsync(60_000);
  expect(session.isOpen).toBe(given.isOpen);
});

test("a session that another node keeps holding is a failing task until it is this node's", async () => {
  const clock = virtualClock();
  const monitor = new FailureMonitor(silentLogger);
  const node = { id: "ab".repeat(32) as NodeId, name: "a" };
  let holder = "cd".repeat(32) as NodeId;
  const get = async () => ({ lease: 1, value: encodeSession({ node: holder }) });
  await using session = new SessionLease({
    ...{ node, clock, runtimes: [], logger: monitor.logger, timings: sessionTimings },
    keys: { revision: () => 1, get, txn: async () => ({ succeeded: true, revision: 1 }) } as never,
    leases: { keepAlive: async () => sessionTimings() } as never,
    hrtime: () => BigInt(clock.monotonicMs()) * 1_000_000n,
  });
  session.start();
  await clock.advanceAsync(35_000);
  expect(monitor.failingTasks()).toMatchObject([{ error: expect.stringContaining("belongs to the node") }]);
  holder = node.id;
  await clock.advanceAsync(2_000);
  expect(monitor.failingTasks()).toEqual([]);
});

test("a session that has expired is logged once, and the first session is not", async () => {
  const clock = virtualClock();
  const node = { id: "ab".repeat(32) as NodeId, name: "a" };
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  let held: object | undefined;
  const txn = async () => {
    held = { lease: 1, value: encodeSession({ node: node.id }) };
    return { succeeded: true, revision: 1 };
  };
  await using session = new SessionLease({
    ...{ node, clock, runtimes: [], logger, timings: sessionTimings },
    keys: { revision: () => 1, get: async () => held, txn } as never,
    leases: { grant: async () => ({ id: 1 }), keepAlive: async () => sessionTimings() } as never,
    hrtime: () => BigInt(clock.monotonicMs()) * 1_000_000n,
  });
  session.start();
  await clock.advanceAsync(5_000);
  expect(warnings).toEqual([]);
  held = undefined;
  await clock.advanceAsync(5_000);
  expect(warnings).toEqual(["the node's session has expired"]);
});
