import { expect, onTestFinished, test, vi } from "vitest";
import { CallSlots } from "../src/cri/call-slots.ts";

test("a slot passes to the next call when its call ends or hangs, and only once", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const slots = new CallSlots(1);
  const taken: Disposable[] = [];
  for (let call = 0; call < 4; call++) void slots.take().then((slot) => taken.push(slot));
  const takenAfter = (delayMs: number) => vi.advanceTimersByTimeAsync(delayMs).then(() => taken.length);
  expect(await takenAfter(1_000)).toBe(1);
  taken[0]?.[Symbol.dispose]();
  expect(await takenAfter(2_900)).toBe(2);
  expect(await takenAfter(200)).toBe(3);
  taken[1]?.[Symbol.dispose]();
  expect(await takenAfter(100)).toBe(3);
});
