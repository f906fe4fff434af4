import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { Turns } from "../../src/write/turns.ts";

test("a long queue pauses for a quarter of each burst, also if its writes fail", async () => {
  const clock = virtualClock();
  const turns = new Turns(clock);
  const startMs = clock.monotonicMs();
  const starts: number[] = [];
  const write = () => {
    starts.push(clock.monotonicMs() - startMs);
    return new Promise((_, reject) => clock.schedule(10, () => reject(new Error("refused"))));
  };
  const all = Promise.allSettled(Array.from({ length: 65 }, () => turns.run("a", write)));
  expect([turns.isBusy("a"), turns.isBusy("b")]).toEqual([true, false]);
  await clock.advanceAsync(1_000);
  await all;
  expect([1, 31, 32, 63, 64].map((at) => starts[at])).toEqual([10, 310, 400, 710, 800]);
  expect(turns.isBusy("a")).toBe(false);
});
