import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { Ticker } from "../src/driver/ticker.ts";

const electionTimeoutMs = 150;

/** The ticker of a follower, and counts of what it does. */
function follower() {
  const clock = virtualClock();
  const state = { wakeMs: Infinity, needsSweep: false };
  const counts = { wakeUps: 0, ticks: 0, sweeps: 0 };
  const ticker = new Ticker(clock, electionTimeoutMs, {
    wakeMs: () => state.wakeMs,
    awaitsLeader: () => true,
    tick() {
      counts.ticks += 1;
      state.wakeMs = Infinity;
    },
    stalled: () => undefined,
    checkClocks: () => void (counts.wakeUps += 1),
    needsSweep: () => state.needsSweep,
    sweep: () => void (counts.sweeps += 1),
  });
  return { clock, state, counts, ticker };
}

test("the election timer wakes a follower only once the heartbeats end, and then on time", async () => {
  const { clock, state, counts, ticker } = follower();
  for (let beat = 0; beat < 20; beat++) {
    await clock.advanceAsync(100);
    state.wakeMs = clock.monotonicMs() + electionTimeoutMs;
    ticker.arm();
  }
  await clock.advanceAsync(electionTimeoutMs - 1);
  expect(counts).toMatchObject({ wakeUps: 0, ticks: 0 });
  await clock.advanceAsync(2);
  expect(counts).toMatchObject({ wakeUps: 1, ticks: 1 });
});

test("deadlines are checked while a caller waits, and not after its answer", async () => {
  const { clock, state, counts, ticker } = follower();
  for (const sweeps of [5, 10]) {
    for (const needsSweep of [true, false]) {
      state.needsSweep = needsSweep;
      ticker.arm();
      await clock.advanceAsync(electionTimeoutMs);
      expect(counts.sweeps).toBe(sweeps);
    }
  }
});
