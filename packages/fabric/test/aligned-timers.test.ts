import { virtualClock } from "@revoada/fabric/memory";
import { alignedDelayMs } from "@revoada/fabric/util";
import { expect, test } from "vitest";
import { sleepAligned } from "../src/util/aligned-timers.ts";

test.each([
  [3_000, 1_000],
  [3_002.5, 997.5],
  [3_100, 900],
  [3_999, 900],
])("at %d ms, a period of a second lasts %d ms: never more, and at most a tenth less", (nowMs, delayMs) => {
  expect(alignedDelayMs(1_000, { monotonicMs: () => nowMs })).toBe(delayMs);
});

test("loops that start at different times come to share the wake-ups of the most frequent one", async () => {
  const clock = virtualClock();
  const wakeUps = new Set<number>();
  async function poll(periodMs: number): Promise<void> {
    for (; ; await sleepAligned(periodMs, { clock })) wakeUps.add(clock.monotonicMs());
  }
  for (const periodMs of [100, 500, 500, 1_000]) {
    await clock.advanceAsync(237);
    void poll(periodMs);
  }
  await clock.advanceAsync(10_000);
  wakeUps.clear();
  await clock.advanceAsync(10_000);
  expect(wakeUps.size).toBe(100);
});
