import { expect, test } from "vitest";
import { skipByClock } from "../src/core/skipping.ts";

const nowMs = Date.UTC(2026, 0, 1);

test("a skip leads to the number of its time, whatever state it starts from", () => {
  expect([0, 70, 3_000_000_000].map(skipByClock(nowMs))).toEqual(Array(3).fill(2_021_068_800_000));
});

test("a second return to one state goes beyond 30,000 revisions a second since the first", () => {
  const source = skipByClock(nowMs)(70);
  const used = skipByClock(nowMs + 1_000)(source) + 30_000;
  expect(skipByClock(nowMs + 2_000)(source)).toBeGreaterThan(used);
});

test("a node with a slightly late clock leaves a gap after another's skip, but does not run ahead of the clock", () => {
  const skipped = skipByClock(nowMs)(70);
  expect(skipByClock(nowMs - 5_000)(skipped)).toBe(skipped + 2);
});

test.for([
  ["is not set", 0, 70],
  ["is in the far future", Date.UTC(2200, 0, 1), 70],
  ["is a day behind the last skip", nowMs - 86_400_000, skipByClock(nowMs)(70)],
] as const)("a billion revisions are skipped if the clock %s", ([, wallMs, known]) => {
  expect(skipByClock(wallMs)(known)).toBe(known + 1_000_000_000);
});
